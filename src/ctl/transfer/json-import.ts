// import: reads keys from JSON lines (transfer-lines.ts) and writes them to the cluster.

import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { bytesToHex, TextFault, TextLines } from "../../base/index.ts";
import { LeaseNotFoundError, onAbort } from "../../client/index.ts";
import {
  Compare,
  CompareResult,
  CompareTarget,
  PutRequest,
  type RequestOp,
} from "../../wire/index.ts";
import { type Arguments, type Context, isSet, wholeFlag } from "../command-line/context.ts";
import {
  CommandError,
  exitCodes,
  failIfInterrupted,
  orFail,
  textOf,
} from "../command-line/failure.ts";
import type { Io } from "../terminal/io.ts";
import { checkFileKind } from "./file-check.ts";
import { KeyPrefixes } from "./key-prefixes.ts";
import { Destination } from "./mirror-destination.ts";
import { exportFormat, LineFault, parseLine, type TransferLine } from "./transfer-lines.ts";

export const txnOpsDefault = 128;
const batchKeys = 1_000;
const batchBytesMax = 16 * 1024 * 1024;

/** From a file, or from standard input for "-". */
export async function importJson(context: Context, argv: Arguments, path: string): Promise<void> {
  // A file is read twice: a mistake in its last line shows before the first key is written. What
  // comes through a pipe, as by <(zcat FILE), can be read only once.
  const isFile = path !== "-" && (await stat(path)).isFile();
  try {
    const total = isFile ? await checkFile(path, context.io, new KeyPrefixes(argv)) : undefined;
    await new Import(context, argv).run(path, total);
  } catch (error) {
    // An interrupt wins over whatever it makes of reading and writing.
    failIfInterrupted(context.io.interruption());
    throw error;
  }
}

/** Resolves with the number of keys. */
async function checkFile(path: string, io: Io, prefixes: KeyPrefixes): Promise<number> {
  await checkFileKind(path, "text");
  let keys = 0;
  for await (const line of linesOf(path, io)) {
    if (line.kind === "pair") {
      keys++;
      renamed(prefixes, line.key);
    }
  }
  return keys;
}

/** Undefined for a key that is not taken. Throws CommandError. */
function renamed(prefixes: KeyPrefixes, key: Uint8Array): Uint8Array | undefined {
  const name = prefixes.rename(key);
  if (name?.length === 0) {
    throw new CommandError(
      exitCodes.invalidInput,
      "a key is the prefix itself, and would have no name without it",
    );
  }
  return name;
}

/** Lines that hold, numbered in errors. An export that does not end is refused at its end. */
async function* linesOf(path: string, io: Io): AsyncGenerator<TransferLine, void> {
  let number = 0;
  let keys = 0;
  let hasHead = false;
  let hasEnd = false;
  for await (const text of textLinesOf(path, io)) {
    number++;
    if (text.trim() === "") {
      continue;
    }
    const line = parseNumbered(path, number, text);
    if (hasEnd) {
      throw fault(path, number, "something follows the end of the export");
    }
    if (line.kind === "end" && line.keys !== keys) {
      throw fault(path, number, `the export had ${line.keys} keys, and ${keys} are here`);
    }
    hasHead ||= line.kind === "head";
    hasEnd = line.kind === "end";
    keys += line.kind === "pair" ? 1 : 0;
    yield line;
  }
  if (hasHead && !hasEnd) {
    throw fault(path, number + 1, "the end is missing: the file is cut off");
  }
}

async function* textLinesOf(path: string, io: Io): AsyncGenerator<string, void> {
  const input = path === "-" ? io.stdinStream() : createReadStream(path);
  const lines = new TextLines();
  const stopListening = onAbort(io.interruption(), () => input.destroy());
  try {
    for await (const piece of input) {
      yield* lines.push(piece as Uint8Array);
    }
    yield* lines.end();
  } catch (error) {
    throw error instanceof TextFault
      ? new CommandError(exitCodes.invalidInput, `${shownPath(path)}, ${error.message}`)
      : error;
  } finally {
    stopListening();
  }
}

function shownPath(path: string): string {
  return path === "-" ? "standard input" : path;
}

function parseNumbered(path: string, number: number, text: string): TransferLine {
  try {
    const line = parseLine(text);
    if (line.kind === "head" && line.format !== exportFormat) {
      throw new LineFault(`it is an export of format ${line.format}, this reads ${exportFormat}`);
    }
    return line;
  } catch (error) {
    throw error instanceof LineFault ? fault(path, number, error.message) : error;
  }
}

function fault(path: string, number: number, what: string): CommandError {
  return new CommandError(
    exitCodes.invalidInput,
    `${shownPath(path)}, line ${number}: ${what}`,
    "quoratectl export shows what lines look like",
  );
}

class Import {
  readonly #context: Context;
  readonly #prefixes: KeyPrefixes;
  readonly #skipsExisting: boolean;
  readonly #isTrial: boolean;
  readonly #keepsLeases: boolean;
  readonly #destination: Destination;
  readonly #leases = new Map<bigint, number>();
  readonly #granted = new Set<bigint>();
  /** Leases that have run out during the import. */
  readonly #ended = new Set<bigint>();
  #expired = 0;
  #written = 0;
  #skipped = 0;
  #chosen = 0;
  /** Keys whose lease the input does not have. */
  #unleased = 0;

  constructor(context: Context, argv: Arguments) {
    this.#context = context;
    this.#prefixes = new KeyPrefixes(argv);
    this.#skipsExisting = isSet(argv, "skip-existing");
    this.#isTrial = isSet(argv, "dry-run");
    this.#keepsLeases = isSet(argv, "leases");
    this.#destination = new Destination(context.client, {
      maxTxnOps: wholeFlag(argv, "max-txn-ops", txnOpsDefault),
      signal: context.io.interruption(),
      tell: (text) => context.io.errorLine(text),
    });
  }

  async run(path: string, total: number | undefined): Promise<void> {
    const { io } = this.#context;
    try {
      await this.#readAndWrite(path, total);
    } catch (error) {
      if (this.#written > 0) {
        io.errorLine(`${this.#written} keys or more were written before the import failed`);
      }
      throw error;
    }
    const skipped = this.#skipped > 0 ? `, ${this.#skipped} skipped: they exist already` : "";
    const verb = this.#isTrial ? "would be imported" : "imported";
    const expired = this.#expired > 0 ? `, ${this.#expired} left out: they have expired` : "";
    io.line(`${this.#chosen - this.#skipped - this.#expired} keys ${verb}${skipped}${expired}`);
    if (this.#unleased > 0) {
      io.errorLine(
        `Warning: ${this.#unleased} keys will not expire: their leases had ended when they were exported`,
      );
    }
  }

  async #readAndWrite(path: string, total: number | undefined): Promise<void> {
    using progress = this.#context.progress("importing");
    /** By the key in hex. They are written in any order, so none stands in it twice. */
    const batch = new Map<string, PutRequest>();
    let batchBytes = 0;
    let seen = 0;
    for await (const line of linesOf(path, this.#context.io)) {
      if (line.kind === "lease") {
        this.#leases.set(line.id, line.ttl);
      }
      const put = line.kind === "pair" ? await this.#putOf(line) : undefined;
      seen += line.kind === "pair" ? 1 : 0;
      if (put === undefined) {
        continue;
      }
      const name = bytesToHex(put.key);
      if (batch.size >= batchKeys || batchBytes >= batchBytesMax || batch.has(name)) {
        await this.#write([...batch.values()]);
        batch.clear();
        batchBytes = 0;
        progress.count(seen, "keys", total);
      }
      batch.set(name, put);
      batchBytes += put.key.length + put.value.length;
    }
    await this.#write([...batch.values()]);
  }

  async #putOf(line: TransferLine & { kind: "pair" }): Promise<PutRequest | undefined> {
    const key = renamed(this.#prefixes, line.key);
    if (key === undefined) {
      return undefined;
    }
    this.#chosen++;
    const lease = this.#keepsLeases ? await this.#lease(line.lease) : 0n;
    return PutRequest.create({ key, value: line.value, lease });
  }

  /** A lease with the same id, granted when the first of its keys comes. */
  async #lease(id: bigint): Promise<bigint> {
    const ttl = this.#leases.get(id);
    this.#unleased += id !== 0n && ttl === undefined ? 1 : 0;
    if (id === 0n || ttl === undefined || this.#isTrial) {
      return 0n;
    }
    if (!this.#granted.has(id)) {
      const granting = this.#context.client.leaseGrant({ id, ttl });
      await granting.catch((error: unknown) => {
        if (!textOf(error).includes("lease already exists")) {
          return orFail(Promise.reject(error));
        }
        return undefined;
      });
      this.#granted.add(id);
    }
    return id;
  }

  async #write(puts: readonly PutRequest[]): Promise<void> {
    if (this.#skipsExisting) {
      for (let at = 0; at < puts.length; at += txnOpsDefault) {
        await Promise.all(
          puts
            .slice(at, at + txnOpsDefault)
            .map((one) => this.#whileLeased([one], () => this.#putNew(one))),
        );
      }
    } else if (!this.#isTrial) {
      await this.#whileLeased(puts, async (living) => {
        await this.#destination.putAll(living.map(operationOf));
        this.#written += living.length;
      });
    }
  }

  /** Leaves out those whose leases have run out, as they would have been deleted by now. */
  async #whileLeased(
    puts: readonly PutRequest[],
    write: (living: readonly PutRequest[]) => Promise<void>,
  ): Promise<void> {
    const living = puts.filter(({ lease }) => !this.#ended.has(lease));
    this.#expired += puts.length - living.length;
    try {
      if (living.length > 0) {
        await write(living);
      }
    } catch (error) {
      const isOfLease = error instanceof CommandError && error.cause instanceof LeaseNotFoundError;
      if (!isOfLease || !(await this.#findEnded(living))) {
        throw error;
      }
      await this.#whileLeased(living, write);
    }
  }

  /** Whether any of their leases is gone. */
  async #findEnded(puts: readonly PutRequest[]): Promise<boolean> {
    const ids = [...new Set(puts.map(({ lease }) => lease))].filter((id) => id !== 0n);
    const look = async (id: bigint): Promise<void> => {
      if ((await orFail(this.#context.client.leaseTimeToLive({ id }))).ttl < 0) {
        this.#ended.add(id);
      }
    };
    await Promise.all(ids.map(look));
    return ids.some((id) => this.#ended.has(id));
  }

  async #putNew(put: PutRequest): Promise<void> {
    const isAbsent = Compare.create({
      key: put.key,
      target: CompareTarget.CREATE,
      result: CompareResult.EQUAL,
      targetUnion: { kind: "createRevision", value: 0 },
    });
    const success = this.#isTrial ? [] : [operationOf(put)];
    if ((await orFail(this.#context.client.txn({ compare: [isAbsent], success }))).succeeded) {
      this.#written += success.length;
    } else {
      this.#skipped++;
    }
  }
}

function operationOf(value: PutRequest): RequestOp {
  return { request: { kind: "requestPut", value } };
}
