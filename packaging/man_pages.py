"""Renders the help of a command as a man page."""

import re

from help_text import Command, Entry

TITLES = {"Positionals": "ARGUMENTS", "Options": "OPTIONS", "Subcommands": "COMMANDS"}


def section_of(words: list[str]) -> int:
    return 8 if words[0] == "homeportd" else 1


def escape(text: str) -> str:
    for plain, escaped in (("\\", r"\e"), ("-", r"\-"), ("'", r"\(aq"), ("`", r"\(ga"),
                           ("~", r"\(ti"), ("^", r"\(ha")):
        text = text.replace(plain, escaped)
    text = re.sub(r"[^\x00-\x7f]", lambda match: rf"\[u{ord(match[0]):04X}]", text)
    return rf"\&{text}" if text.startswith(".") else text


def prose(text: str) -> str:
    """Escapes the text, and sets what it has between backquotes in bold."""
    return re.sub(r"\\\(ga(.+?)\\\(ga", r"\\fB\1\\fR", escape(text))


def reference(words: list[str]) -> str:
    return rf"\fB{escape('-'.join(words))}\fR({section_of(words)})"


def entry_lines(entry: Entry) -> list[str]:
    """Renders an option or an argument."""
    tag = ", ".join(rf"\fB{escape(name)}\fR" for name in entry.names)
    if entry.value_name and entry.names[0].startswith("-"):
        tag += rf" \fI{escape('|'.join(entry.choices) or entry.value_name)}\fR"
    return [".TP", tag, prose(entry.explanation)]


def footer_lines(footer: list[str]) -> list[str]:
    """Renders the end of the help, in which indented lines are commands."""
    lines = []
    title = ""
    for paragraph in filter(None, "\n".join(footer).strip("\n").split("\n\n")):
        rows = paragraph.strip("\n").split("\n")
        is_example = rows[0] in ("Example:", "Examples:")
        wanted = "EXAMPLES" if is_example else "NOTES"
        lines.append(".PP" if title == wanted else f".SH {wanted}")
        title = wanted
        for row in rows[1:] if is_example else rows:
            lines += [".EX", escape(row), ".EE"] if row.startswith(" ") else [prose(row)]
    return lines


def render(command: Command, version: str, date: str) -> str:
    name = "-".join(command.words)
    purpose = re.split(r"\.(?: |$)", command.summary)[0]
    lines = [f'.TH {escape(name.upper())} {section_of(command.words)} {date} "Homeport {version}" '
             '"Homeport Manual"', ".nh", ".ad l",
             ".SH NAME", rf"{escape(name)} \- {prose(purpose)}",
             ".SH SYNOPSIS", rf"\fB{escape(' '.join(command.words))}\fR {escape(command.usage)}",
             ".SH DESCRIPTION", prose(command.summary.removesuffix(".") + ".")]
    for title, entries in command.sections.items():
        lines.append(f".SH {TITLES[title]}" if title in TITLES else f".SS {escape(title)}")
        for entry in entries:
            if title == "Subcommands":
                lines += [".TP", reference([*command.words, entry.names[0]]),
                          prose(entry.description.removesuffix(".") + ".")]
            else:
                lines += entry_lines(entry)
    related = [command.words[:length] for length in range(1, len(command.words))] or [
        [program] for program in ("homeport", "homeportd") if program != name]
    lines += [*footer_lines(command.footer),
              ".SH SEE ALSO", ", ".join(map(reference, related))]
    return "\n".join(lines) + "\n"
