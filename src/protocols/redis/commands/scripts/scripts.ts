// EVAL, EVALSHA, their read-only forms, and SCRIPT.
//
// Scripts are stored with the data, under their SHA-1, so that all members know one that was given
// to any of them.

import { utf8 } from "../../../../base/index.ts";
import { type Database, noMetadata, scriptDatabase } from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { latin1, optionOf } from "../arguments/arguments.ts";
import {
  type Command,
  type CommandContext,
  defineCommand,
  defineCommands,
  defineContainer,
} from "../command.ts";
import { noSpaceForCode } from "../limits.ts";
import type { Script } from "./engine.ts";
import { scriptHeaderOf } from "./shebang.ts";
import {
  hostFor,
  parseScriptArguments,
  type ScriptArguments,
  scriptCommand,
  scriptModeOf,
} from "./runner.ts";

const noScript = "NOSCRIPT No matching script. Please use EVAL.";

/** Whether the script says that it writes nothing. */
function readsOnly(text: Uint8Array): boolean {
  try {
    return scriptHeaderOf(text).flags?.has("no-writes") === true;
  } catch {
    // Refused when it is executed.
    return true;
  }
}

function run(
  { scripts, databaseIndex }: CommandContext,
  sha1: string,
  text: Uint8Array,
  { keys, args }: ScriptArguments,
  isReadOnlyCommand: boolean,
): Reply {
  const { flags, sizeBytes } = scriptHeaderOf(text);
  const host = hostFor(scripts, databaseIndex, scriptModeOf(flags, isReadOnlyCommand, scripts));
  // Without the first line's text, and with the line: errors tell the right number.
  const script: Script = { sha1, text: sizeBytes === 0 ? text : text.subarray(sizeBytes) };
  return scripts.engine.run(script, keys, args, host);
}

/**
 * Some applications write a new script for each call. As in Redis 7.4, so many stay that were never
 * given to SCRIPT LOAD.
 * @limit scripts: Scripts that are remembered without `SCRIPT LOAD`. Older ones are forgotten.
 */
const executedMax = 500;
/** The oldest of a sample of this size is evicted. */
const sampledScripts = 8;
/** The flag in the metadata of a script that was given to SCRIPT LOAD. */
const loadedFlags = 1;

function store(context: CommandContext, sha1: string, text: Uint8Array, isLoaded: boolean): void {
  const stored = context.keySpace.database(scriptDatabase);
  const key = utf8(sha1);
  if (stored.typeAlone(key) === undefined) {
    const { engine, loads } = context.scripts;
    engine.check({ sha1, text: text.subarray(scriptHeaderOf(text).sizeBytes) }, loads);
    if (stored.isReadOnly) {
      context.scripts.unknownScripts.set(sha1, text);
      return;
    }
    if (!isLoaded && stored.keyCount >= executedMax) {
      forgetOne(stored, context.random);
    }
    stored.setString(key, text);
  }
  if (isLoaded && stored.metadataOf(key).flags !== loadedFlags) {
    stored.setMetadata(key, { ...noMetadata, flags: loadedFlags });
  }
}

function forgetOne(stored: Database, random: () => number): void {
  const { keyCount } = stored;
  const sample = Array.from({ length: sampledScripts }, () =>
    stored.keyAt(Math.floor(random() * keyCount)),
  ).filter(
    (key) => key !== undefined && stored.metadataOf(key).flags !== loadedFlags,
  ) as Uint8Array[];
  const [oldest] = sample.sort((a, b) => stored.revisionOf(a) - stored.revisionOf(b));
  if (oldest !== undefined) {
    stored.delete(oldest);
  }
}

function evaluate(isReadOnly: boolean): Command["execute"] {
  return (context, [text = new Uint8Array(), ...args]) => {
    const given = parseScriptArguments(args);
    const sha1 = context.scripts.engine.sha1Of(text);
    if (!context.scripts.isFull) {
      store(context, sha1, text, false);
    }
    return run(context, sha1, text, given, isReadOnly);
  };
}

function evaluateStored(isReadOnly: boolean): Command["execute"] {
  return (context, [digits = new Uint8Array(), ...args]) => {
    const given = parseScriptArguments(args);
    const sha1 = digits.length === 40 ? latin1(digits).toLowerCase() : "";
    const text = context.keySpace.database(scriptDatabase).string(utf8(sha1));
    if (text === undefined) {
      throw new ErrorReply(noScript);
    }
    return run(context, sha1, text, given, isReadOnly);
  };
}

const load: Command["execute"] = (context, [, text = new Uint8Array()]) => {
  if (context.scripts.isFull) {
    throw noSpaceForCode;
  }
  const sha1 = context.scripts.engine.sha1Of(text);
  store(context, sha1, text, true);
  return utf8(sha1);
};

const exists: Command["execute"] = ({ keySpace }, [, ...hashes]) => {
  const stored = keySpace.database(scriptDatabase);
  return hashes.map((hash) => (stored.has(utf8(latin1(hash).toLowerCase())) ? 1 : 0));
};

const flush: Command["execute"] = ({ keySpace }, args) => {
  const [, mode] = args;
  if (mode !== undefined && (args.length > 2 || !["ASYNC", "SYNC"].includes(optionOf(mode)))) {
    throw new ErrorReply("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  }
  keySpace.clear([scriptDatabase]);
  return "OK";
};

const kill: Command["execute"] = () => {
  throw new ErrorReply("NOTBUSY No scripts in execution right now.");
};

/** Sent by a member for a script that it has run as a read. */
export const storeScriptCommand: Command = defineCommand("scripting", {
  name: "storescript",
  arity: 2,
  flags: ["write", "noscript"],
  traits: ["internal", "notPaused"],
  keys: [],
  execute(context, [text = new Uint8Array()]) {
    store(context, context.scripts.engine.sha1Of(text), text, false);
    return "OK";
  },
});

/** Clients load a script before they run it, whichever keys it is for. */
const needsNoKeys = () => [];

export const scriptContainer: Command = defineContainer(
  "scripting",
  { name: "script", flags: ["noscript"], traits: ["readsScriptCache"] },
  [
    {
      name: "exists",
      arity: -3,
      tips: ["request_policy:all_shards", "response_policy:agg_logical_and"],
      usage: "<sha1> [<sha1> ...]",
      doc: "Tell which of the scripts are known.",
      rangesOf: needsNoKeys,
      execute: exists,
    },
    {
      name: "flush",
      arity: -2,
      flags: ["write"],
      tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
      usage: "[ASYNC|SYNC]",
      doc: "Forget all scripts.",
      execute: flush,
    },
    {
      name: "kill",
      arity: 2,
      tips: ["request_policy:all_shards", "response_policy:one_succeeded"],
      doc: "Refused: a script ends by itself, since its steps are bounded.",
      execute: kill,
    },
    {
      name: "load",
      arity: 3,
      flags: ["write"],
      tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
      usage: "<script>",
      doc: "Store a script without running it.",
      rangesOf: needsNoKeys,
      execute: load,
    },
  ],
);

export const scriptCommands: readonly Command[] = [
  ...defineCommands("scripting", [
    {
      ...scriptCommand("eval", false, evaluate),
      traits: ["debuggable"],
      writes: ([text = new Uint8Array()]) => !readsOnly(text),
    },
    { ...scriptCommand("evalsha", false, evaluateStored), traits: ["debuggable"] },
    { ...scriptCommand("eval_ro", true, evaluate), traits: ["debuggable"] },
    {
      ...scriptCommand("evalsha_ro", true, evaluateStored),
      traits: ["debuggable", "readsScriptCache"],
    },
  ]),
  scriptContainer,
  storeScriptCommand,
];
