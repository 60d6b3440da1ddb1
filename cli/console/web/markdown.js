// Renders the Markdown that the runbooks use as DOM nodes: headings, paragraphs, nested lists,
// fenced code, tables, links and emphasis. Anything else, including HTML, stays text.
import { el } from "./dom.js";

/** @typedef {(target: string, label: (Node | string)[]) => Node} MakeLink */

const INLINE = /`([^`]+)`|\*\*(.+?)\*\*|\*(\S[^*]*)\*|\[([^\]]+)\]\(([^)\s]+)\)/g;
const ITEM = /^(?:(\d+)\.|[-*]) +/;
const FENCE = /^```/;
const HEADING = /^#+ +/;
const TABLE_ROW = /^\|/;

/**
 * @param {string} text
 * @param {MakeLink} makeLink
 * @returns {(Node | string)[]}
 */
function inline(text, makeLink) {
  const nodes = [];
  let end = 0;
  for (const match of text.matchAll(INLINE)) {
    const [whole, code, strong, emphasis, label, target] = match;
    nodes.push(text.slice(end, match.index),
      code ? el("code", {}, code)
      : strong ? el("strong", {}, inline(strong, makeLink))
      : emphasis ? el("em", {}, inline(emphasis, makeLink))
      : makeLink(target, inline(label, makeLink)));
    end = (match.index ?? 0) + whole.length;
  }
  return [...nodes, text.slice(end)];
}

/**
 * Removes and returns the leading lines for which `belongs` holds.
 * @param {string[]} lines
 * @param {(line: string) => boolean} belongs
 */
function takeWhile(lines, belongs) {
  const end = lines.findIndex((line) => !belongs(line));
  return lines.splice(0, end < 0 ? lines.length : end);
}

/**
 * @param {string[]} lines The list's lines are removed from the front.
 * @param {MakeLink} makeLink
 */
function takeList(lines, makeLink) {
  const start = ITEM.exec(lines[0])?.[1];
  const list = start ? el("ol", { start }) : el("ul");
  for (;;) {
    const item = ITEM.exec(lines[0] ?? "");
    if (!item || Boolean(item[1]) !== Boolean(start)) return list;
    const indent = new RegExp(`^ {0,${item[0].length}}`);
    const first = lines.splice(0, 1)[0].slice(item[0].length);
    const rest = takeWhile(lines, (line) => line === "" || line.startsWith(" "));
    list.append(el("li", {},
      blocks([first, ...rest.map((line) => line.replace(indent, ""))], makeLink)));
  }
}

/**
 * @param {string[]} rows
 * @param {MakeLink} makeLink
 */
function tableOf([head, , ...body], makeLink) {
  /**
   * @param {"th" | "td"} tag
   * @param {string} line
   */
  const row = (tag, line) => el("tr", {}, (line.match(/(?:\\\||[^|])+/g) ?? []).map((cell) =>
    el(tag, {}, inline(cell.trim().replaceAll("\\|", "|"), makeLink))));
  return el("table", {}, el("thead", {}, row("th", head)),
    el("tbody", {}, body.map((line) => row("td", line))));
}

/**
 * @param {string[]} lines They are consumed.
 * @param {MakeLink} makeLink
 * @returns {HTMLElement[]}
 */
function blocks(lines, makeLink) {
  const nodes = [];
  while (lines.length > 0) {
    if (ITEM.test(lines[0])) {
      nodes.push(takeList(lines, makeLink));
      continue;
    }
    const [line] = lines.splice(0, 1);
    if (FENCE.test(line)) {
      nodes.push(el("pre", {}, takeWhile(lines, (next) => !FENCE.test(next)).join("\n")));
      lines.shift();
    } else if (HEADING.test(line)) {
      nodes.push(el("h2", {}, inline(line.replace(HEADING, ""), makeLink)));
    } else if (TABLE_ROW.test(line)) {
      nodes.push(tableOf([line, ...takeWhile(lines, (next) => TABLE_ROW.test(next))], makeLink));
    } else if (line.trim() !== "") {
      // A number at the start of a wrapped line begins a list only if it is 1.
      const rest = takeWhile(lines, (next) => !/^(\s*$|```|#+ |\||[-*] |1\. )/.test(next));
      nodes.push(el("p", {}, inline([line, ...rest].join(" "), makeLink)));
    }
  }
  return nodes;
}

/**
 * @param {string} markdown
 * @param {MakeLink} makeLink Decides what becomes of each link.
 */
export function renderMarkdown(markdown, makeLink) {
  return blocks(markdown.split(/\r?\n/), makeLink);
}
