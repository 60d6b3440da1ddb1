// All text reaches the page as text nodes. Nothing here or elsewhere parses it as HTML.
const ERROR_SHOWN_MS = 8000;
let errorTimer = 0;

/** @param {string} id */
export function byId(id) {
  return /** @type {HTMLElement} */ (document.getElementById(id));
}

/** @param {string} id */
export function inputById(id) {
  return /** @type {HTMLInputElement} */ (byId(id));
}

/**
 * @param {string} tag
 * @param {string} className
 * @param {(Node | string)[]} children
 */
export function element(tag, className, ...children) {
  const node = document.createElement(tag);
  node.className = className;
  node.append(...children);
  return node;
}

/**
 * Replaces only the children that differ, so that the others keep their focus and selection.
 * @param {HTMLElement} parent
 * @param {HTMLElement[]} children
 */
export function updateChildren(parent, children) {
  const old = [...parent.children];
  children.forEach((child, at) => {
    if (!old[at]) parent.append(child);
    else if (!old[at].isEqualNode(child)) old[at].replaceWith(child);
  });
  for (const child of old.slice(children.length)) child.remove();
}

/**
 * @param {string} id
 * @param {() => Promise<void>} action
 */
export function onSubmit(id, action) {
  byId(id).onsubmit = (event) => {
    event.preventDefault();
    action().catch(showError);
  };
}

/** @param {Error} error */
export function showError(error) {
  Object.assign(byId("error"), { textContent: error.message, hidden: false });
  clearTimeout(errorTimer);
  errorTimer = window.setTimeout(() => (byId("error").hidden = true), ERROR_SHOWN_MS);
}
