// SPDX-License-Identifier: MIT
// Describes elements with h() and applies the description with patch(). Strings always become text nodes.

/** @typedef {Record<string, any>} Props */
/** @typedef {{tag: string, props: Props, children: Item[]}} Description */
/** @typedef {Description | Node | string} Item */
/** @typedef {Item | number | boolean | null | undefined} Leaf */
/** @typedef {Leaf | Children} Child */
/** @typedef {{length: number, [index: number]: Child}} Children */

const SVG = "http://www.w3.org/2000/svg";
const PROPERTIES = new Set(["checked", "indeterminate", "value"]);

/**
 * The description that each element was last patched with.
 * @type {WeakMap<Node, Description>}
 */
const applied = new WeakMap();

/** @param {Child[]} children @returns {Item[]} */
function flatten(children) {
  return /** @type {any[]} */ (children)
    .flat(Infinity)
    .filter((child) => child !== null && child !== undefined && typeof child !== "boolean" && child !== "")
    .map((child) => (typeof child === "number" ? String(child) : child));
}

/**
 * Describes an element. The selector is a tag with optional classes, such as "a.button.primary".
 * Props are attributes, except for `key`, `on...` handlers and `style`, which is an object of CSS properties.
 * A child that is a real Node is inserted as it is, and patch() leaves its content alone.
 * @param {string} selector @param {Props | null} [props] @param {...Child} children @returns {Description}
 */
export function h(selector, props, ...children) {
  const [tag, ...classes] = selector.split(".");
  const all = { ...props };
  all.class = [...classes, all.class].filter(Boolean).join(" ") || null;
  return { tag, props: all, children: flatten(children) };
}

/**
 * Like h(), but returns a real HTML element.
 * @param {string} selector @param {Props | null} [props] @param {...Child} children
 */
export function element(selector, props, ...children) {
  const description = h(selector, props, ...children);
  const node = document.createElement(description.tag);
  update(node, description);
  return node;
}

/** @param {Event} event */
function dispatch(event) {
  const description = applied.get(/** @type {Node} */ (event.currentTarget));
  const handler = description && description.props[`on${event.type}`];
  if (handler) handler(event);
}

/** @param {HTMLElement} node @param {string} name @param {any} value @param {any} old */
function setProp(node, name, value, old) {
  if (name.startsWith("on")) {
    node.addEventListener(name.slice(2), dispatch);
  } else if (name === "style") {
    // The content security policy forbids style attributes, but allows the object model.
    for (const property of Object.keys({ ...old, ...value })) {
      node.style.setProperty(property, value && property in value ? String(value[property]) : "");
    }
  } else if (PROPERTIES.has(name)) {
    Object.assign(node, { [name]: value === undefined || value === null ? "" : value });
  } else if (typeof value === "boolean" && !name.startsWith("aria-")) {
    node.toggleAttribute(name, value);
  } else if (value === null || value === undefined) {
    node.removeAttribute(name);
  } else {
    node.setAttribute(name, String(value));
  }
}

/**
 * Only props that differ from the previous description are set. Typed input and opened <details> therefore survive.
 * @param {Element} node @param {Description} description
 */
function update(node, description) {
  const previous = applied.get(node);
  if (previous === description) return;
  const old = previous ? previous.props : {};
  applied.set(node, description);
  patchItems(node, description.children);
  for (const name of Object.keys({ ...old, ...description.props })) {
    const value = description.props[name];
    if (name !== "key" && (value !== old[name] || name === "checked" || name === "indeterminate")) {
      setProp(/** @type {HTMLElement} */ (node), name, value, old[name]);
    }
  }
}

/**
 * Whether the reader has selected text in this node.
 * @param {Node} node
 */
export function isSelected(node) {
  const selection = document.getSelection();
  return selection !== null && selection.type === "Range" && selection.containsNode(node, true);
}

/** @param {Node} node @param {string} text */
export function setText(node, text) {
  if (node.nodeValue !== text && !isSelected(node)) node.nodeValue = text;
}

/**
 * Nodes are reused for items of the same identity.
 * @param {Description} description
 */
function identity({ tag, props }) {
  return props.key === undefined ? `${tag}.${(props.class || "").split(" ")[0]}` : `${tag}#${props.key}`;
}

/** @param {Element} parent @param {Item[]} items @returns {Node[]} */
function reuseOrCreate(parent, items) {
  /** @type {Map<string, Node[]>} */
  const unused = new Map();
  for (let node = parent.lastChild; node; node = node.previousSibling) {
    const description = applied.get(node);
    const id = description ? identity(description) : node.nodeName;
    const same = unused.get(id) || [];
    if (!foreign.has(node)) same.push(node);
    unused.set(id, same);
  }
  return items.map((item) => {
    if (item instanceof Node) {
      foreign.add(item);
      return item;
    }
    const found = (unused.get(typeof item === "string" ? "#text" : identity(item)) || []).pop();
    if (typeof item === "string") {
      if (found) setText(found, item);
      return found || document.createTextNode(item);
    }
    const inSvg = item.tag === "svg" || (parent.namespaceURI === SVG && parent.localName !== "foreignObject");
    const node = found || (inSvg ? document.createElementNS(SVG, item.tag) : document.createElement(item.tag));
    update(/** @type {Element} */ (node), item);
    return node;
  });
}

/**
 * Real nodes that callers passed as children. They are never reused for a description.
 * @type {WeakSet<Node>}
 */
const foreign = new WeakSet();

/** @param {Element} parent @param {Item[]} items */
function patchItems(parent, items) {
  const nodes = reuseOrCreate(parent, items);
  const wanted = new Set(nodes);
  for (const node of Array.from(parent.childNodes)) {
    if (!wanted.has(node)) node.remove();
  }
  /** @type {Node | null} */
  let cursor = parent.firstChild;
  for (const node of nodes) {
    // Moving a node drops its focus and its selected text, so the other nodes move around such a node.
    const inUse = () => node.parentNode === parent && (node.contains(document.activeElement) || isSelected(node));
    if (node === cursor || inUse()) cursor = node.nextSibling;
    else parent.insertBefore(node, cursor);
  }
}

/**
 * Makes the children of `parent` match the description, and changes as little as possible.
 * Give list items a `key`. A description that is the same object as last time is skipped.
 * @param {Element} parent @param {...Child} children
 */
export function patch(parent, ...children) {
  patchItems(parent, flatten(children));
}

/**
 * Returns an element of index.html.
 * @param {string} id
 */
export function byId(id) {
  return /** @type {HTMLElement} */ (document.getElementById(id));
}
