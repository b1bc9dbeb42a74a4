// Creates page elements from data. Text is always inserted as text nodes, never as HTML, since
// keys and values can contain anything.

type Attributes = Readonly<Record<string, string>>;
type Child = Node | string;

const keptEndSigns = 16;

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

/** Not for `show`, which would keep an earlier button with its listener. */
export function button(text: string, onClick: () => void, kind = ""): HTMLButtonElement {
  const made = element("button", { type: "button", class: kind }, text);
  made.addEventListener("click", () => onClick());
  return made;
}

/** For names and values, which must not be autocorrected. */
export function textInput(attributes: Attributes = {}): HTMLInputElement {
  const verbatim = { autocomplete: "off", autocapitalize: "none", spellcheck: "false" };
  return element("input", { ...verbatim, ...attributes });
}

export function labelled(text: string, field: HTMLElement, kind = ""): HTMLElement {
  return element("label", { class: kind }, text, field);
}

/** A name on one line. A long one loses its middle, since names mostly differ at their ends. */
export function nameElement(text: string): HTMLElement {
  const signs = Array.from(text);
  if (signs.length <= 1.5 * keptEndSigns) {
    return element("bdi", { class: "name" }, text);
  }
  const parts = [signs.slice(0, -keptEndSigns), signs.slice(-keptEndSigns)];
  const spans = parts.map((part) => element("span", {}, part.join("")));
  return element("bdi", { class: "name long", title: text }, ...spans);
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
