// string.find, match, gmatch, gsub and rep: those whose work may grow without bound.

import { utf8 } from "../../../../base/index.ts";
import { ByteOutput } from "./byte-output.ts";
import { integerArgument, isLeftOut, numberArgument, optionalInteger } from "../lua-arguments.ts";
import { LuaError, LuaLimitError } from "../lua-error.ts";
import { luaTypes } from "../lua-layout.ts";
import type { HostFunction, LuaState } from "../lua-state.ts";
import { Matcher, positionCapture } from "./pattern.ts";

/** Of a text that is searched for: so much is found in a time that only the length decides. */
const beginningBytes = 8;

/** Node's own functions on bytes take a while to begin. */
const stepsPerBuffer = 100;
/** For each `%` of a replacement, which may stand for nothing. */
const stepsPerEscape = 10;

type OnSteps = (steps: number) => void;

const caret = 0x5e;
const percent = 0x25;
/** Patterns without these are searched as they are. */
const specials = new Set(utf8("^$*+?.([%-"));

function checkString(lua: LuaState, index: number, name: string): void {
  const type = lua.typeAt(index);
  if (type !== luaTypes.string && type !== luaTypes.number) {
    throw new LuaError(`bad argument #${index} to '${name}' (string expected)`);
  }
}

/** The first argument. Scripts go through a long one call by call, so it is not copied. */
function textArgument(lua: LuaState, name: string): Uint8Array {
  checkString(lua, 1, name);
  return lua.viewAt(1);
}

function patternArgument(lua: LuaState, name: string): Uint8Array {
  checkString(lua, 2, name);
  return lua.bytesAt(2);
}

/** Where to begin, counted from 0. */
function startOf(lua: LuaState, callee: string, length: number): number {
  const given = optionalInteger(lua, 3, callee, 1);
  const start = given < 0 ? given + length : given - 1;
  return Math.min(Math.max(start, 0), length);
}

/** Pushes the captures, or the whole match where there are none. */
function pushCaptures({ text, captures }: Matcher, lua: LuaState, at: number, end: number): number {
  if (!lua.checkStack(captures.length + 4)) {
    throw new LuaError("too many captures");
  }
  if (captures.length === 0) {
    lua.pushPart(text, at, end - at);
    return 1;
  }
  for (const capture of captures) {
    pushCapture(lua, text, capture);
  }
  return captures.length;
}

function pushCapture(
  lua: LuaState,
  text: Uint8Array,
  { start, end }: { readonly start: number; readonly end: number },
): void {
  if (end === positionCapture) {
    lua.pushNumber(start + 1);
  } else if (end < 0) {
    throw new LuaError("unfinished capture");
  } else {
    lua.pushPart(text, start, end - start);
  }
}

/** Searches for the beginning first: what is compared beyond it is counted. */
function indexOf(text: Uint8Array, wanted: Uint8Array, from: number, onSteps: OnSteps): number {
  const bytes = Buffer.from(text.buffer, text.byteOffset, text.length);
  const beginning = wanted.subarray(0, beginningBytes);
  for (let at = bytes.indexOf(beginning, from); at !== -1; at = bytes.indexOf(beginning, at + 1)) {
    if (wanted.length <= beginningBytes) {
      return at;
    }
    if (at + wanted.length > text.length) {
      return -1;
    }
    onSteps(4 + wanted.length / 64);
    if (bytes.compare(wanted, 0, wanted.length, at, at + wanted.length) === 0) {
      return at;
    }
  }
  return -1;
}

function search(name: "find" | "match", onSteps: OnSteps): HostFunction {
  return (lua) => {
    const text = textArgument(lua, name);
    const pattern = patternArgument(lua, name);
    const start = startOf(lua, name, text.length);
    onSteps(name === "find" ? pattern.length / 2 : 0);
    const isPlain =
      name === "find" &&
      ((lua.top >= 4 && lua.booleanAt(4)) || !pattern.some((byte) => specials.has(byte)));
    if (isPlain) {
      onSteps(stepsPerBuffer);
      const at = pattern.length === 0 ? start : indexOf(text, pattern, start, onSteps);
      const searchedBytes = (at === -1 ? text.length : at) - start;
      onSteps(searchedBytes >> 4);
      // A single byte is found many times faster than what may begin anywhere.
      lua.loops.addWeight(pattern.length > 1 ? 2 * searchedBytes : 0);
      if (at === -1) {
        lua.pushNil();
        return 1;
      }
      lua.pushNumber(at + 1);
      lua.pushNumber(at + pattern.length);
      return 2;
    }
    const isAnchored = pattern[0] === caret;
    const matcher = new Matcher(text, pattern, onSteps);
    for (let at = start; at <= text.length; at++) {
      const end = matcher.matchAt(at, isAnchored ? 1 : 0);
      if (end !== undefined) {
        if (name === "match") {
          return pushCaptures(matcher, lua, at, end);
        }
        lua.pushNumber(at + 1);
        lua.pushNumber(end);
        return 2 + (matcher.captures.length > 0 ? pushCaptures(matcher, lua, at, end) : 0);
      }
      if (isAnchored) {
        break;
      }
    }
    lua.pushNil();
    return 1;
  };
}

/** A step of gmatch: where the next one begins, and the captures; nothing after the last match. */
function nextMatch(onSteps: OnSteps): HostFunction {
  return (lua) => {
    const text = textArgument(lua, "gmatch");
    const matcher = new Matcher(text, patternArgument(lua, "gmatch"), onSteps);
    for (let at = lua.numberAt(3); at <= text.length; at++) {
      const end = matcher.matchAt(at, 0);
      if (end !== undefined) {
        lua.pushNumber(end === at ? end + 1 : end);
        return 1 + pushCaptures(matcher, lua, at, end);
      }
    }
    return 0;
  };
}

/** Writes what gsub puts in place of a match. */
function replace(lua: LuaState, matcher: Matcher, at: number, end: number, to: ByteOutput): void {
  const type = lua.typeAt(3);
  if (type === luaTypes.string || type === luaTypes.number) {
    expand(lua.bytesAt(3), matcher, lua, at, end, to);
    return;
  }
  if (type === luaTypes.table) {
    const count = pushCaptures(matcher, lua, at, end);
    lua.pop(count - 1);
    lua.getField(3);
  } else {
    lua.pushCopy(3);
    lua.callThrough(pushCaptures(matcher, lua, at, end));
  }
  const result = lua.typeAt(-1);
  if (result === luaTypes.string || result === luaTypes.number) {
    to.bytes(lua.bytesAt(-1));
  } else if (result === luaTypes.nil || (result === luaTypes.boolean && !lua.booleanAt(-1))) {
    to.bytes(matcher.text.subarray(at, end));
  } else {
    throw new LuaError("invalid replacement value");
  }
  lua.pop();
}

/** `%1` in a replacement stands for a capture, and `%0` for the whole match. */
function expand(
  replacement: Uint8Array,
  { text, captures }: Matcher,
  lua: LuaState,
  at: number,
  end: number,
  to: ByteOutput,
): void {
  for (let i = 0; i < replacement.length; i++) {
    const special = replacement.indexOf(percent, i);
    to.bytes(replacement.subarray(i, special === -1 ? replacement.length : special));
    if (special === -1) {
      return;
    }
    i = special + 1;
    const digit = (replacement[i] ?? 0) - 48;
    if (i === replacement.length) {
      // Lua takes the end of its C string for the character that is meant.
      to.byte(0);
    } else if (digit < 0 || digit > 9) {
      to.bytes(replacement.subarray(i, i + 1));
    } else if (digit === 0 || (digit === 1 && captures.length === 0)) {
      to.bytes(text.subarray(at, end));
    } else {
      const capture = captures[digit - 1];
      if (capture === undefined) {
        throw new LuaError("invalid capture index");
      }
      pushCapture(lua, text, capture);
      to.bytes(lua.bytesAt(-1));
      lua.pop();
    }
  }
}

function countEscapes(replacement: Uint8Array): number {
  let count = 0;
  for (let at = 0; at < replacement.length; at++) {
    count += replacement[at] === percent ? 1 : 0;
  }
  return count;
}

function isReplacement(lua: LuaState): boolean {
  const type = lua.typeAt(3);
  return type >= luaTypes.number && type <= luaTypes.function;
}

function substitute(onSteps: OnSteps): HostFunction {
  return (lua) => {
    const text = textArgument(lua, "gsub");
    const pattern = patternArgument(lua, "gsub");
    const isAnchored = pattern[0] === caret;
    const given = isLeftOut(lua, 4) ? Number.POSITIVE_INFINITY : numberArgument(lua, 4, "gsub");
    const limit = Math.trunc(given);
    if (!isReplacement(lua)) {
      throw new LuaError("bad argument #3 to 'gsub' (string/function/table expected)");
    }
    const output = new ByteOutput();
    const matcher = new Matcher(text, pattern, onSteps);
    const isExpanded = lua.typeAt(3) === luaTypes.string;
    const escapeSteps = isExpanded ? countEscapes(lua.bytesAt(3)) * stepsPerEscape : 0;
    let at = 0;
    let count = 0;
    while (count < limit) {
      const end = matcher.matchAt(at, isAnchored ? 1 : 0);
      if (end !== undefined) {
        count++;
        onSteps(escapeSteps);
        const { length } = output;
        replace(lua, matcher, at, end, output);
        onSteps((output.length - length) / 16);
      }
      if (end !== undefined && end > at) {
        at = end;
      } else if (at < text.length) {
        output.byte(text[at++] as number);
      } else {
        break;
      }
      if (isAnchored) {
        break;
      }
    }
    output.bytes(text.subarray(at));
    lua.pushBytes(output.written);
    lua.pushNumber(count);
    return 2;
  };
}

/** `lengthMax` is for the result. */
function repeat(lengthMax: number, onSteps: OnSteps): HostFunction {
  return (lua) => {
    const text = textArgument(lua, "rep");
    const count = Math.max(0, integerArgument(lua, 2, "rep") || 0);
    // The count may be infinite.
    const length = text.length === 0 ? 0 : text.length * count;
    if (length > lengthMax) {
      throw new LuaLimitError("resulting string too large");
    }
    onSteps(stepsPerBuffer + (length >> 4));
    lua.pushBytes(length === 0 ? new Uint8Array() : Buffer.alloc(length, text));
    return 1;
  };
}

export function stringLibrary(
  lengthMax: number,
  onSteps: OnSteps,
): Readonly<Record<string, HostFunction>> {
  return {
    find: search("find", onSteps),
    match: search("match", onSteps),
    nextMatch: nextMatch(onSteps),
    gsub: substitute(onSteps),
    rep: repeat(lengthMax, onSteps),
  };
}
