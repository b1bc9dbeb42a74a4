// Creates page elements from data. Text is always inserted as text nodes, never as HTML, since
// keys and values can contain anything.

type Attributes = Readonly<Record<string, string>>;
type Child = Node | string;

export function element<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  attributes: Attributes = {},
  ...children: readonly Child[]
): HTMLElementTagNameMap[Tag] {
  return filled(document.createElement(tag), attributes, children);
}

/** The same for SVG elements. */
export function vector<Tag extends keyof SVGElementTagNameMap>(
  tag: Tag,
  attributes: Attributes,
  ...children: readonly Child[]
): SVGElementTagNameMap[Tag] {
  return filled(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

function filled<Made extends Element>(
  made: Made,
  attributes: Attributes,
  children: readonly Child[],
): Made {
  for (const [name, value] of Object.entries(attributes)) {
    made.setAttribute(name, value);
  }
  made.append(...children);
  return made;
}

/** A term and its description in a `dl`. */
export function fact(name: string, value: Child): HTMLElement {
  return element("div", {}, element("dt", {}, name), element("dd", {}, value));
}

/** An element of the static HTML, by id. */
export function found(id: string): HTMLElement {
  const there = document.getElementById(id);
  if (there === null) {
    throw new Error(`the page has no element ${id}`);
  }
  return there;
}

/**
 * Updates the children of `parent` in place. Unchanged nodes are kept, so that focus and selection
 * survive, and a screen reader announces only what changed.
 */
export function show(parent: Element, ...children: readonly Child[]): void {
  const next = children.map((child) =>
    typeof child === "string" ? document.createTextNode(child) : child,
  );
  next.forEach((node, index) => {
    const old = parent.childNodes[index];
    if (old === undefined) {
      parent.append(node);
    } else if (!old.isEqualNode(node)) {
      replace(old, node);
    }
  });
  while (parent.childNodes.length > next.length) {
    parent.lastChild?.remove();
  }
}

function replace(old: ChildNode, next: Node): void {
  if (old instanceof Text && next instanceof Text) {
    old.data = next.data;
  } else if (old instanceof Element && next instanceof Element && old.tagName === next.tagName) {
    for (const name of old.getAttributeNames()) {
      if (!next.hasAttribute(name)) {
        old.removeAttribute(name);
      }
    }
    for (const { name, value } of next.attributes) {
      old.setAttribute(name, value);
    }
    show(old, ...next.childNodes);
  } else {
    old.replaceWith(next);
  }
}
