// The commands of the text protocol, but for the meta commands.

import { fromUtf8 } from "../../../base/index.ts";
import type { Output } from "../../../net/listener/index.ts";
import { casOf } from "../../../state/keyspace/index.ts";
import { MemcachedCommand, MemcachedCommandAction as action } from "../../../wire/index.ts";
import { largeCasOf, safeCasOf } from "../commands/cas.ts";
import { fitsItem } from "../commands/execution.ts";
import { type Answer, type Ending, Item, Refusal } from "../commands/result.ts";
import { outOfMemory, tooLarge } from "../refusals.ts";
import { statistics } from "../session/statistics-report.ts";
import type { Session } from "../session/session.ts";
import { version } from "../session/version.ts";
import { describeForCachedump, describeForMetadump, listKeys, sizeClass } from "./key-lists.ts";
import { countOf, secondsOf, unsigned64Of } from "./numbers.ts";
import {
  answerOnly,
  refuseValue,
  refusableAction,
  type Request,
  silence,
  Action,
  writeRefusalLine,
} from "./request.ts";
import { Retrieval } from "./retrieval.ts";
import { textOf } from "./words.ts";

/** @limit memcached: Length of a key. `CLIENT_ERROR`. */
export const keyBytesMax = 250;

const lineEnd = "\r\n";

/** The key that a value is for. */
interface Target {
  readonly key: Buffer;
  /** Whether the key may have had a blank, so that neither it nor the length is the right one. */
  readonly isDoubtful?: boolean;
}

/** A request whose value is still to come. */
export class PendingValue {
  readonly sizeBytes: number;
  readonly complete: (value: Buffer) => Request | Action;
  readonly badChunk: Request | Action;
  readonly #target: Target | undefined;
  readonly #isQuiet: boolean;

  constructor(
    sizeBytes: number,
    isQuiet: boolean,
    complete: (value: Buffer) => Request | Action,
    target?: Target,
  ) {
    this.sizeBytes = sizeBytes;
    this.complete = complete;
    this.#target = target;
    this.#isQuiet = isQuiet;
    this.badChunk =
      target?.isDoubtful === true ? unknownValue : this.#refuse("CLIENT_ERROR bad data chunk");
  }

  /** Said before the value has come, which is then dropped. */
  refusalIn({ services }: Session): Request | Action | undefined {
    const target = this.#target;
    const fits = fitsItem(target?.key.length ?? 0, this.sizeBytes);
    if (fits && !services.admission.memory.buffered.refuses(this.sizeBytes)) {
      return undefined;
    }
    if (!fits && target?.isDoubtful === true) {
      return unknownValue;
    }
    const { text } = fits ? outOfMemory : tooLarge;
    const tell = (output: Output, refusal: Refusal | undefined): void =>
      output.ascii(this.#isQuiet ? "" : (refusal?.text ?? text) + lineEnd);
    const refused = target?.isDoubtful === true ? silence : this.complete(Buffer.alloc(0));
    const counter = fits ? "store_no_memory" : "store_too_large";
    return { isSilent: this.#isQuiet, ...refuseValue(refused, counter, tell) };
  }

  #refuse(text: string): Request {
    return this.#isQuiet ? silence : line(text);
  }
}

export interface TextCommand {
  /** With the command's name. */
  readonly wordsMin: number;
  readonly wordsMax: number;
  readonly parse: (words: readonly Buffer[]) => Request | Action | PendingValue;
}

export function line(text: string): Request {
  const whole = text + lineEnd;
  return answerOnly((output) => output.ascii(whole));
}

const badFormatText = "CLIENT_ERROR bad command line format";
const badFormat = line(badFormatText);
const unknownCommand = line("ERROR");

/** For a line whose value may have any length. What follows must not be taken for commands. */
export const unknownValue: Action = new Action((session, output) => {
  output.ascii(badFormatText + lineEnd);
  session.end();
});

/** Undefined for a word that is no length of a value. */
export function valueSizeOf(word: Buffer | undefined): number | undefined {
  const sizeBytes = word && countOf(word);
  return sizeBytes !== undefined && sizeBytes <= 0x7fff_fffd ? sizeBytes : undefined;
}

/** `text` unless the client wants no answer. */
function quietly(isQuiet: boolean, request: Request): Request {
  return isQuiet ? silence : request;
}

function endsQuiet(words: readonly Buffer[]): boolean {
  return textOf(words.at(-1) as Buffer) === "noreply";
}

/** One command whose answer is a word for each way it can end. */
function worded(
  command: MemcachedCommand,
  isQuiet: boolean,
  words: Readonly<Record<Ending, string>>,
): Request {
  return {
    commands: [command],
    isSilent: isQuiet,
    answer(output, answers, from) {
      if (!isQuiet) {
        const answer = answers[from] as Answer;
        output.ascii(answer instanceof Refusal ? answer.text : wordOf(answer, words));
        output.ascii(lineEnd);
      }
    },
  };
}

function wordOf(answer: Item | Ending, words: Readonly<Record<Ending, string>>): string {
  return answer instanceof Item ? fromUtf8(answer.value) : words[answer];
}

const notNumeric = "CLIENT_ERROR cannot increment or decrement non-numeric value";
const endings: Readonly<Record<Ending, string>> = {
  done: "STORED",
  notFound: "NOT_FOUND",
  notStored: "NOT_STORED",
  exists: "EXISTS",
  notNumeric,
};
const deleted = { ...endings, done: "DELETED" };
const touched = { ...endings, done: "TOUCHED" };
const flushed = { ...endings, done: "OK" };

function storage(storing: number, comparesCas = false): TextCommand {
  const count = comparesCas ? 6 : 5;
  return {
    wordsMin: 4,
    wordsMax: Number.POSITIVE_INFINITY,
    parse(words) {
      const isQuiet = words.length === count + 1 && endsQuiet(words);
      const sizeBytes = valueSizeOf(words[4]);
      // A key that is empty or has blanks moves other words to the place of the length.
      if (sizeBytes === undefined || words.length > count + 1) {
        return unknownValue;
      }
      // Memcached ignores one word more, if all else is right.
      const isDoubtful = words.length > count && !isQuiet;
      const [, key, flagsWord, expiryWord, , casWord] = words as readonly [
        Buffer,
        Buffer,
        Buffer,
        Buffer,
        Buffer,
        Buffer | undefined,
      ];
      const flags = unsigned64Of(flagsWord);
      const expirySeconds = secondsOf(expiryWord);
      const sentCas = comparesCas ? casWord && unsigned64Of(casWord) : 0n;
      if (
        key.length > keyBytesMax ||
        flags === undefined ||
        expirySeconds === undefined ||
        sentCas === undefined
      ) {
        return isDoubtful
          ? unknownValue
          : new PendingValue(sizeBytes, isQuiet, () => quietly(isQuiet, badFormat));
      }
      const cas = casOf(sentCas);
      const complete = (value: Buffer): Request =>
        worded(
          MemcachedCommand.create({
            action: storing,
            key,
            value,
            flags: Number(BigInt.asUintN(32, flags)),
            expirySeconds,
            cas: safeCasOf(cas),
            largeCas: largeCasOf(cas),
            comparesCas,
          }),
          isQuiet,
          endings,
        );
      return new PendingValue(sizeBytes, isQuiet, complete, { key, isDoubtful });
    },
  };
}

function retrieval(keys: readonly Buffer[], returnsCas: boolean, expirySeconds?: number): Request {
  return keys.some((key) => key.length > keyBytesMax)
    ? badFormat
    : new Retrieval(returnsCas, expirySeconds).requestOf(keys);
}

function get(returnsCas: boolean): TextCommand {
  return {
    wordsMin: 2,
    wordsMax: Number.POSITIVE_INFINITY,
    parse: (words) => retrieval(words.slice(1), returnsCas),
  };
}

const badExpiry = line("CLIENT_ERROR invalid exptime argument");

function getAndTouch(returnsCas: boolean): TextCommand {
  return {
    wordsMin: 2,
    wordsMax: Number.POSITIVE_INFINITY,
    parse([, expiryWord, ...keys]) {
      const expirySeconds = secondsOf(expiryWord as Buffer);
      return expirySeconds === undefined ? badExpiry : retrieval(keys, returnsCas, expirySeconds);
    },
  };
}

const touch: TextCommand = {
  wordsMin: 3,
  wordsMax: 4,
  parse(words) {
    const [, key, expiryWord] = words as readonly [Buffer, Buffer, Buffer];
    const isQuiet = endsQuiet(words);
    const expirySeconds = secondsOf(expiryWord);
    if (key.length > keyBytesMax || expirySeconds === undefined) {
      return quietly(isQuiet, key.length > keyBytesMax ? badFormat : badExpiry);
    }
    const command = MemcachedCommand.create({
      action: action.GET,
      key,
      changesExpiry: true,
      expirySeconds,
    });
    const request = worded(command, isQuiet, touched);
    return {
      ...request,
      answer(output, answers, from, accessTimes) {
        const answer = answers[from] as Answer;
        request.answer(output, [answer instanceof Item ? "done" : answer], 0, accessTimes);
      },
    };
  },
};

function counter(counting: number): TextCommand {
  return {
    wordsMin: 3,
    wordsMax: 4,
    parse(words) {
      const [, key, deltaWord] = words as readonly [Buffer, Buffer, Buffer];
      const isQuiet = endsQuiet(words);
      const delta = unsigned64Of(deltaWord);
      if (key.length > keyBytesMax) {
        return quietly(isQuiet, badFormat);
      }
      if (delta === undefined) {
        return quietly(isQuiet, line("CLIENT_ERROR invalid numeric delta argument"));
      }
      return worded(MemcachedCommand.create({ action: counting, key, delta }), isQuiet, endings);
    },
  };
}

const badDelete = line("CLIENT_ERROR bad command line format.  Usage: delete <key> [noreply]");

const remove: TextCommand = {
  wordsMin: 2,
  wordsMax: 4,
  parse(words) {
    const [, key, ...rest] = words as readonly [Buffer, Buffer, ...Buffer[]];
    const isQuiet = rest.length > 0 && endsQuiet(words);
    const times = isQuiet ? rest.slice(0, -1) : rest;
    if (times.length > 1 || times.some((time) => textOf(time) !== "0")) {
      return quietly(isQuiet, badDelete);
    }
    if (key.length > keyBytesMax) {
      return quietly(isQuiet, badFormat);
    }
    return worded(MemcachedCommand.create({ action: action.DELETE, key }), isQuiet, deleted);
  },
};

const flush: TextCommand = {
  wordsMin: 1,
  wordsMax: 3,
  parse(words) {
    const isQuiet = endsQuiet(words);
    const delay = words.length > (isQuiet ? 2 : 1) ? words[1] : undefined;
    const expirySeconds = delay === undefined ? 0 : secondsOf(delay);
    return expirySeconds === undefined
      ? quietly(isQuiet, badExpiry)
      : worded(MemcachedCommand.create({ action: action.FLUSH, expirySeconds }), isQuiet, flushed);
  },
};

/** Accepted, since it is about memory or logs that work otherwise here. */
function accepted(wordsMin: number, wordsMax: number): TextCommand {
  return { wordsMin, wordsMax, parse: (words) => quietly(endsQuiet(words), line("OK")) };
}

const verbosity: TextCommand = {
  wordsMin: 2,
  wordsMax: 3,
  parse: (words) =>
    quietly(endsQuiet(words), countOf(words[1] as Buffer) === undefined ? badFormat : line("OK")),
};

const slabs: TextCommand = {
  wordsMin: 2,
  wordsMax: 24,
  parse: ([, kind, argument]) =>
    textOf(kind as Buffer) === "automove" &&
    (argument === undefined || countOf(argument) === undefined)
      ? badFormat
      : line("OK"),
};

function cachedump([, kind, limit]: readonly Buffer[]): Request | Action {
  if (kind === undefined || limit === undefined) {
    return line("CLIENT_ERROR bad command line");
  }
  const count = countOf(limit);
  if (countOf(kind) === undefined || count === undefined) {
    return badFormat;
  }
  // Clients ask for each class that there could be.
  return textOf(kind) === sizeClass
    ? listKeys(describeForCachedump, count === 0 ? undefined : count)
    : line("END");
}

const crawler: TextCommand = {
  wordsMin: 2,
  wordsMax: 4,
  parse([, action, kind]) {
    if (textOf(action as Buffer) !== "metadump") {
      return line("OK");
    }
    const wanted = kind === undefined ? undefined : textOf(kind);
    if (wanted === undefined) {
      return unknownCommand;
    }
    if (wanted === "all" || wanted === "hash" || wanted.split(",").includes(sizeClass)) {
      return listKeys(describeForMetadump);
    }
    return line(/^[\d,]+$/.test(wanted) ? "END" : "BADCLASS invalid class id");
  },
};

const stats: TextCommand = {
  wordsMin: 1,
  wordsMax: 24,
  parse: ([, ...args]) =>
    args[0] !== undefined && textOf(args[0]) === "cachedump" ? cachedump(args) : report(args),
};

function report(args: readonly Buffer[]): Action {
  return refusableAction(async (session, output) => {
    const fields = await statistics(session, args.map(textOf));
    if (typeof fields === "string") {
      output.ascii(fields + lineEnd);
      return;
    }
    for (const [name, value] of fields) {
      output.ascii(`STAT ${name} ${value}${lineEnd}`);
    }
    output.ascii("END\r\n");
  }, writeRefusalLine);
}

function answering(request: Request | Action): TextCommand {
  return { wordsMin: 1, wordsMax: Number.POSITIVE_INFINITY, parse: () => request };
}

export const textCommands: ReadonlyMap<string, TextCommand> = new Map([
  ["get", get(false)],
  ["gets", get(true)],
  ["gat", getAndTouch(false)],
  ["gats", getAndTouch(true)],
  ["set", storage(action.SET)],
  ["add", storage(action.ADD)],
  ["replace", storage(action.REPLACE)],
  ["append", storage(action.APPEND)],
  ["prepend", storage(action.PREPEND)],
  ["cas", storage(action.SET, true)],
  ["touch", touch],
  ["incr", counter(action.INCREMENT)],
  ["decr", counter(action.DECREMENT)],
  ["delete", remove],
  ["flush_all", flush],
  ["stats", stats],
  ["version", answering(line(`VERSION ${version}`))],
  ["verbosity", verbosity],
  ["quit", answering(new Action((session) => session.end()))],
  ["cache_memlimit", accepted(2, 3)],
  ["lru", accepted(2, 24)],
  ["lru_crawler", crawler],
  ["slabs", slabs],
  ["shutdown", answering(line("ERROR: shutdown not enabled"))],
  ["watch", answering(unknownCommand)],
]);
