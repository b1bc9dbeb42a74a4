// Converts the return value of a script to a reply.

import type { Work } from "../../../state/keyspace/index.ts";
import {
  BigNumberReply,
  BooleanReply,
  DoubleReply,
  ErrorReply,
  integerReplyOf,
  MapReply,
  type Reply,
  SetReply,
  VerbatimReply,
} from "../resp/reply.ts";
import { luaTypes } from "./lua-layout.ts";
import type { LuaState } from "./lua-state.ts";
import type { ScriptProtocol } from "./reply-values.ts";

/** Tables within each other. A table that contains itself has no end. */
const depthMax = 100;
const lineBreaks = /[\r\n]/g;

export class ScriptResult {
  readonly #lua: LuaState;
  readonly #work: Work;
  readonly #hasBooleans: boolean;

  /** `protocol` is the one that the script has chosen. */
  constructor(lua: LuaState, work: Work, protocol: ScriptProtocol) {
    this.#lua = lua;
    this.#work = work;
    this.#hasBooleans = protocol === 3;
  }

  /** Pops the value on top. */
  pop(depth = 0): Reply {
    const lua = this.#lua;
    // One string or table may stand in a reply any number of times.
    this.#work.keep(1, lua.typeAt(-1) === luaTypes.string ? lua.lengthAt(-1) : 0);
    return this.#popped(this.#onTop(depth));
  }

  /** For what was read of the value on top. */
  #popped<T>(value: T): T {
    this.#lua.pop();
    return value;
  }

  #onTop(depth: number): Reply {
    const lua = this.#lua;
    switch (lua.typeAt(-1)) {
      case luaTypes.string:
        return lua.bytesAt(-1);
      case luaTypes.number:
        return integerReplyOf(lua.numberAt(-1));
      case luaTypes.boolean:
        if (this.#hasBooleans) {
          return new BooleanReply(lua.booleanAt(-1));
        }
        return lua.booleanAt(-1) ? 1 : null;
      case luaTypes.table:
        return depth < depthMax && lua.checkStack(8)
          ? this.#ofTable(depth + 1)
          : new ErrorReply("ERR reached lua stack limit");
      default:
        return null;
    }
  }

  #ofTable(depth: number): Reply {
    return (this.#lua.hasFieldsAt(-1) ? this.#ofFields(depth) : undefined) ?? this.#elements(depth);
  }

  /** Undefined for a table that is an array. */
  #ofFields(depth: number): Reply | undefined {
    const lua = this.#lua;
    const error = this.#textField("err");
    if (error !== undefined) {
      return new ErrorReply(error);
    }
    const status = this.#textField("ok");
    if (status !== undefined) {
      return status.replace(lineBreaks, " ");
    }
    if (this.#hasField("double", luaTypes.number)) {
      return new DoubleReply(this.#popped(lua.numberAt(-1)));
    }
    const text = this.#typedText();
    if (text !== undefined) {
      this.#work.keep(0, text.text.length);
      return text;
    }
    if (this.#hasField("map", luaTypes.table)) {
      return new MapReply(this.#popped(this.#entries(true, depth)));
    }
    if (this.#hasField("set", luaTypes.table)) {
      return new SetReply(this.#popped(this.#entries(false, depth)));
    }
    return undefined;
  }

  #typedText(): BigNumberReply | VerbatimReply | undefined {
    const digits = this.#textField("big_number");
    if (digits !== undefined) {
      return new BigNumberReply(digits.replace(lineBreaks, " "));
    }
    if (!this.#hasField("verbatim_string", luaTypes.table)) {
      return undefined;
    }
    const [format, text] = this.#popped([this.#textField("format"), this.#textField("string")]);
    return format === undefined || text === undefined
      ? undefined
      : new VerbatimReply(
          text,
          format
            .slice(0, 3)
            .replace(/[^!-~]/g, " ")
            .padEnd(3),
        );
  }

  /** Pushes the field of the table on top if it has that type. */
  #hasField(name: string, type: number): boolean {
    const lua = this.#lua;
    lua.pushText(name);
    lua.get(-2);
    return lua.typeAt(-1) === type || this.#popped(false);
  }

  #textField(name: string): string | undefined {
    return this.#hasField(name, luaTypes.string) ? this.#popped(this.#lua.textAt(-1)) : undefined;
  }

  #elements(depth: number): Reply[] {
    const lua = this.#lua;
    const items: Reply[] = [];
    for (;;) {
      lua.getElement(-1, items.length + 1);
      if (lua.typeAt(-1) === luaTypes.nil) {
        return this.#popped(items);
      }
      items.push(this.pop(depth));
    }
  }

  #entries(withValues: boolean, depth: number): Reply[] {
    const lua = this.#lua;
    const items: Reply[] = [];
    lua.pushNil();
    while (lua.next(-2)) {
      // A copy, since reading a number as text would change the key itself.
      lua.pushCopy(-2);
      items.push(this.pop(depth));
      const value = this.pop(depth);
      if (withValues) {
        items.push(value);
      }
    }
    return items;
  }
}
