// import --redis: brings keys of Redis to the cluster, as a Redis client that sends RESTORE.
//
// The source (redis-import-sources.ts) is read twice: what would be lost is refused before the
// first key is written, as far as that can be known.

import { type Arguments, type Context, isSet } from "../../command-line/context.ts";
import { CommandError, exitCodes, failIfInterrupted } from "../../command-line/failure.ts";
import { visible } from "../../output/visible.ts";
import { KeyPrefixes } from "../key-prefixes.ts";
import type { RedisConnection } from "./redis-connection.ts";
import { EvictionCheck, evictionHint } from "./redis-eviction.ts";
import { RedisRefusal } from "./redis-replies.ts";
import {
  needsParts,
  readDump,
  unreadable,
  unreadBytesMax,
  writeInParts,
} from "./redis-large-values.ts";
import { databasesMax, librariesOf, type RedisKey, type RedisLibraryCode } from "./redis-source.ts";
import { librariesByName, Surplus } from "./redis-surplus.ts";
import { RedisDatabase } from "./redis-database.ts";

/** `key` is the name at the destination; `dumped` is the payload of RESTORE. */
interface Entry extends Pick<RedisKey, "databaseIndex" | "key" | "deadlineMs"> {
  readonly dumped: Uint8Array;
}

type Batch = [Entry, ...Entry[]];

/** The limits of one pipeline. */
const batchKeysMax = 1_000;
const batchBytesMax = 1024 * 1024;

const stringBytesMax = 512 * 1024 * 1024;
/** Members close the connection for a request of 64 MiB. */
export const requestBytesMax: number = 60 * 1024 * 1024;
const stringTooLong = "a string may have 512 MiB at most, or 64 MiB during an upgrade";

/** Flags that accept a loss of data. */
export type LossFlag = "allow-stale" | "allow-shard" | "allow-eviction" | "skip-unsupported";

const tooLarge = "ERR request is too large";

/** Whether a command was refused for its size or its cost. */
function isTooMuch({ text }: RedisRefusal): boolean {
  return text.startsWith(tooLarge) || /^ERR too (?:many elements|much work)/.test(text);
}

/** What is done with a source (redis-import-sources.ts), in this order. */
export interface ImportRun {
  readonly prefixes: KeyPrefixes;
  /** Throws CommandError. */
  refuseUnless(flag: LossFlag, text: string, hint: string): void;
  check(keys: AsyncIterable<RedisKey>): Promise<void>;
  /** `keys` reads the source again. */
  complete(
    libraries: readonly RedisLibraryCode[],
    keys: AsyncIterable<RedisKey>,
    hasBlessedKeys: boolean,
  ): Promise<void>;
  /** Prints the summary. Throws CommandError if something is amiss. */
  finish(): void;
}

export class RedisImport implements ImportRun {
  readonly #argv: Arguments;
  readonly #context: Context;
  readonly prefixes: KeyPrefixes;
  readonly #skipsExisting: boolean;
  /** Undefined when nothing is to be written. */
  readonly #target: RedisConnection | undefined;
  readonly #interruption: AbortSignal;
  /** Only for --prune. */
  readonly #surplus: Surplus | undefined;
  #databaseIndex = 0;
  #pruned = 0;
  #prunedLibraries = 0;
  #imported = 0;
  #importedLibraries = 0;
  #failedLibraries = 0;
  #skipped = 0;
  #expired = 0;
  #failed = 0;
  /** Found by `check`: the number of all keys, and the number and size of the selected ones. */
  #total = 0;
  #checked = 0;
  #totalBytes = 0;

  constructor(
    context: Context,
    argv: Arguments,
    target: RedisConnection | undefined,
    databaseIndex: number | undefined,
  ) {
    this.#argv = argv;
    this.#context = context;
    this.prefixes = new KeyPrefixes(argv);
    this.#skipsExisting = isSet(argv, "skip-existing");
    this.#target = target;
    this.#surplus = isSet(argv, "prune") ? new Surplus(this.prefixes, databaseIndex) : undefined;
    this.#interruption = context.io.interruption();
  }

  refuseUnless(flag: LossFlag, text: string, hint: string): void {
    if (!isSet(this.#argv, flag)) {
      const written = this.#imported > 0 ? `; ${this.#imported} keys were written before` : "";
      throw new CommandError(exitCodes.error, `${text}${written}`, hint);
    }
  }

  /** Libraries of functions, unless a prefix chooses keys. */
  async #takeLibraries(codes: readonly RedisLibraryCode[]): Promise<void> {
    for (const code of this.prefixes.takesAll ? codes : []) {
      const refusal = await this.#loadLibrary(code);
      if (refusal === undefined) {
        this.#importedLibraries++;
      } else if (this.#skipsExisting && /^ERR Library .* already exists$/.test(refusal)) {
        this.#skipped++;
      } else {
        this.#failedLibraries++;
        const [head = ""] = Buffer.from(code ?? "")
          .toString()
          .split("\n", 1);
        this.#context.io.errorLine(
          `library of functions ${visible(Buffer.from(head))}: ${refusal}`,
        );
      }
    }
  }

  /** Why it cannot be imported. */
  async #loadLibrary(code: RedisLibraryCode): Promise<string | undefined> {
    if (code === undefined) {
      return "it is too large";
    }
    const replace = this.#skipsExisting ? [] : ["REPLACE"];
    const reply = await this.#target?.run(["FUNCTION", "LOAD", ...replace, code]);
    return reply instanceof RedisRefusal ? reply.text : undefined;
  }

  /** The first pass. It reports the values that cannot be imported. */
  async check(keys: AsyncIterable<RedisKey>): Promise<void> {
    using progress = this.#context.progress("checking");
    // Otherwise the second pass reports and counts them.
    const looksInside = this.#target === undefined || !isSet(this.#argv, "skip-unsupported");
    for await (const found of keys) {
      failIfInterrupted(this.#interruption);
      progress.count(++this.#total, "keys");
      const entry = this.#entryOf(found, looksInside);
      const fault = looksInside && entry !== undefined ? await faultOf(entry) : undefined;
      if (entry !== undefined && fault !== undefined) {
        this.#fail(entry, fault);
      } else if (entry !== undefined) {
        this.#checked++;
        this.#totalBytes += entry.key.length + entry.dumped.length;
      }
    }
  }

  /** The second pass, unless this is a dry run. */
  async complete(
    libraries: readonly RedisLibraryCode[],
    keys: AsyncIterable<RedisKey>,
    hasBlessedKeys: boolean,
  ): Promise<void> {
    const target = this.#target;
    if (target === undefined) {
      await this.#takeLibraries(libraries);
      return;
    }
    this.#refuseFailures("; nothing was written");
    const eviction = new EvictionCheck(target);
    await this.#refuseEviction(eviction, this.#totalBytes);
    if (hasBlessedKeys && eviction.evicts) {
      const text =
        "the source has keys that BLESS protects, and the cluster evicts them like others";
      this.refuseUnless("allow-eviction", text, evictionHint);
    }
    await this.#takeLibraries(libraries);
    this.#refuseFailures("; no key was written");
    this.#expired = 0;
    for await (const batch of this.#batchesOf(keys)) {
      failIfInterrupted(this.#interruption);
      await this.#write(target, batch);
      await this.#refuseEviction(eviction, 0);
    }
    if (this.#surplus !== undefined) {
      await this.#prune(target, this.#surplus, libraries);
    }
  }

  /** Last, so that an import which fails has deleted nothing. */
  async #prune(
    target: RedisConnection,
    surplus: Surplus,
    libraries: readonly RedisLibraryCode[],
  ): Promise<void> {
    this.#refuseFailures("; nothing was pruned");
    for await (const { database, keys } of surplus.keys(this.#context, target)) {
      this.#pruned += await database.delete(keys);
    }
    // The source may have hidden its libraries then.
    if (surplus.hasLibraries && !isSet(this.#argv, "skip-unsupported")) {
      const kept = librariesByName(libraries);
      const others = [...librariesByName(await librariesOf(target)).keys()].filter(
        (name) => !kept.has(name),
      );
      const database = await RedisDatabase.select(target, 0);
      await database.runAll(others.map((name) => ["FUNCTION", "DELETE", name]));
      this.#prunedLibraries = others.length;
    }
  }

  async #refuseEviction(eviction: EvictionCheck, comingBytes: number): Promise<void> {
    const risk = await eviction.risk(comingBytes);
    if (risk !== undefined) {
      this.refuseUnless("allow-eviction", risk, evictionHint);
    }
  }

  /** A batch holds keys of one database. */
  async *#batchesOf(keys: AsyncIterable<RedisKey>): AsyncGenerator<Batch, void> {
    using progress = this.#context.progress("importing");
    let batch: Batch | undefined;
    let batchBytes = 0;
    let seen = 0;
    for await (const found of keys) {
      failIfInterrupted(this.#interruption);
      progress.count(++seen, "keys", this.#total);
      const entry = this.#entryOf(found, true, this.#surplus);
      if (entry === undefined) {
        continue;
      }
      const bytes = entry.key.length + entry.dumped.length;
      const fits = batchBytes + bytes <= batchBytesMax && (batch?.length ?? 0) < batchKeysMax;
      if (fits && batch?.[0].databaseIndex === entry.databaseIndex) {
        batch.push(entry);
        batchBytes += bytes;
      } else {
        yield* batch === undefined ? [] : [batch];
        batch = [entry];
        batchBytes = bytes;
      }
    }
    yield* batch === undefined ? [] : [batch];
  }

  finish(): void {
    const isTrial = this.#target === undefined;
    const imported = countText(isTrial ? this.#checked : this.#imported, this.#importedLibraries);
    const skipped = this.#skipped > 0 ? `, ${this.#skipped} skipped: they exist already` : "";
    const expired = this.#expired > 0 ? `, ${this.#expired} left out: they have expired` : "";
    const failures = this.#failed + this.#failedLibraries;
    const failed = failures > 0 ? `, ${failures} left out: they cannot be imported` : "";
    const pruned =
      this.#surplus === undefined
        ? ""
        : `, ${countText(this.#pruned, this.#prunedLibraries)} pruned`;
    const verb = isTrial ? "would be imported" : "imported";
    this.#context.io.line(`${imported} ${verb}${skipped}${expired}${failed}${pruned}`);
    this.#refuseFailures("");
  }

  #refuseFailures(consequence: string): void {
    if (this.#failed + this.#failedLibraries > 0 && !isSet(this.#argv, "skip-unsupported")) {
      const failed = countText(this.#failed, this.#failedLibraries);
      throw new CommandError(
        exitCodes.error,
        `${failed} cannot be imported; they are named above${consequence}`,
        "--skip-unsupported imports the rest",
      );
    }
  }

  /** Undefined for a key that is skipped. */
  #entryOf(
    { databaseIndex, deadlineMs, ...found }: RedisKey,
    namesFailure: boolean,
    surplus?: Surplus,
  ): Entry | undefined {
    const key = this.prefixes.rename(found.key);
    if (key === undefined) {
      return undefined;
    }
    if (deadlineMs !== 0 && deadlineMs <= Date.now()) {
      this.#expired++;
      return undefined;
    }
    surplus?.note(databaseIndex, key);
    const dumped = found.dumped();
    if (dumped === undefined) {
      if (namesFailure) {
        this.#fail({ databaseIndex, key }, "its value is too large");
      }
      return undefined;
    }
    return { databaseIndex, deadlineMs, key, dumped };
  }

  async #write(target: RedisConnection, batch: Batch): Promise<void> {
    const [first] = batch;
    if (first.databaseIndex !== this.#databaseIndex) {
      const reply = await target.run(["SELECT", String(first.databaseIndex)]);
      if (reply instanceof RedisRefusal) {
        batch.forEach((entry) => this.#fail(entry, reply.text));
        return;
      }
      this.#databaseIndex = first.databaseIndex;
    }
    const whole: Entry[] = [];
    for (const entry of batch) {
      if (entry.dumped.length > unreadBytesMax && (await needsParts(entry.dumped))) {
        await this.#writeInParts(target, entry);
      } else {
        whole.push(entry);
      }
    }
    await this.#writeTogether(target, whole);
  }

  async #writeTogether(target: RedisConnection, batch: readonly Entry[]): Promise<void> {
    const replies = await target.runAll(batch.map((entry) => this.#restore(entry)));
    for (const [at, reply] of replies.entries()) {
      const entry = batch[at] as Entry;
      if (!(reply instanceof RedisRefusal)) {
        this.#imported++;
      } else if (!isTooMuch(reply)) {
        await this.#refused(entry, reply.text);
      } else if (batch.length > 1) {
        // A member may refuse small commands that it got together with many others.
        await this.#writeTogether(target, [entry]);
      } else {
        await this.#writeInParts(target, entry);
      }
    }
  }

  #restore({ key, deadlineMs, dumped }: Entry): (string | Uint8Array)[] {
    const replace = this.#skipsExisting ? [] : ["REPLACE"];
    return ["RESTORE", key, String(deadlineMs), dumped, "ABSTTL", ...replace];
  }

  /** A value that is too large for one command. */
  async #writeInParts(target: RedisConnection, entry: Entry): Promise<void> {
    const refusal = await writeInParts(target, entry, this.#skipsExisting, this.#interruption);
    if (refusal === undefined) {
      this.#imported++;
    } else {
      await this.#refused(entry, refusal);
    }
  }

  /** An error about one key is reported, and the import continues. Any other ends it. */
  async #refused(entry: Entry, text: string): Promise<void> {
    if (text.startsWith("BUSYKEY")) {
      this.#skipped++;
    } else if (text === "ERR Bad data format") {
      this.#fail(entry, await unreadable(entry.dumped));
    } else if (text.startsWith(tooLarge)) {
      this.#fail(entry, "its value is too large: see --max-request-bytes of the members");
    } else if (text.startsWith("ERR string exceeds")) {
      this.#fail(entry, stringTooLong);
    } else {
      throw new CommandError(exitCodes.error, `${nameOf(entry)}: ${text}`);
    }
  }

  #fail(entry: Pick<Entry, "databaseIndex" | "key">, text: string): void {
    this.#failed++;
    this.#context.io.errorLine(`${nameOf(entry)}: ${text}`);
  }
}

/** Why no cluster would accept the entry. */
export async function faultOf({
  databaseIndex,
  dumped,
}: Pick<Entry, "databaseIndex" | "dumped">): Promise<string | undefined> {
  if (databaseIndex >= databasesMax) {
    return `there are ${databasesMax} databases`;
  }
  const value = await readDump(dumped);
  if (value === undefined) {
    return unreadable(dumped);
  }
  if (value.type === "json" && value.text.length > requestBytesMax) {
    return "a JSON document may have 60 MiB at most";
  }
  return value.type === "string" && value.text.length > stringBytesMax ? stringTooLong : undefined;
}

/** As in a summary. */
export function countText(keys: number, libraries: number): string {
  const word = libraries === 1 ? "library" : "libraries";
  return `${keys} keys${libraries === 0 ? "" : ` and ${libraries} ${word} of functions`}`;
}

export function nameOf({ databaseIndex, key }: Pick<Entry, "databaseIndex" | "key">): string {
  return `key ${visible(key)} of database ${databaseIndex}`;
}
