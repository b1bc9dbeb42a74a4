// A value within a JSON document. It stays text (syntax.ts) until somebody asks for its children,
// so a command takes apart only the containers on its path.

import type { Work } from "../../../../state/keyspace/index.ts";
import { numberOf } from "./numbers.ts";
import { endOfString } from "./syntax.ts";

export type JsonKind = "object" | "array" | "string" | "number" | "boolean" | "null";

/** What the nodes of one document share. */
export interface JsonOwner {
  readonly work: Work;
  /** A text becomes part of the document. */
  noteAdded(text: string): void;
}

const kinds: Readonly<Record<string, JsonKind>> = {
  "{": "object",
  "[": "array",
  '"': "string",
  t: "boolean",
  f: "boolean",
  n: "null",
};
const [quote, comma, opening, closing] = [0x22, 0x2c, 0x5b, 0x5d];
/** All that tells a brace from a bracket. */
const braceBit = 0x20;

/** Where the value at `start` ends. */
function endOfValue(text: string, start: number): number {
  let depth = 0;
  for (let at = start; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === quote) {
      at = endOfString(text, at) - 1;
    } else if ((code & ~braceBit) === opening) {
      depth++;
    } else if ((code & ~braceBit) === closing ? depth-- === 0 : code === comma && depth === 0) {
      return at;
    }
  }
  return text.length;
}

export class JsonNode {
  /** Of a container whose children were asked for, only its first character still holds. */
  #text: string;
  #elements: JsonNode[] | undefined;
  #members: Map<string, JsonNode> | undefined;
  readonly #owner: JsonOwner;

  constructor(text: string, owner: JsonOwner) {
    this.#text = text;
    this.#owner = owner;
  }

  get kind(): JsonKind {
    return kinds[this.#text.charAt(0)] ?? "number";
  }

  get text(): string {
    if (this.#elements !== undefined) {
      return `[${this.#joined(this.#elements.map(({ text }) => text))}]`;
    }
    if (this.#members !== undefined) {
      return `{${this.#joined(Array.from(this.#members, ([name, { text }]) => `${name}:${text}`))}}`;
    }
    return this.#text;
  }

  #joined(items: readonly string[]): string {
    const text = items.join(",");
    this.#owner.work.spend(5 * items.length + (text.length >>> 6));
    return text;
  }

  /** Only for a string. */
  get string(): string {
    this.#owner.work.read(1, this.#text.length);
    return JSON.parse(this.#text) as string;
  }

  /** Only for a number. */
  get number(): bigint | number {
    this.#owner.work.read(1, this.#text.length);
    return numberOf(this.#text);
  }

  /** Only for an array. */
  get elements(): readonly JsonNode[] {
    if (this.#elements === undefined) {
      const elements: JsonNode[] = [];
      this.#split((start, end) => elements.push(this.#child(start, end)));
      this.#elements = elements;
    }
    return this.#elements;
  }

  /** Only for an object. The names are JSON too, with their quotes. */
  get members(): ReadonlyMap<string, JsonNode> {
    if (this.#members === undefined) {
      const members = new Map<string, JsonNode>();
      this.#split((start, end) => {
        const colon = endOfString(this.#text, start);
        members.set(this.#text.slice(start, colon), this.#child(colon + 1, end));
      });
      this.#members = members;
    }
    return this.#members;
  }

  /** Of an array or an object; others have none. */
  get children(): Iterable<JsonNode> {
    const { kind } = this;
    return kind === "array" ? this.elements : kind === "object" ? this.members.values() : [];
  }

  #split(take: (start: number, end: number) => void): void {
    const text = this.#text;
    this.#owner.work.spend(text.length >>> 2);
    for (let start = 1; start < text.length - 1;) {
      const end = endOfValue(text, start);
      this.#owner.work.unpack(1, 0);
      take(start, end);
      start = end + 1;
    }
  }

  #child(start: number, end: number): JsonNode {
    return new JsonNode(this.#text.slice(start, end), this.#owner);
  }

  replace(text: string): void {
    this.#owner.noteAdded(text);
    this.#text = text;
    this.#elements = undefined;
    this.#members = undefined;
  }

  /** Only for an array: replaces `count` elements from `start` on. */
  splice(start: number, count: number, texts: readonly string[] = []): void {
    const elements = this.elements as JsonNode[];
    this.#owner.work.spend(elements.length - start);
    const behind = elements.splice(start).slice(count);
    for (const text of texts) {
      this.#owner.noteAdded(text);
      elements.push(new JsonNode(text, this.#owner));
    }
    behind.forEach((element) => elements.push(element));
  }

  /** Only for an object. A new member comes last. */
  set(name: string, text: string): JsonNode {
    this.#owner.noteAdded(`${name}:${text}`);
    const member = new JsonNode(text, this.#owner);
    (this.members as Map<string, JsonNode>).set(name, member);
    return member;
  }

  /** Only for an object. */
  delete(name: string): void {
    (this.members as Map<string, JsonNode>).delete(name);
  }

  /** Only for a container. */
  remove(children: ReadonlySet<JsonNode>): void {
    this.#owner.work.spend(5 * (this.#elements?.length ?? this.members.size));
    this.#elements &&= this.#elements.filter((element) => !children.has(element));
    this.#members?.forEach((member, name) => children.has(member) && this.delete(name));
  }

  /** The order of members does not matter. An integer is not equal to a double. */
  equals(other: JsonNode): boolean {
    const { kind } = this;
    this.#owner.work.compare(1, 0);
    if (kind !== other.kind) {
      return false;
    }
    switch (kind) {
      case "number":
        return this.number === other.number;
      case "array":
        return (
          this.elements.length === other.elements.length &&
          this.elements.every((element, at) => element.equals(other.elements[at] as JsonNode))
        );
      case "object":
        return (
          this.members.size === other.members.size &&
          this.members.entries().every(([name, member]) => other.members.get(name)?.equals(member))
        );
      default:
        this.#owner.work.compare(0, Math.min(this.#text.length, other.#text.length));
        return this.#text === other.#text;
    }
  }
}
