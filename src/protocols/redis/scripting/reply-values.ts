// Converts replies of commands to Lua values.

import { utf8 } from "../../../base/index.ts";
import {
  BooleanReply,
  DoubleReply,
  ErrorReply,
  KeyedReply,
  MapReply,
  NullArray,
  PairsReply,
  type Reply,
  SetReply,
  VerbatimReply,
  VersionedReply,
} from "../resp/reply.ts";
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
  } else if (reply instanceof VersionedReply) {
    pushReply(lua, protocol === 3 ? reply.resp3 : reply.resp2, protocol);
  } else if (protocol === 3) {
    pushTyped(lua, reply);
  } else if (reply instanceof BooleanReply) {
    lua.pushNumber(Number(reply.value));
  } else if (reply instanceof DoubleReply) {
    lua.pushBytes(utf8(reply.text));
  } else if (reply instanceof VerbatimReply) {
    lua.pushText(reply.text);
  } else if (reply instanceof KeyedReply) {
    pushArray(lua, pairsOf(reply.items), protocol);
  } else {
    pushArray(lua, itemsOf(reply), protocol);
  }
}

/** Only scripts answer with big numbers, and these cannot be called. */
function itemsOf(reply: TypedReply): readonly Reply[] {
  return "items" in reply ? reply.items : (reply as readonly Reply[]);
}

function pairsOf(items: readonly Reply[]): readonly Reply[] {
  const pairs: Reply[] = [];
  for (let at = 0; at < items.length; at += 2) {
    pairs.push(items.slice(at, at + 2));
  }
  return pairs;
}

function checkRoom(lua: LuaState): void {
  if (!lua.checkStack(8)) {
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
  if (reply instanceof BooleanReply) {
    lua.pushBoolean(reply.value);
  } else if (reply instanceof DoubleReply) {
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
    pushArray(lua, itemsOf(reply), 3);
  }
}
