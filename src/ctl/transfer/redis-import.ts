// import --redis: brings keys of Redis to the cluster, as a Redis client that sends RESTORE.

import { stat } from "node:fs/promises";
import type { SavedExtras } from "../../redis/rdb/saved-file.ts";
import { type Arguments, type Context, isSet } from "../command-line/context.ts";
import { CommandError, exitCodes, failIfInterrupted } from "../command-line/failure.ts";
import { visible } from "../output/visible.ts";
import { checkFileKind } from "./file-check.ts";
import { KeyPrefixes } from "./key-prefixes.ts";
import { connectToCluster, RedisConnection, timeoutsOf } from "./redis-connection.ts";
import { RedisRefusal } from "./redis-replies.ts";
import {
  needsParts,
  readDump,
  unreadable,
  unreadBytesMax,
  writeInParts,
} from "./redis-large-values.ts";
import {
  keysOfFile,
  parseRedisUrl,
  type RedisKey,
  type RedisLibraryCode,
  RedisServerKeys,
  type RedisUrl,
} from "./redis-source.ts";

/** `key` is the name that it gets; `dumped` is what RESTORE takes. */
interface Entry extends Pick<RedisKey, "databaseIndex" | "key" | "deadlineMs"> {
  readonly dumped: Uint8Array;
}

/** Sent at a time. */
const batchKeysMax = 1_000;
const batchBytesMax = 1024 * 1024;

const tooLarge = "ERR request is too large";

/** Whether a command was refused for its size, or for the work that it is. */
function isTooMuch({ text }: RedisRefusal): boolean {
  return text.startsWith(tooLarge) || /^ERR too (?:many elements|much work)/.test(text);
}

export async function importRedis(
  context: Context,
  argv: Arguments,
  source: string | undefined,
): Promise<void> {
  const useless = ["leases", "max-txn-ops"].find((name) => argv[name] !== undefined);
  if (source === undefined || useless !== undefined) {
    throw new CommandError(
      exitCodes.badArguments,
      source === undefined
        ? "import --redis needs a file that Redis saved, or the address of a Redis server"
        : `--${useless} cannot be used with --redis`,
    );
  }
  const url = parseRedisUrl(source);
  using target = isSet(argv, "dry-run") ? undefined : await connectToCluster(context.connection);
  const run = new RedisImport(context, argv, target);
  if (url !== undefined) {
    await importServer(context, run, url);
    return;
  }
  // A file is read twice: damage shows before the first key is written.
  if (!(await stat(source)).isFile()) {
    throw new CommandError(
      exitCodes.invalidInput,
      `${source} is not a file that can be read twice`,
      "save it to a file first",
    );
  }
  await checkFileKind(source, "rdb");
  const extras: SavedExtras = { libraries: [] };
  const total = await run.count(keysOfFile(source, extras));
  if (extras.isAppendOnlyBase === true) {
    context.io.errorLine(
      `Warning: ${source} is the base of an append-only file, and lacks all later writes; ` +
        "load its folder in Redis, and SAVE there",
    );
  }
  if (extras.hasBlessedKeys === true) {
    context.io.errorLine(
      `Warning: ${source} has keys that BLESS protects; here they can be evicted like others`,
    );
  }
  await run.takeLibraries(extras.libraries);
  await run.take(keysOfFile(source), total);
  run.finish();
}

async function importServer(context: Context, run: RedisImport, url: RedisUrl): Promise<void> {
  using server = await RedisConnection.open(url, timeoutsOf(context.connection));
  const keys = new RedisServerKeys(server, url.name, context.io.interruption());
  if (await keys.isShard()) {
    context.io.errorLine(
      `Warning: ${url.name} is one node of a Redis Cluster; import from each of its shards`,
    );
    // Else a replica refers to its master.
    await server.run(["READONLY"]);
  }
  if (await keys.hasLostMaster()) {
    context.io.errorLine(
      `Warning: ${url.name} has no link to its master; keys may be missing or outdated`,
    );
  }
  const { from, takesAll } = run.prefixes;
  if (takesAll) {
    const libraries = await keys.libraries((text) =>
      context.io.errorLine(`Warning: libraries of functions are left out: ${text}`),
    );
    await run.takeLibraries(libraries);
  }
  for (const [index, total] of await keys.databases()) {
    if (url.databaseIndex === undefined || url.databaseIndex === index) {
      await run.take(keys.keys(index, from), takesAll ? total : undefined);
    }
  }
  run.finish();
}

class RedisImport {
  readonly #context: Context;
  readonly prefixes: KeyPrefixes;
  readonly #skipsExisting: boolean;
  /** Undefined when nothing is to be written. */
  readonly #target: RedisConnection | undefined;
  readonly #interruption: AbortSignal;
  #databaseIndex = 0;
  #imported = 0;
  #importedLibraries = 0;
  #failedLibraries = 0;
  #skipped = 0;
  #expired = 0;
  #failed = 0;

  constructor(context: Context, argv: Arguments, target: RedisConnection | undefined) {
    this.#context = context;
    this.prefixes = new KeyPrefixes(argv);
    this.#skipsExisting = isSet(argv, "skip-existing");
    this.#target = target;
    this.#interruption = context.io.interruption();
  }

  /** Libraries of functions, unless a prefix chooses keys. */
  async takeLibraries(codes: readonly RedisLibraryCode[]): Promise<void> {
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

  async count(keys: AsyncIterable<RedisKey>): Promise<number> {
    using progress = this.#context.progress("checking");
    let seen = 0;
    for await (const _ of keys) {
      failIfInterrupted(this.#interruption);
      progress.count(++seen, "keys");
    }
    return seen;
  }

  async take(keys: AsyncIterable<RedisKey>, total: number | undefined): Promise<void> {
    using progress = this.#context.progress("importing");
    let batch: Entry[] = [];
    let batchBytes = 0;
    let seen = 0;
    for await (const found of keys) {
      failIfInterrupted(this.#interruption);
      progress.count(++seen, "keys", total);
      const entry = this.#entryOf(found);
      if (entry === undefined) {
        continue;
      }
      const isOther = batch[0] !== undefined && batch[0].databaseIndex !== entry.databaseIndex;
      const bytes = entry.key.length + entry.dumped.length;
      if (isOther || batch.length === batchKeysMax || batchBytes + bytes > batchBytesMax) {
        await this.#write(batch);
        batch = [];
        batchBytes = 0;
      }
      batch.push(entry);
      batchBytes += bytes;
    }
    await this.#write(batch);
  }

  /** Prints the summary. Fails with CommandError if keys are missing. */
  finish(): void {
    const verb = this.#target === undefined ? "would be imported" : "imported";
    const skipped = this.#skipped > 0 ? `, ${this.#skipped} skipped: they exist already` : "";
    const expired = this.#expired > 0 ? `, ${this.#expired} left out: they have expired` : "";
    const imported = countText(this.#imported, this.#importedLibraries);
    this.#context.io.line(`${imported} ${verb}${skipped}${expired}`);
    if (this.#failed + this.#failedLibraries > 0) {
      const failed = countText(this.#failed, this.#failedLibraries);
      const text = `${failed} cannot be imported; they are named above`;
      throw new CommandError(exitCodes.error, text);
    }
  }

  /** Undefined for a key that is not brought over. */
  #entryOf({ databaseIndex, deadlineMs, ...found }: RedisKey): Entry | undefined {
    const key = this.prefixes.rename(found.key);
    if (key === undefined) {
      return undefined;
    }
    if (deadlineMs !== 0 && deadlineMs <= Date.now()) {
      this.#expired++;
      return undefined;
    }
    const dumped = found.dumped();
    if (dumped === undefined) {
      this.#fail({ databaseIndex, key }, "its value is too large");
      return undefined;
    }
    return { databaseIndex, deadlineMs, key, dumped };
  }

  async #write(batch: readonly Entry[]): Promise<void> {
    const [first] = batch;
    if (first === undefined) {
      return;
    }
    failIfInterrupted(this.#interruption);
    if (this.#target === undefined) {
      await this.#try(batch);
      return;
    }
    if (first.databaseIndex !== this.#databaseIndex) {
      const reply = await this.#target.run(["SELECT", String(first.databaseIndex)]);
      if (reply instanceof RedisRefusal) {
        batch.forEach((entry) => this.#fail(entry, reply.text));
        return;
      }
      this.#databaseIndex = first.databaseIndex;
    }
    const whole: Entry[] = [];
    for (const entry of batch) {
      if (entry.dumped.length > unreadBytesMax && (await needsParts(entry.dumped))) {
        await this.#writeInParts(this.#target, entry);
      } else {
        whole.push(entry);
      }
    }
    await this.#writeTogether(this.#target, whole);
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

  /** What concerns one key is told, and the others go on. Anything else ends the import. */
  async #refused(entry: Entry, text: string): Promise<void> {
    if (text.startsWith("BUSYKEY")) {
      this.#skipped++;
    } else if (text === "ERR Bad data format") {
      this.#fail(entry, await unreadable(entry.dumped));
    } else if (text.startsWith(tooLarge)) {
      this.#fail(entry, "its value is too large: see --max-request-bytes of the members");
    } else if (text.startsWith("ERR string exceeds")) {
      this.#fail(entry, "a string may have 512 MiB at most, or 64 MiB during an upgrade");
    } else {
      throw new CommandError(exitCodes.error, `${nameOf(entry)}: ${text}`);
    }
  }

  /** Tells which values cannot be read. */
  async #try(batch: readonly Entry[]): Promise<void> {
    for (const entry of batch) {
      if ((await readDump(entry.dumped)) === undefined) {
        this.#fail(entry, await unreadable(entry.dumped));
      } else {
        this.#imported++;
      }
    }
  }

  #fail(entry: Pick<Entry, "databaseIndex" | "key">, text: string): void {
    this.#failed++;
    this.#context.io.errorLine(`${nameOf(entry)}: ${text}`);
  }
}

/** As in a summary. */
export function countText(keys: number, libraries: number): string {
  const word = libraries === 1 ? "library" : "libraries";
  return `${keys} keys${libraries === 0 ? "" : ` and ${libraries} ${word} of functions`}`;
}

function nameOf({ databaseIndex, key }: Pick<Entry, "databaseIndex" | "key">): string {
  return `key ${visible(key)} of database ${databaseIndex}`;
}
