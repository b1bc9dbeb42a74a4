// FUNCTION, FCALL and FCALL_RO: libraries of functions for scripts.
//
// Libraries are stored with the data, each under its name, and each function under its own, so that
// all members know them. FLUSHALL leaves them.

import { fromUtf8, utf8 } from "../../../../base/index.ts";
import { Glob } from "../../glob.ts";
import { libraryBytes, readLibraries } from "../../rdb/libraries.ts";
import { RdbFormatError, type UnpackingMeter } from "../../rdb/rdb-reader.ts";
import { contentOfDump, dumpOf } from "../../rdb/value.ts";
import { ErrorReply, MapReply, type Reply, SetReply } from "../../resp/reply.ts";
import { type Args, latin1, optionOf } from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineCommands, defineContainer } from "../command.ts";
import { AbortingError, noSpaceForCode } from "../limits.ts";
import { subcommandSyntaxError } from "../spec.ts";
import { FunctionLibraries, loadLibrary } from "./libraries.ts";
import { libraryHeaderOf } from "./shebang.ts";
import { hostFor, parseScriptArguments, scriptCommand, scriptModeOf } from "./runner.ts";

/** Work units for loading the libraries of one RESTORE. */
const restoreWorkMax = 50_000_000;
/** Of what FUNCTION DUMP answers: that of Redis 7.0, which has been the first with functions. */
const formatVersion = 10;

function call(isReadOnlyCommand: boolean): Command["execute"] {
  return (context, [name, ...args]) => {
    const { scripts, databaseIndex, keySpace } = context;
    const libraries = new FunctionLibraries(keySpace);
    const calledName = latin1(name as Uint8Array).toLowerCase();
    const found = libraries.functionOf(calledName);
    if (found === undefined) {
      throw new ErrorReply("ERR Function not found");
    }
    const given = parseScriptArguments(args, "ERR Bad number of keys provided");
    const mode = scriptModeOf(new Set(found.flags), isReadOnlyCommand, scripts);
    const host = hostFor(scripts, databaseIndex, mode);
    const library = libraries.libraryOf(found);
    return scripts.engine.call(library, calledName, given.keys, given.args, host);
  };
}

function load({ keySpace, scripts }: CommandContext, args: Args): Reply {
  const options = args.slice(1, -1);
  const unknown = options.find((option) => optionOf(option) !== "REPLACE");
  if (unknown !== undefined) {
    throw new ErrorReply(`ERR Unknown option given: ${fromUtf8(unknown)}`);
  }
  if (scripts.isFull) {
    throw noSpaceForCode;
  }
  const code = args.at(-1) as Uint8Array;
  const { name } = libraryHeaderOf(code);
  const libraries = new FunctionLibraries(keySpace);
  if (options.length === 0 && libraries.has(name)) {
    throw new ErrorReply(`ERR Library '${name}' already exists`);
  }
  libraries.add([loadLibrary(scripts, code)]);
  return utf8(name);
}

function remove({ keySpace }: CommandContext, [, name]: Args): Reply {
  if (!new FunctionLibraries(keySpace).delete(latin1(name as Uint8Array))) {
    throw new ErrorReply("ERR Library not found");
  }
  return "OK";
}

function flush({ keySpace }: CommandContext, args: Args): Reply {
  const [, mode] = args;
  if (args.length > 2) {
    throw subcommandSyntaxError("FUNCTION", args);
  }
  if (mode !== undefined && !["ASYNC", "SYNC"].includes(optionOf(mode))) {
    throw new ErrorReply("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
  }
  new FunctionLibraries(keySpace).clear();
  return "OK";
}

interface ListOptions {
  readonly pattern: Uint8Array | undefined;
  readonly withCode: boolean;
}

function parseListOptions(args: Args): ListOptions {
  let pattern: Uint8Array | undefined;
  let withCode = false;
  for (let at = 0; at < args.length; at++) {
    const option = optionOf(args[at]);
    if (option === "WITHCODE" && !withCode) {
      withCode = true;
    } else if (option === "LIBRARYNAME" && pattern === undefined) {
      pattern = args[++at];
      if (pattern === undefined) {
        throw new ErrorReply("ERR library name argument was not given");
      }
    } else {
      throw new ErrorReply(`ERR Unknown argument ${fromUtf8(args[at] as Uint8Array)}`);
    }
  }
  return { pattern, withCode };
}

function list({ keySpace, work }: CommandContext, args: Args): Reply {
  const { pattern, withCode } = parseListOptions(args.slice(1));
  const glob =
    pattern === undefined ? undefined : new Glob(utf8(latin1(pattern).toLowerCase()), work);
  const libraries = new FunctionLibraries(keySpace);
  return libraries
    .names()
    .filter((name) => glob?.matches(utf8(name.toLowerCase())) !== false)
    .map((name) => {
      const functions = libraries
        .functionsOf(name)
        .map(
          (each) =>
            new MapReply([
              ...[utf8("name"), utf8(each.name)],
              ...[utf8("description"), each.description[0] ?? null],
              ...[utf8("flags"), new SetReply([...each.flags])],
            ]),
        );
      return new MapReply([
        ...[utf8("library_name"), utf8(name)],
        ...[utf8("engine"), utf8("LUA")],
        ...[utf8("functions"), functions],
        ...(withCode ? [utf8("library_code"), libraries.codeOf(name)] : []),
      ]);
    });
}

function stats({ keySpace }: CommandContext): Reply {
  const libraries = new FunctionLibraries(keySpace);
  const counts = new MapReply([
    ...[utf8("libraries_count"), libraries.names().length],
    ...[utf8("functions_count"), libraries.functionCount],
  ]);
  return new MapReply([
    // Nobody sees a function while it runs.
    ...[utf8("running_script"), null],
    ...[utf8("engines"), new MapReply([utf8("LUA"), counts])],
  ]);
}

function dump({ keySpace }: CommandContext): Reply {
  const libraries = new FunctionLibraries(keySpace);
  const codes = libraries.names().map((name) => libraries.codeOf(name));
  return dumpOf(libraryBytes(codes), formatVersion);
}

/** The codes of the libraries in it. Throws ErrorReply. */
function parseDump(dumped: Uint8Array, meter: UnpackingMeter): readonly Uint8Array[] {
  const content = contentOfDump(dumped);
  if (content === undefined) {
    throw new ErrorReply("ERR DUMP payload version or checksum are wrong");
  }
  try {
    return readLibraries(content, meter);
  } catch (error) {
    throw error instanceof RdbFormatError ? new ErrorReply(`ERR ${error.message}`) : error;
  }
}

function restore({ keySpace, scripts }: CommandContext, args: Args): Reply {
  const [, dumped, policyName] = args;
  if (args.length > 3) {
    throw subcommandSyntaxError("FUNCTION", args);
  }
  const policy = policyName === undefined ? "APPEND" : optionOf(policyName);
  if (!["APPEND", "REPLACE", "FLUSH"].includes(policy)) {
    throw new ErrorReply(
      "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.",
    );
  }
  if (scripts.isFull) {
    throw noSpaceForCode;
  }
  let steps = 0;
  const restored = parseDump(dumped as Uint8Array, keySpace.work).map((code) => {
    const library = loadLibrary(scripts, code);
    steps += library.steps;
    if (Math.max(steps, scripts.loads.steps) > restoreWorkMax) {
      throw new AbortingError(
        "ERR loading the libraries takes too many steps; restore fewer at once",
      );
    }
    return library;
  });
  const libraries = new FunctionLibraries(keySpace);
  if (policy === "FLUSH") {
    libraries.replaceAll(restored);
    return "OK";
  }
  const known = restored.find(({ name }) => libraries.has(name));
  if (policy === "APPEND" && known !== undefined) {
    throw new ErrorReply(`ERR Library ${known.name} already exists`);
  }
  libraries.add(restored);
  return "OK";
}

function kill(): never {
  throw new ErrorReply("NOTBUSY No scripts in execution right now.");
}

const changesLibraries = {
  flags: ["write"],
  categories: ["scripting", "write"],
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
} as const;

export const functionCommands: readonly Command[] = [
  defineContainer("scripting", { name: "function", flags: ["noscript"] }, [
    {
      name: "delete",
      arity: 3,
      ...changesLibraries,
      usage: "<library>",
      doc: "Delete a library with all its functions.",
      execute: remove,
    },
    {
      name: "dump",
      arity: 2,
      doc: "Return all libraries as bytes that RESTORE takes.",
      execute: dump,
    },
    {
      name: "flush",
      arity: -2,
      ...changesLibraries,
      usage: "[ASYNC|SYNC]",
      doc: "Delete all libraries.",
      execute: flush,
    },
    {
      name: "kill",
      arity: 2,
      tips: ["request_policy:all_shards", "response_policy:one_succeeded"],
      doc: "Refused: a function ends by itself, since its steps are bounded.",
      execute: kill,
    },
    {
      name: "list",
      arity: -2,
      tips: ["nondeterministic_output_order"],
      usage: "[LIBRARYNAME <pattern>] [WITHCODE]",
      doc: "Tell the libraries and their functions.",
      execute: list,
    },
    {
      name: "load",
      arity: -3,
      ...changesLibraries,
      usage: "[REPLACE] <code>",
      doc: "Store a library, whose first line is like '#!lua name=mylib'.",
      execute: load,
    },
    {
      name: "restore",
      arity: -3,
      ...changesLibraries,
      usage: "<bytes> [FLUSH|APPEND|REPLACE]",
      doc:
        "Store libraries that DUMP returned: in place of all others, beside them, or also in place of\n" +
        "those of the same names. APPEND unless told.",
      execute: restore,
    },
    {
      name: "stats",
      arity: 2,
      tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
      doc: "Tell how many libraries and functions there are.",
      execute: stats,
    },
  ]),
  ...defineCommands("scripting", [
    scriptCommand("fcall", false, call),
    scriptCommand("fcall_ro", true, call),
  ]),
];
