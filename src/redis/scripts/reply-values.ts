// Replies of commands as values of Lua, and back.

import type { Work } from "../../types/index.ts";
import { doubleBytes } from "../commands/arguments.ts";
import {
  DoubleReply,
  ErrorReply,
  KeyedReply,
  MapReply,
  NullArray,
  PairsReply,
  type Reply,
  SetReply,
  VerbatimReply,
} from "../reply.ts";
import { luaTypes } from "./lua-layout.ts";
import type { LuaState } from "./lua-state.ts";

export type ScriptProtocol = 2 | 3;

/** A table with one field. */
function pushField(lua: LuaState, name: string, pushValue: () => void): void {
  lua.pushTable(0, 1);
  lua.pushText(name);
  pushValue();
  lua.set(-3);
}

export function pushError(lua: LuaState, text: string): void {
  pushField(lua, "err", () => lua.pushText(text));
}

export function pushReply(lua: LuaState, reply: Reply, protocol: ScriptProtocol): void {
  if (reply instanceof Uint8Array) {
    lua.pushBytes(reply);
  } else if (typeof reply === "number" || typeof reply === "bigint") {
    lua.pushNumber(Number(reply));
  } else if (typeof reply === "string") {
    lua.pushTable(0, 1);
    lua.pushText("ok");
    lua.pushText(reply);
    lua.set(-3);
  } else if (reply === null || reply instanceof NullArray) {
    if (protocol === 3) {
      lua.pushNil();
    } else {
      lua.pushBoolean(false);
    }
  } else if (reply instanceof ErrorReply) {
    pushError(lua, reply.message);
  } else if (Array.isArray(reply)) {
    pushArray(lua, reply, protocol);
  } else if (protocol === 3) {
    pushTyped(lua, reply);
  } else if (reply instanceof DoubleReply) {
    lua.pushBytes(doubleBytes(reply.value));
  } else if (reply instanceof VerbatimReply) {
    lua.pushText(reply.text);
  } else if (reply instanceof KeyedReply) {
    pushArray(lua, pairsOf(reply.items), protocol);
  } else {
    pushArray(lua, "items" in reply ? reply.items : reply, protocol);
  }
}

function pairsOf(items: readonly Reply[]): readonly Reply[] {
  const pairs: Reply[] = [];
  for (let at = 0; at < items.length; at += 2) {
    pairs.push(items.slice(at, at + 2));
  }
  return pairs;
}

function checkRoom(lua: LuaState): void {
  if (!lua.hasRoomFor(8)) {
    throw new ErrorReply("ERR reached lua stack limit");
  }
}

function pushArray(lua: LuaState, items: readonly Reply[], protocol: ScriptProtocol): void {
  checkRoom(lua);
  lua.pushTable(items.length, 0);
  for (let at = 0; at < items.length; at++) {
    pushReply(lua, items[at] as Reply, protocol);
    lua.setElement(-2, at + 1);
  }
}

type TypedReply = Exclude<
  Reply,
  Uint8Array | string | number | bigint | null | NullArray | ErrorReply
>;

/** What looks different in RESP3. */
function pushTyped(lua: LuaState, reply: TypedReply): void {
  checkRoom(lua);
  if (reply instanceof DoubleReply) {
    pushField(lua, "double", () => lua.pushNumber(reply.value));
  } else if (reply instanceof VerbatimReply) {
    pushField(lua, "verbatim_string", () => {
      pushField(lua, "string", () => lua.pushText(reply.text));
      lua.pushText("format");
      lua.pushText("txt");
      lua.set(-3);
    });
  } else if (reply instanceof MapReply || reply instanceof KeyedReply) {
    pushField(lua, "map", () => {
      lua.pushTable(0, reply.items.length / 2);
      for (let at = 0; at < reply.items.length; at += 2) {
        pushReply(lua, reply.items[at] as Reply, 3);
        pushReply(lua, reply.items[at + 1] as Reply, 3);
        lua.set(-3);
      }
    });
  } else if (reply instanceof SetReply) {
    pushField(lua, "set", () => {
      lua.pushTable(0, reply.items.length);
      for (const item of reply.items) {
        pushReply(lua, item, 3);
        lua.pushBoolean(true);
        lua.set(-3);
      }
    });
  } else if (reply instanceof PairsReply) {
    pushArray(lua, pairsOf(reply.items), 3);
  } else {
    pushArray(lua, "items" in reply ? reply.items : reply, 3);
  }
}

/** Tables within each other. A table that contains itself has no end. */
const depthMax = 100;

/** Pops the value on top. */
export function popReply(lua: LuaState, work: Work, depth = 0): Reply {
  // One string or table may stand in a reply any number of times.
  work.keep(1, lua.typeAt(-1) === luaTypes.string ? lua.lengthAt(-1) : 0);
  const reply = replyOnTop(lua, work, depth);
  lua.pop();
  return reply;
}

function replyOnTop(lua: LuaState, work: Work, depth: number): Reply {
  switch (lua.typeAt(-1)) {
    case luaTypes.string:
      return lua.bytesAt(-1);
    case luaTypes.number:
      return integerOf(lua.numberAt(-1));
    case luaTypes.boolean:
      return lua.booleanAt(-1) ? 1 : null;
    case luaTypes.table:
      return depth < depthMax && lua.hasRoomFor(8)
        ? ofTable(lua, work, depth + 1)
        : new ErrorReply("ERR reached lua stack limit");
    default:
      return null;
  }
}

/** Cut to an integer of 64 bits. */
function integerOf(value: number): number | bigint {
  const whole = Math.trunc(value);
  if (Number.isSafeInteger(whole)) {
    return whole === 0 ? 0 : whole;
  }
  return Number.isFinite(whole) && Math.abs(whole) < 2 ** 63 ? BigInt(whole) : -(2n ** 63n);
}

/** Pushes the field of the table on top if it has that type. */
function hasField(lua: LuaState, name: string, type: number): boolean {
  lua.pushText(name);
  lua.get(-2);
  if (lua.typeAt(-1) === type) {
    return true;
  }
  lua.pop();
  return false;
}

/** The field on top, which is popped. */
function taken<T>(lua: LuaState, read: () => T): T {
  const value = read();
  lua.pop();
  return value;
}

const lineBreaks = /[\r\n]/g;

function ofTable(lua: LuaState, work: Work, depth: number): Reply {
  return (
    (lua.hasFieldsAt(-1) ? ofFields(lua, work, depth) : undefined) ??
    elementsOnTop(lua, work, depth)
  );
}

/** Undefined for a table that is an array. */
function ofFields(lua: LuaState, work: Work, depth: number): Reply | undefined {
  if (hasField(lua, "err", luaTypes.string)) {
    return new ErrorReply(taken(lua, () => lua.textAt(-1)));
  }
  if (hasField(lua, "ok", luaTypes.string)) {
    return taken(lua, () => lua.textAt(-1)).replace(lineBreaks, " ");
  }
  if (hasField(lua, "double", luaTypes.number)) {
    return new DoubleReply(taken(lua, () => lua.numberAt(-1)));
  }
  if (hasField(lua, "map", luaTypes.table)) {
    return new MapReply(taken(lua, () => entriesOnTop(lua, work, true, depth)));
  }
  if (hasField(lua, "set", luaTypes.table)) {
    return new SetReply(taken(lua, () => entriesOnTop(lua, work, false, depth)));
  }
  return undefined;
}

function elementsOnTop(lua: LuaState, work: Work, depth: number): Reply[] {
  const items: Reply[] = [];
  for (;;) {
    lua.getElement(-1, items.length + 1);
    if (lua.typeAt(-1) === luaTypes.nil) {
      lua.pop();
      return items;
    }
    items.push(popReply(lua, work, depth));
  }
}

function entriesOnTop(lua: LuaState, work: Work, withValues: boolean, depth: number): Reply[] {
  const items: Reply[] = [];
  lua.pushNil();
  while (lua.next(-2)) {
    // A copy, since reading a number as text would change the key itself.
    lua.pushCopy(-2);
    items.push(popReply(lua, work, depth));
    const value = popReply(lua, work, depth);
    if (withValues) {
      items.push(value);
    }
  }
  return items;
}
