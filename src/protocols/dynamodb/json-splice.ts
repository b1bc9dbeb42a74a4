// Makes the JSON of a reply from text and from items as they are stored, without parsing these.

import { project, type Projection, type StoredItem } from "../../state/tables/index.ts";

/** A piece of JSON, as text or in UTF-8. */
export type JsonPart = string | Uint8Array;

export function spliceJson(parts: readonly JsonPart[]): Uint8Array {
  let length = 0;
  for (const part of parts) {
    length += typeof part === "string" ? Buffer.byteLength(part) : part.length;
  }
  const json = Buffer.allocUnsafe(length);
  let at = 0;
  for (const part of parts) {
    if (typeof part === "string") {
      at += json.write(part, at);
    } else {
      json.set(part, at);
      at += part.length;
    }
  }
  return json;
}

/** The elements of an array or the members of an object, with commas between them. */
export function joinJson(elements: readonly (JsonPart | readonly JsonPart[])[]): JsonPart[] {
  return elements.flatMap((element, at) => (at === 0 ? [element] : [",", element])).flat();
}

/** Ends an object that has members already with those of `rest` that are defined. */
export function closingJson(rest: object): string {
  const json = JSON.stringify(rest);
  return json === "{}" ? "}" : `,${json.slice(1)}`;
}

export function itemJson(stored: StoredItem, projection: Projection | undefined): JsonPart {
  return projection === undefined ? stored.json : JSON.stringify(project(projection, stored.item));
}
