// Writes of items in an entry of the log. It has the length of their JSON as a varint, that JSON,
// and the records of the items that they put, which are thus encoded only once.
//
// An expression may use a long value or name hundreds of times. So these stand in a list beside the
// trees, which refer to them by number, and an entry is never much larger than its request.

import {
  ByteReader,
  concatBytes,
  DecodeError,
  fromUtf8Exactly,
  ReadError,
  utf8,
  varints,
} from "../../../base/index.ts";
import { StoredItem, sumOf } from "../values/index.ts";
import type { Action, ItemWrite } from "./actions.ts";

/** A longer name is shared. */
const inlineLengthMax = 32;

const writeKinds: ReadonlySet<unknown> = new Set(["single", "batch", "transaction"]);
const actionKinds: ReadonlySet<unknown> = new Set(["put", "update", "delete", "check"]);

type Json = Record<string, unknown>;

function mapMembers(node: object, map: (member: unknown, name: string) => unknown): unknown {
  if (Array.isArray(node)) {
    return node.map((member) => map(member, ""));
  }
  const mapped: Json = {};
  for (const name in node) {
    mapped[name] = map((node as Json)[name], name);
  }
  return mapped;
}

/** In the trees of expressions, only a member named `value` holds an AttributeValue. */
function share(node: unknown, name: string, shared: Map<unknown, number>): unknown {
  if (name === "value" || (typeof node === "string" && node.length > inlineLengthMax)) {
    return { shared: shared.getOrInsert(node, shared.size) };
  }
  return typeof node === "object" && node !== null
    ? mapMembers(node, (member, key) => share(member, key, shared))
    : node;
}

function unshare(node: unknown, shared: readonly unknown[]): unknown {
  if (typeof node !== "object" || node === null) {
    return node;
  }
  return "shared" in node
    ? shared[node.shared as number]
    : mapMembers(node, (member) => unshare(member, shared));
}

function encodeAction(action: Action): object {
  const logged: Json = { ...action };
  if (action.kind === "put") {
    logged["item"] = action.item.record.length;
  }
  if (action.condition !== undefined || action.kind === "update") {
    const shared = new Map<unknown, number>();
    logged["condition"] = share(logged["condition"], "", shared);
    logged["update"] = share(logged["update"], "", shared);
    logged["shared"] = [...shared.keys()];
  }
  return logged;
}

function decodeAction(logged: Json, reader: ByteReader): Action {
  const { kind, item, shared } = logged;
  if (!actionKinds.has(kind)) {
    throw new DecodeError(`an action on an item that is not known: ${String(kind)}`);
  }
  if (kind === "put") {
    logged["item"] = StoredItem.fromRecord(reader.bytes(item as number));
  }
  if (Array.isArray(shared)) {
    logged["condition"] = unshare(logged["condition"], shared);
    logged["update"] = unshare(logged["update"], shared);
  }
  return logged as unknown as Action;
}

export function encodeWrites(writes: readonly ItemWrite[]): Uint8Array {
  const logged = writes.map((write) => ({ ...write, actions: write.actions.map(encodeAction) }));
  const json = utf8(JSON.stringify(logged));
  const parts = [varints(json.length), json];
  for (const { actions } of writes) {
    for (const action of actions) {
      if (action.kind === "put") {
        parts.push(action.item.record);
      }
    }
  }
  return concatBytes(parts);
}

function decodeWrite(logged: Json, reader: ByteReader): ItemWrite {
  if (!writeKinds.has(logged["kind"])) {
    throw new DecodeError(`a write of items that is not known: ${String(logged["kind"])}`);
  }
  logged["actions"] = (logged["actions"] as Json[]).map((action) => decodeAction(action, reader));
  return logged as unknown as ItemWrite;
}

/** Throws DecodeError. */
export function decodeWrites(bytes: Uint8Array): ItemWrite[] {
  const reader = new ByteReader(bytes, DecodeError);
  try {
    const logged = JSON.parse(fromUtf8Exactly(reader.bytes(reader.varint()))) as Json[];
    const writes = logged.map((write) => decodeWrite(write, reader));
    reader.end();
    return writes;
  } catch (error) {
    const isMalformed =
      error instanceof SyntaxError || error instanceof TypeError || error instanceof ReadError;
    throw isMalformed ? new DecodeError("writes of items that cannot be read") : error;
  }
}

function lengthOfJson(node: unknown): number {
  if (typeof node !== "object" || node === null) {
    return typeof node === "string" ? node.length + 3 : 8;
  }
  if (node instanceof StoredItem) {
    return node.record.length;
  }
  if (Array.isArray(node)) {
    return 2 + sumOf(node, lengthOfJson);
  }
  let length = 2;
  for (const name in node) {
    length += name.length + 4 + lengthOfJson((node as Json)[name]);
  }
  return length;
}

/** About what it takes in an entry. */
export function loggedBytesOf(write: ItemWrite | Action): number {
  return lengthOfJson(write);
}
