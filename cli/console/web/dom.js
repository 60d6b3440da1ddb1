// Builds and updates DOM nodes. A string always becomes a text node, and is never parsed as markup.

/** @typedef {Node | string | false | null | undefined} Child */
/** @typedef {Record<string, string | number | boolean | undefined>} Attributes */

/** @param {(Child | Child[])[]} children */
function nodesOf(children) {
  return children.flat().flatMap((child) =>
    !child ? [] : [typeof child === "string" ? document.createTextNode(child) : child]);
}

/**
 * Creates an element. Attributes that are false or undefined, and empty children, are left out.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} attributes
 * @param {...(Child | Child[])} children
 */
export function el(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (value === false || value === undefined) continue;
    element.setAttribute(name, value === true ? "" : String(value));
  }
  element.append(...nodesOf(children));
  return element;
}

/** @param {Node} node */
function keyOf(node) {
  return node instanceof Element ? node.getAttribute("data-key") : null;
}

/**
 * @param {Node} present
 * @param {Node} wanted A node of the same name.
 */
function updateNode(present, wanted) {
  if (!(present instanceof Element && wanted instanceof Element)) {
    if (present.nodeValue !== wanted.nodeValue) present.nodeValue = wanted.nodeValue;
    return;
  }
  for (const name of present.getAttributeNames()) {
    // The operator decides whether a <details> is open.
    if (name !== "open" && !wanted.hasAttribute(name)) present.removeAttribute(name);
  }
  for (const { name, value } of wanted.attributes) {
    if (present.getAttribute(name) !== value) present.setAttribute(name, value);
  }
  update(present, [...wanted.childNodes]);
}

/**
 * Makes the content of `parent` equal to `children` with few changes, so that the focus, the
 * selection and the state of inputs survive. Elements are matched by their `data-key`, or else by
 * position. Event listeners are not copied, so attach them to `parent` or above.
 * @param {Element} parent
 * @param {...(Child | Child[])} children
 */
export function update(parent, ...children) {
  const wanted = nodesOf(children);
  const keys = new Set(wanted.map(keyOf));
  for (const child of [...parent.childNodes]) {
    if (keyOf(child) !== null && !keys.has(keyOf(child))) child.remove();
  }
  wanted.forEach((node, index) => {
    const present = parent.childNodes[index] ?? null;
    if (present?.nodeName === node.nodeName && keyOf(present) === keyOf(node)) {
      updateNode(present, node);
    } else if (present && keyOf(present) === null && keyOf(node) === null) {
      present.replaceWith(node);
    } else {
      parent.insertBefore(node, present);
    }
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild?.remove();
}

/**
 * Returns an element of index.html.
 * @param {string} id
 */
export function byId(id) {
  return /** @type {HTMLElement} */ (document.getElementById(id));
}

/**
 * Calls `handle` in place of submitting the form, which the security policy forbids.
 * @param {HTMLFormElement} form
 * @param {() => void} handle
 */
export function onSubmit(form, handle) {
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    handle();
  });
}
