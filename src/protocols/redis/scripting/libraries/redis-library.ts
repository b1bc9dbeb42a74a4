// The `redis` library of scripts: call, pcall and their helpers.

import { floatOf, latin1 } from "../../commands/arguments/arguments.ts";
import type { LibraryFunction, ScriptHost } from "../../commands/scripts/engine.ts";
import { doubleBytes } from "../../resp/doubles.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { numberArgument } from "../lua-arguments.ts";
import { LuaError } from "../lua-error.ts";
import { luaTypes } from "../lua-layout.ts";
import type { HostFunction, LuaState } from "../lua-state.ts";
import { pushError, pushReply, type ScriptProtocol } from "../reply-values.ts";
import { rand48 } from "./rand48.ts";

/** The script that runs. */
export class Run {
  readonly host: ScriptHost;
  /** How replies look to the script. */
  protocol: ScriptProtocol = 2;
  random: () => number;
  /** Instructions of Lua, and what other work is counted as. */
  steps = 0;
  /** By their names in lower case, while a library is loaded. */
  functions: Map<string, LibraryFunction> | undefined;

  constructor(host: ScriptHost) {
    this.host = host;
    this.random = host.random;
  }
}

/** So many may stay on the stack while the reply is put there. */
const argumentsMax = 100;

type RunFunction = (lua: LuaState, run: Run) => number;

/** Raises a table with the text, so that no position is added to it. */
export function raise(lua: LuaState, text: string): number {
  pushError(lua, text);
  return lua.raise();
}

/** Numbers that most scripts pass: counts, limits and scores. */
const smallWords = Array.from({ length: 1024 }, (_, value) => doubleBytes(value));

/** Without the sign of -0. */
function numberWord(value: number): Uint8Array {
  const whole = value | 0;
  return whole === value && whole >= 0 && whole < smallWords.length
    ? (smallWords[whole] as Uint8Array)
    : doubleBytes(value + 0);
}

/** Of Lua's loops: a word may be a number, which has to be written. */
const iterationsPerWord = 40;

const noWords = "ERR Please specify at least one argument for this redis lib call";
const wrongWords = "ERR Lua redis lib command arguments must be strings or integers";

/** The name of a command in lower case; undefined when it cannot be one. */
function nameOf(lua: LuaState): string | undefined {
  const type = lua.typeAt(1);
  if (type === luaTypes.number) {
    return latin1(numberWord(lua.numberAt(1))).toLowerCase();
  }
  return type === luaTypes.string ? lua.nameAt(1) : undefined;
}

function execute(lua: LuaState, { host }: Run): Reply {
  if (lua.top === 0) {
    return new ErrorReply(noWords);
  }
  lua.loops.addWeight(lua.top * iterationsPerWord);
  const name = nameOf(lua);
  const args = name === undefined ? undefined : lua.wordsFrom(2, numberWord);
  return name === undefined || args === undefined
    ? new ErrorReply(wrongWords)
    : host.call(name, args, lua.isResultUsed);
}

function call(raisesErrors: boolean): RunFunction {
  return (lua, run) => {
    const reply = execute(lua, run);
    if (lua.top > argumentsMax) {
      // There may be thousands of them, and Lua's stack has an end.
      lua.setTop(0);
    }
    pushReply(lua, reply, run.protocol);
    return raisesErrors && reply instanceof ErrorReply ? lua.raise() : 1;
  };
}

function textArgument(lua: LuaState): string | undefined {
  return lua.top === 1 && lua.typeAt(1) === luaTypes.string ? lua.textAt(1) : undefined;
}

function errorReply(lua: LuaState): number {
  const text = textArgument(lua)
    ?.replace(/^-/, "")
    // Without looking behind, each of many line breaks would be tried as the first one.
    .replace(/(?<![\r\n])[\r\n]+$/, "");
  if (text === undefined) {
    pushError(lua, "ERR wrong number or type of arguments");
  } else {
    pushError(lua, text.includes(" ") ? text : `ERR ${text}`);
  }
  return 1;
}

function statusReply(lua: LuaState): number {
  const text = textArgument(lua);
  if (text === undefined) {
    pushError(lua, "ERR wrong number or type of arguments");
  } else {
    lua.pushTable(0, 1);
    lua.pushText("ok");
    lua.pushText(text);
    lua.set(-3);
  }
  return 1;
}

/** Checks its arguments as Redis does. There is no log for scripts, which run on every member. */
function log(lua: LuaState): number {
  if (lua.top < 2) {
    return raise(lua, "ERR redis.log() requires two arguments or more.");
  }
  const type = lua.typeAt(1);
  const isNumeric = type === luaTypes.number || type === luaTypes.string;
  const level = isNumeric ? floatOf(lua.bytesAt(1)) : undefined;
  if (level === undefined) {
    return raise(lua, "ERR First argument must be a number (log level).");
  }
  return level < 0 || level > 3 ? raise(lua, "ERR Invalid debug level.") : 0;
}

function setProtocol(lua: LuaState, run: Run): number {
  if (lua.top !== 1) {
    return raise(lua, "ERR redis.setresp() requires one argument.");
  }
  const version = lua.numberAt(1);
  if (version !== 2 && version !== 3) {
    return raise(lua, "ERR RESP version must be 2 or 3.");
  }
  run.protocol = version;
  return 0;
}

function setReplication(lua: LuaState): number {
  if (lua.top !== 1) {
    return raise(lua, "ERR redis.set_repl() requires two arguments.");
  }
  const flags = lua.numberAt(1);
  return Number.isInteger(flags) && flags >= 0 && flags <= 3
    ? 0
    : raise(
        lua,
        "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.",
      );
}

function checkCommand(lua: LuaState, { host }: Run): number {
  lua.loops.addWeight(lua.top * iterationsPerWord);
  const words = lua.wordsFrom(1, numberWord);
  const [name, ...args] = words ?? [];
  if (name === undefined) {
    return raise(lua, words === undefined ? wrongWords : noWords);
  }
  if (!host.knows(name)) {
    return raise(lua, "ERR Invalid command passed to redis.acl_check_cmd()");
  }
  lua.pushBoolean(host.permits(name, args));
  return 1;
}

function answer(value: boolean): HostFunction {
  return (lua) => {
    lua.pushBoolean(value);
    return 1;
  };
}

export const redisLibrary: Readonly<Record<string, RunFunction>> = {
  call: call(true),
  pcall: call(false),
  error_reply: errorReply,
  status_reply: statusReply,
  log,
  setresp: setProtocol,
  set_repl: setReplication,
  acl_check_cmd: checkCommand,
  replicate_commands: answer(true),
  breakpoint: answer(false),
  debug: () => 0,
};

/** math.random: a fraction, or an integer from 1 or the first argument to the last one. */
function random(lua: LuaState, run: Run): number {
  const count = lua.top;
  const bound = (index: number): number => numberArgument(lua, index, "random");
  const [low, high] = count === 0 ? [0, 0] : count === 1 ? [1, bound(1)] : [bound(1), bound(2)];
  const fraction = run.random();
  if (count === 0) {
    lua.pushNumber(fraction);
    return 1;
  }
  const [first, last] = [Math.trunc(low), Math.trunc(high)];
  if (!(first <= last)) {
    throw new LuaError("bad argument to 'random' (interval is empty)");
  }
  lua.pushNumber(Math.floor(fraction * (last - first + 1)) + first);
  return 1;
}

/** As in library-costs.ts. */
const stepsPerSecond = 100_000_000;

/** `math.random`, `math.randomseed` and `os.clock`. */
export const mathFunctions: Readonly<Record<string, RunFunction>> = {
  random,
  randomseed(lua, run) {
    run.random = rand48(numberArgument(lua, 1, "randomseed"));
    return 0;
  },
  /** Members must agree on it, so it tells the work done so far. */
  clock(lua, { steps }) {
    lua.pushNumber(steps / stepsPerSecond);
    return 1;
  },
};
