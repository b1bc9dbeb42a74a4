// The meta commands: mg, ms, md, ma, me and mn. Their flags say what they do and what they answer.

import type { Output } from "../../../net/listener/index.ts";
import { MemcachedCommand, MemcachedCommandAction as action } from "../../../wire/index.ts";
import { largeCasOf, safeCasOf } from "../commands/cas.ts";
import { itemOverheadBytes } from "../commands/execution.ts";
import type { ClientCommand } from "../commands/outdated.ts";
import { type Answer, type Ending, Item, Refusal } from "../commands/result.ts";
import type { Access } from "../session/access-times.ts";
import { decodedKey, FlagError, MetaFlags } from "./meta-flags.ts";
import type { Request } from "./request.ts";
import {
  keyBytesMax,
  line,
  PendingValue,
  type TextCommand,
  unknownValue,
  valueSizeOf,
} from "./text-commands.ts";
import { textOf } from "./words.ts";

const lineEnd = "\r\n";
const badFormat = line("CLIENT_ERROR bad command line format");
const wordsMax = Number.POSITIVE_INFINITY;

/** `notFound` is told differently by reads. */
const endings: Readonly<Record<Ending, string>> = {
  done: "HD",
  notFound: "NF",
  notStored: "NS",
  exists: "EX",
  notNumeric: "CLIENT_ERROR cannot increment or decrement non-numeric value",
};

const noAccess: Access = { agoSeconds: 0, wasRead: false };

/** What the answer repeats of the request, and what it tells of the item. */
class Reply {
  readonly #flags: MetaFlags;
  /** As the client wrote it. */
  readonly #key: Buffer;
  readonly #sentBytes: number | undefined;

  /** `sentBytes` are those of the value of an ms, which tells a size and a cas in any case. */
  constructor(flags: MetaFlags, key: Buffer, sentBytes?: number) {
    this.#flags = flags;
    this.#key = key;
    this.#sentBytes = sentBytes;
  }

  /** Without an item, commands other than ms tell only key and opaque. */
  write(output: Output, head: string, item: Item | undefined, access = noAccess): void {
    output.ascii(head);
    for (const word of this.#flags.words) {
      const letter = String.fromCharCode(word[0] as number);
      if (letter === "O") {
        output.ascii(" ");
        output.bytes(word);
      } else if (letter === "k") {
        output.ascii(" k");
        output.bytes(this.#key);
        output.ascii(this.#flags.has("b") ? " b" : "");
      } else if (item !== undefined) {
        output.ascii(told(letter, item, access));
      } else if (this.#sentBytes !== undefined && (letter === "c" || letter === "s")) {
        output.ascii(letter === "c" ? " c0" : ` s${this.#sentBytes}`);
      }
    }
    if (item !== undefined) {
      const { isClaimed, isStale, isWon } = item;
      output.ascii((isClaimed ? " Z" : "") + (isStale ? " X" : "") + (isWon ? " W" : ""));
    }
    output.ascii(lineEnd);
  }
}

function told(letter: string, item: Item, { agoSeconds, wasRead }: Access): string {
  switch (letter) {
    case "h":
      return wasRead ? " h1" : " h0";
    case "l":
      return ` l${agoSeconds}`;
    case "c":
      return ` c${item.cas}`;
    case "f":
      return ` f${item.flags}`;
    case "s":
      return ` s${item.value.length}`;
    case "t":
      return ` t${item.secondsLeft}`;
    default:
      return "";
  }
}

interface Parts {
  readonly flags: MetaFlags;
  readonly key: Buffer;
  readonly reply: Reply;
}

/** `parse` may throw FlagError. */
function onKey(parse: (parts: Parts) => Request, flagError?: string): TextCommand["parse"] {
  return ([, word, ...rest]) => {
    if (word === undefined || word.length > keyBytesMax) {
      return badFormat;
    }
    try {
      const flags = new MetaFlags(rest);
      return parse({ flags, key: flags.keyOf(word), reply: new Reply(flags, word) });
    } catch (error) {
      return refuse(error, flagError);
    }
  };
}

function refuse(error: unknown, flagError?: string): Request {
  if (!(error instanceof FlagError)) {
    throw error;
  }
  const text = error.isCommon ? (flagError ?? error.message) : error.message;
  return line(`CLIENT_ERROR ${text}`);
}

const get = onKey(({ flags, key, reply }) => {
  const knownCas = flags.has("C") ? flags.cas() : undefined;
  const chosenCas = flags.chosenCas();
  const command = MemcachedCommand.create({
    action: action.GET,
    key,
    returnsCas: flags.has("c") || knownCas !== undefined,
    // Only an item that is made gets it.
    chosenCas: flags.has("N") ? chosenCas : 0n,
    changesExpiry: flags.has("T"),
    expirySeconds: flags.seconds("T"),
    creates: flags.has("N"),
    createdExpirySeconds: flags.seconds("N"),
    renews: true,
    renewedBelowSeconds: flags.seconds("R"),
  });
  const isQuiet = flags.has("q");
  const wantsValue = flags.has("v");
  const wantsAccess = flags.has("h") || flags.has("l");
  return {
    commands: [command],
    isUnnoticed: flags.has("u"),
    answer(output, answers, from, accessTimes) {
      const answer = answers[from] as Answer;
      const access = wantsAccess ? accessTimes.of(key) : noAccess;
      if (answer instanceof Refusal) {
        output.ascii(answer.text + lineEnd);
      } else if (!(answer instanceof Item)) {
        if (!isQuiet) {
          reply.write(output, "EN", undefined);
        }
      } else if (wantsValue && answer.cas !== knownCas) {
        reply.write(output, `VA ${answer.value.length}`, answer, access);
        output.bytesLine(answer.value);
      } else {
        reply.write(output, "HD", answer, access);
      }
    },
  };
});

/** A change whose answer is a word and what the flags ask for. */
function change(
  command: ClientCommand,
  { flags, reply }: Parts,
  showsItem: (item: Item) => boolean = () => false,
): Request {
  const isQuiet = flags.has("q");
  return {
    commands: [command],
    answer(output, answers, from) {
      const answer = answers[from] as Answer;
      if (answer instanceof Refusal) {
        output.ascii(answer.text + lineEnd);
      } else if (answer === "notNumeric") {
        output.ascii(endings.notNumeric + lineEnd);
      } else if (!(answer instanceof Item)) {
        if (answer !== "done" || !isQuiet) {
          reply.write(output, endings[answer], undefined);
        }
      } else if (!isQuiet) {
        const hasValue = showsItem(answer);
        reply.write(output, hasValue ? `VA ${answer.value.length}` : "HD", answer);
        if (hasValue) {
          output.bytesLine(answer.value);
        }
      }
    },
  };
}

const storageModes: Readonly<Record<string, number>> = {
  "": action.SET,
  S: action.SET,
  E: action.ADD,
  A: action.APPEND,
  P: action.PREPEND,
  R: action.REPLACE,
};

function clientFlagsOf(flags: MetaFlags): number {
  return Number(BigInt.asUintN(32, flags.unsigned64("F", 0n, "bad token in command line format")));
}

function storage(parts: Parts): (value: Buffer) => Request {
  const { flags, key } = parts;
  const mode = storageModes[flags.mode()];
  if (mode === undefined) {
    throw new FlagError("invalid mode for ms M token", false);
  }
  const cas = flags.cas();
  const isSet = mode === action.SET || mode === action.REPLACE;
  const comparesCas = flags.has("C") && (isSet || cas !== 0);
  const isExtension = mode === action.APPEND || mode === action.PREPEND;
  const template = MemcachedCommand.create({
    // A cas cannot fit a key that is missing.
    action: comparesCas && isSet ? action.SET : mode,
    key,
    flags: clientFlagsOf(flags),
    expirySeconds: flags.seconds("T"),
    cas: safeCasOf(cas),
    largeCas: largeCasOf(cas),
    comparesCas,
    chosenCas: flags.chosenCas(),
    takesStale: flags.has("I") && cas !== 0,
    creates: isExtension && flags.has("N"),
    createdExpirySeconds: flags.seconds("N"),
    // The item tells its size too.
    returnsCas: flags.has("c") || (isExtension && flags.has("s")),
  });
  return (value) => change({ ...template, value, outdates: true }, parts);
}

const set: TextCommand["parse"] = (words) => {
  const [, word, sizeWord, ...rest] = words;
  if (word === undefined || sizeWord === undefined) {
    return badFormat;
  }
  const sizeBytes = valueSizeOf(sizeWord);
  if (sizeBytes === undefined) {
    return unknownValue;
  }
  if (word.length > keyBytesMax) {
    return new PendingValue(sizeBytes, false, () => badFormat);
  }
  try {
    const flags = new MetaFlags(rest);
    const key = flags.keyOf(word);
    const complete = storage({ flags, key, reply: new Reply(flags, word, sizeBytes) });
    return new PendingValue(sizeBytes, false, complete, { key });
  } catch (error) {
    // The value follows all the same.
    return new PendingValue(sizeBytes, false, () => refuse(error));
  }
};

const badFlag = "invalid or duplicate flag";

const remove = onKey((parts) => {
  const { flags, key } = parts;
  const [isStale, empties] = [flags.has("I"), flags.has("x")];
  const cas = flags.cas();
  const chosenCas = flags.chosenCas();
  return change(
    MemcachedCommand.create({
      action: isStale ? action.INVALIDATE : action.DELETE,
      key,
      cas: safeCasOf(cas),
      largeCas: largeCasOf(cas),
      comparesCas: flags.has("C"),
      chosenCas: isStale || empties ? chosenCas : 0n,
      empties,
      flags: empties ? clientFlagsOf(flags) : 0,
      changesExpiry: flags.has("T"),
      expirySeconds: flags.seconds("T"),
    }),
    parts,
  );
}, badFlag);

const countingModes: Readonly<Record<string, number>> = {
  "": action.INCREMENT,
  I: action.INCREMENT,
  "+": action.INCREMENT,
  D: action.DECREMENT,
  "-": action.DECREMENT,
};

const count = onKey((parts) => {
  const { flags, key } = parts;
  const mode = countingModes[flags.mode().toUpperCase()];
  if (mode === undefined) {
    throw new FlagError("invalid mode for ma M token", false);
  }
  const cas = flags.cas();
  const initial = flags.unsigned64("J", 0n, "invalid numeric initial value");
  const wantsValue = flags.has("v");
  return change(
    MemcachedCommand.create({
      action: mode,
      key,
      value: Buffer.from(initial.toString()),
      delta: flags.unsigned64("D", 1n, "invalid numeric delta value"),
      cas: safeCasOf(cas),
      largeCas: largeCasOf(cas),
      comparesCas: cas !== 0,
      chosenCas: flags.chosenCas(),
      returnsCas: flags.has("c"),
      changesExpiry: flags.has("T"),
      expirySeconds: flags.seconds("T"),
      creates: flags.has("N"),
      createdExpirySeconds: flags.seconds("N"),
    }),
    parts,
    () => wantsValue,
  );
}, badFlag);

/** `cls` names a part of Memcached's memory. */
const inspect: TextCommand["parse"] = ([, word, ...rest]) => {
  if (word === undefined || word.length > keyBytesMax) {
    return badFormat;
  }
  const isEncoded = rest.length > 0 && textOf(rest[0] as Buffer) === "b";
  const key = isEncoded ? decodedKey(word) : word;
  if (key === undefined) {
    return badFormat;
  }
  return {
    commands: [MemcachedCommand.create({ action: action.GET, key, returnsCas: true })],
    isUnnoticed: true,
    counter: "cmd_meta",
    answer(output, answers, from, accessTimes) {
      const answer = answers[from] as Answer;
      if (!(answer instanceof Item)) {
        output.ascii((answer instanceof Refusal ? answer.text : "EN") + lineEnd);
        return;
      }
      const { agoSeconds, wasRead } = accessTimes.of(key);
      const { cas, secondsLeft, value } = answer;
      const size = key.length + value.length + itemOverheadBytes;
      output.ascii("ME ");
      output.bytes(word);
      output.ascii(
        ` exp=${secondsLeft} la=${agoSeconds} cas=${cas} fetch=${wasRead ? "yes" : "no"} ` +
          `cls=1 size=${size}${lineEnd}`,
      );
    },
  };
};

const noOperation = line("MN");

export const metaCommands: ReadonlyMap<string, TextCommand> = new Map([
  ["mg", { wordsMin: 2, wordsMax, parse: get }],
  ["ms", { wordsMin: 2, wordsMax, parse: set }],
  ["md", { wordsMin: 2, wordsMax, parse: remove }],
  ["ma", { wordsMin: 2, wordsMax, parse: count }],
  ["me", { wordsMin: 2, wordsMax, parse: inspect }],
  ["mn", { wordsMin: 1, wordsMax, parse: () => noOperation }],
]);
