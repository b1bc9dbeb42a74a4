// Runs scripts in Lua 5.1, with the same result on every member.
//
// Lua is loaded when the first script runs, and then at once: a member that starts may find scripts
// in its log, and none may be skipped. Each script starts with the same state. The state with a
// compiled script in it is kept, since compiling takes far longer than copying.

import { AssertionError, PassingMap, release03Level } from "../../../base/index.ts";
import { Work } from "../../../state/keyspace/index.ts";
import { abortAt, AbortingError } from "../commands/limits.ts";
import {
  type Library,
  type LibraryFunction,
  type LoadedLibrary,
  type Script,
  type ScriptEngine,
  type ScriptHost,
} from "../commands/scripts/engine.ts";
import {
  cachedStatesBytesMax,
  type LoadedState,
  type ScriptLoads,
} from "../commands/scripts/load-costs.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import { pushHost, sha1Of, stepsPerCall } from "./libraries/host-libraries.ts";
import { countLibraries } from "./libraries/library-costs.ts";
import { sizeOfCopy } from "./lua-heap.ts";
import { luaTypes } from "./lua-layout.ts";
import { LuaState, type StateCopy } from "./lua-state.ts";
import { prelude } from "./prelude.ts";
import { Run } from "./libraries/redis-library.ts";
import { ScriptResult } from "./script-result.ts";
import { wasm } from "./web-assembly.ts";

/**
 * Instructions that a script may execute: a few seconds, and the same everywhere.
 * @limit scripts: Lua steps of a script. It is rolled back.
 */
const commonStepsMax = 250_000_000;
/** Calls count there too. */
const release02StepsMax = 50_000_000;
/** @limit scripts: Lua steps to load a function library. `FUNCTION LOAD` fails. */
const loadingStepsMax = 5_000_000;
/** What loading costs beside, and how much for each byte of its text. */
const stepsPerLibrary = 10_000;
const stepsPerByte = 2;
/** A call takes as long as so many. */
const stepsPerCommand = 400;
/** What bounds the calls, with the work of their commands. */
const workPerCommand = 100;
/** Of Lua's own loops. An ordinary instruction takes fewer, so its steps are used up first. */
const iterationsPerStep = 8;
/** A state that has grown beyond is given back. */
const keptBytesMax = 8 * 1024 * 1024;

// What the prelude leaves on the stack. The script is above it.
const handlerAt = 1;
const globalsAt = 2;
const callbacksAt = 3;
const visibilityAt = 4;
const libraryGlobalsAt = 5;
const preludeCount = 5;

const scriptTooLong = "ERR the script was stopped: it takes too many steps";
const loadingTooLong = "ERR FUNCTION LOAD timeout: loading the library takes too many steps";

const scriptCode = { name: "@user_script", noun: "script (new function)", tooLong: scriptTooLong };
const libraryCode = { name: "@user_function", noun: "function", tooLong: loadingTooLong };
type CodeKind = typeof scriptCode;

/** A state with something compiled in it. */
interface Prepared extends LoadedState {
  readonly copy: StateCopy;
  /** For a library. */
  readonly loaded: LoadedLibrary | undefined;
}

/** Of a library while it is loaded, when commands cannot be called. */
const noHost: ScriptHost = {
  random: () => 0,
  work: new Work(),
  knows: () => false,
  permits: () => false,
  call: () => new ErrorReply("ERR redis.call/pcall can only be called inside a script invocation"),
  took: () => undefined,
};

export class LuaEngine implements ScriptEngine {
  #lua: LuaState | undefined;
  /** The state before any script. */
  #start: StateCopy | undefined;
  /** By SHA-1, the one that was used last in the end. Libraries have a letter in front. */
  readonly #copies = new PassingMap<string, Prepared>();
  #copiesBytes = 0;
  #run: Run | undefined;
  readonly #stepsMax: number;
  readonly #isWeighted: boolean;
  #other: LuaEngine | undefined;

  /** `isWeighted` is as in `StateOptions`. */
  constructor(stepsMax: number = commonStepsMax, isWeighted = true) {
    this.#stepsMax = stepsMax;
    this.#isWeighted = isWeighted;
  }

  /** An engine of its own for release 0.2, since the steps of loading a library are kept. */
  atLevel(featureLevel: number): ScriptEngine {
    const isWeighted = featureLevel >= release03Level;
    if (isWeighted === this.#isWeighted) {
      return this;
    }
    this.#other ??= new LuaEngine(Math.min(this.#stepsMax, release02StepsMax), isWeighted);
    return this.#other;
  }

  sha1Of(text: Uint8Array): string {
    return sha1Of(text);
  }

  check(script: Script, loads?: ScriptLoads): void {
    this.#prepare(script, loads);
  }

  run(
    script: Script,
    keys: readonly Uint8Array[],
    args: readonly Uint8Array[],
    host: ScriptHost,
  ): Reply {
    const lua = this.#prepare(script, host.loads);
    return this.#execute(lua, host, script.sha1, () => {
      setGlobal(lua, "KEYS", keys);
      setGlobal(lua, "ARGV", args);
      return lua.call(0, handlerAt);
    });
  }

  load(library: Library, loads?: ScriptLoads): LoadedLibrary {
    return this.#prepareLibrary(library, loads).loaded as LoadedLibrary;
  }

  call(
    library: Library,
    name: string,
    keys: readonly Uint8Array[],
    args: readonly Uint8Array[],
    host: ScriptHost,
  ): Reply {
    const { copy, loaded } = this.#prepareLibrary(library, host.loads);
    const lua = this.#lua ?? this.#open();
    lua.restore(copy);
    const shownName = loaded?.functions.get(name)?.name ?? name;
    return this.#execute(lua, host, shownName, () => {
      lua.pushText(name);
      lua.get(callbacksAt);
      pushList(lua, keys);
      pushList(lua, args);
      return lua.call(2, handlerAt);
    });
  }

  /** `start` calls what is on the stack, and leaves a result or an error. */
  #execute(lua: LuaState, host: ScriptHost, name: string, start: () => boolean): Reply {
    const { random, work } = host;
    let callSteps = 0;
    const run = new Run({
      random,
      work,
      knows: (name) => host.knows(name),
      permits: (name, args) => host.permits(name, args),
      call: (name, args, usesReply) => {
        if (this.#isWeighted) {
          callSteps += stepsPerCommand;
          work.spend(workPerCommand);
        } else {
          this.#count(stepsPerCommand);
        }
        return host.call(name, args, usesReply);
      },
      took: () => undefined,
    });
    this.#run = run;
    try {
      return within(lua, this.#stepsMax, scriptTooLong, () =>
        start() ? new ScriptResult(lua, work, run.protocol).pop() : errorOnTop(lua, name),
      );
    } finally {
      work.steps += stepsOfLoops(lua);
      host.took(run.steps + callSteps);
      this.#end(lua);
    }
  }

  #end(lua: LuaState): void {
    this.#run = undefined;
    if (lua.usedBytes > keptBytesMax) {
      this.#lua = undefined;
    }
  }

  #count(steps: number): void {
    const run = this.#run;
    if (run !== undefined) {
      run.steps += steps;
      run.host.work.report(steps);
      if (run.steps > this.#stepsMax) {
        throw new AbortingError(run.functions === undefined ? scriptTooLong : loadingTooLong);
      }
    }
  }

  /** A state with the compiled script on its stack. */
  #prepare({ sha1, text }: Script, loads?: ScriptLoads): LuaState {
    const lua = this.#lua ?? this.#open();
    let prepared = this.#taken(sha1);
    lua.restore(prepared?.copy ?? (this.#start as StateCopy));
    prepared ??= this.#keep(sha1, lua, compile(lua, text, scriptCode, this.#stepsMax, loads));
    loads?.addUse(prepared);
    return lua;
  }

  #prepareLibrary(library: Library, loads?: ScriptLoads): Prepared {
    const prepared = this.#taken(keyOf(library)) ?? this.#loadLibrary(library, loads);
    loads?.addUse(prepared);
    return prepared;
  }

  /** Leaves the functions of the library in the state, and a copy of that. */
  #loadLibrary(library: Library, loads?: ScriptLoads): Prepared {
    const text = library.readText();
    const lua = this.#lua ?? this.#open();
    lua.restore(this.#start as StateCopy);
    const compilingSteps = compile(lua, text, libraryCode, this.#stepsMax, loads);
    const run = new Run(noHost);
    const functions = new Map<string, LibraryFunction>();
    run.functions = functions;
    const first = this.#stepsMax - loadingStepsMax;
    run.steps = first;
    this.#run = run;
    try {
      showGlobals(lua, libraryGlobalsAt);
      if (!within(lua, loadingStepsMax, loadingTooLong, () => lua.call(0, 0, 0))) {
        throw new ErrorReply(`ERR Error registering functions: ${messageOnTop(lua)}`);
      }
      if (lua.usedBytes > keptBytesMax) {
        throw new AbortingError("ERR the library needs too much memory while it is loaded");
      }
      showGlobals(lua, globalsAt);
      const counted = run.steps - first + stepsPerLibrary + text.length * stepsPerByte;
      const steps = Math.max(counted, stepsOfLoops(lua));
      return this.#keep(keyOf(library), lua, compilingSteps + steps, { functions, steps });
    } catch (error) {
      loads?.addFailure(compilingSteps);
      throw error;
    } finally {
      this.#end(lua);
    }
  }

  /** What is kept under a key, as the one that was used last. */
  #taken(key: string): Prepared | undefined {
    const kept = this.#copies.get(key);
    if (kept !== undefined) {
      this.#copies.delete(key);
      this.#copies.set(key, kept);
    }
    return kept;
  }

  #keep(key: string, lua: LuaState, steps: number, loaded?: LoadedLibrary): Prepared {
    const copy = lua.copy();
    const prepared = { key, steps, sizeBytes: sizeOfCopy(copy.heap), copy, loaded };
    this.#copies.set(key, prepared);
    this.#copiesBytes += prepared.sizeBytes;
    for (const { key: oldest, sizeBytes } of this.#copies.values()) {
      if (this.#copiesBytes <= cachedStatesBytesMax) {
        break;
      }
      this.#copies.delete(oldest);
      this.#copiesBytes -= sizeBytes;
    }
    return prepared;
  }

  #open(): LuaState {
    const lua = new LuaState({
      isWeighted: this.#isWeighted,
      stepsPerCall,
      onSteps: () => this.#count(stepsPerCall),
      onWork: (steps) => this.#count(steps),
      onLimit: ({ message }) =>
        abortAt(new AbortingError(`ERR ${message}`), this.#run?.host.work.featureLevel ?? 0),
      onFull: () => {
        throw new AbortingError("ERR the script was stopped: it needs too much memory");
      },
    });
    countLibraries(lua, (steps) => this.#count(steps));
    const isLoaded = lua.load(prelude, "=prelude");
    pushHost(
      lua,
      () => this.#run as Run,
      (steps) => this.#count(steps),
    );
    if (!isLoaded || !lua.call(1, 0, preludeCount)) {
      throw new AssertionError(`the prelude of scripts fails: ${lua.textAt(-1)}`);
    }
    this.#start ??= lua.copy();
    this.#lua = lua;
    return lua;
  }
}

/** Throws AbortingError when Lua's loops take longer than so many steps. */
function within<T>(lua: LuaState, steps: number, refusal: string, run: () => T): T {
  const { loops } = lua;
  loops.restart(steps * iterationsPerStep);
  try {
    return run();
  } catch (error) {
    throw error instanceof wasm.RuntimeError && loops.isExceeded
      ? new AbortingError(refusal)
      : error;
  } finally {
    loops.lift();
  }
}

/** Leaves the compiled text on the stack, and returns the steps that it took. Throws ErrorReply. */
function compile(
  lua: LuaState,
  text: Uint8Array,
  kind: CodeKind,
  stepsMax: number,
  loads?: ScriptLoads,
): number {
  const steps = (): number => stepsOfLoops(lua) + text.length * stepsPerByte;
  try {
    if (!within(lua, stepsMax, kind.tooLong, () => lua.load(text, kind.name))) {
      throw new ErrorReply(`ERR Error compiling ${kind.noun}: ${lua.textAt(-1)}`);
    }
    return steps();
  } catch (error) {
    loads?.addFailure(steps());
    throw error;
  }
}

function stepsOfLoops({ loops }: LuaState): number {
  return Math.floor(loops.iterations / iterationsPerStep);
}

function setGlobal(lua: LuaState, name: string, values: readonly Uint8Array[]): void {
  lua.pushText(name);
  pushList(lua, values);
  lua.set(globalsAt);
}

function pushList(lua: LuaState, values: readonly Uint8Array[]): void {
  lua.pushTable(values.length, 0);
  values.forEach((value, at) => {
    lua.pushBytes(value);
    lua.setElement(-2, at + 1);
  });
}

/** Code sees the table at `index` as its globals. */
function showGlobals(lua: LuaState, index: number): void {
  lua.pushText("__index");
  lua.pushCopy(index);
  lua.set(visibilityAt);
}

/** Libraries are not ever called as scripts are. */
function keyOf({ sha1 }: Library): string {
  return `f${sha1}`;
}

/** Of an error that no handler has seen: a text, or a table with one. */
function messageOnTop(lua: LuaState): string {
  if (lua.typeAt(-1) !== luaTypes.table) {
    return `ERR ${lua.textAt(-1)}`;
  }
  lua.pushText("err");
  lua.get(-2);
  return lua.textAt(-1);
}

/** Made of the table that the prelude's handler returns. */
function errorOnTop(lua: LuaState, name: string): ErrorReply {
  const field = (key: string): string | undefined => {
    lua.pushText(key);
    lua.get(-2);
    const isText = lua.typeAt(-1) === luaTypes.string || lua.typeAt(-1) === luaTypes.number;
    const text = isText ? lua.textAt(-1) : undefined;
    lua.pop();
    return text;
  };
  if (lua.typeAt(-1) !== luaTypes.table) {
    return new ErrorReply(`ERR Error running script ${name}: execution failure`);
  }
  const [text = "ERR unknown error", source, line] = [field("err"), field("source"), field("line")];
  const place = source === undefined ? "" : ` script: ${name}, on ${source}:${line}.`;
  return new ErrorReply(text + place);
}

/** One for all members in this process: scripts run to their end before others begin. */
export const luaEngine: ScriptEngine = new LuaEngine();
