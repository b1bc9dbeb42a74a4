// import: reads keys from JSON lines (transfer-lines.ts) and writes them to the cluster.

import { createReadStream, createWriteStream } from "node:fs";
import { stat } from "node:fs/promises";
import { pipeline } from "node:stream/promises";
import { bytesToHex } from "../../base/index.ts";
import { TextError, TextLines } from "../../base/text/text-file.ts";
import { LeaseNotFoundError, onAbort } from "../../client/transport/index.ts";
import {
  Compare,
  CompareResult,
  CompareTarget,
  PutRequest,
  type RequestOp,
} from "../../wire/index.ts";
import { type Arguments, type Context, isSet, wholeFlag } from "../command-line/context.ts";
import { CommandError, exitCodes, failIfInterrupted, orFail } from "../command-line/failure.ts";
import { visible } from "../output/visible.ts";
import type { Io } from "../terminal/io.ts";
import { checkFileKind } from "./file-check.ts";
import { KeyPrefixes } from "./key-prefixes.ts";
import { Destination } from "./mirror/mirror-destination.ts";
import { grantLease } from "./mirror/mirror-leases.ts";
import { createSpool } from "./spool.ts";
import { exportFormat, LineFault, parseLine, type TransferLine } from "./transfer-lines.ts";

export const txnOpsDefault = 128;
const batchKeys = 1_000;
const batchBytesMax = 16 * 1024 * 1024;

/** A file that can be read twice, and its name in messages. */
interface Input {
  readonly path: string;
  readonly name: string;
}

/** From a file, or from standard input for "-". */
export async function importJson(context: Context, argv: Arguments, path: string): Promise<void> {
  if (isSet(argv, "leases") && isSet(argv, "no-leases")) {
    throw new CommandError(exitCodes.badArguments, "--leases and --no-leases exclude each other");
  }
  const { io } = context;
  try {
    // A file is read twice: a mistake in its last line shows before the first key is written.
    const isFile = path !== "-" && (await stat(path)).isFile();
    await using spool = isFile ? undefined : await createSpool();
    if (spool !== undefined) {
      const stream = path === "-" ? io.stdinStream() : createReadStream(path);
      await pipeline(stream, createWriteStream(spool.path), { signal: io.interruption() });
    }
    const input = { path: spool?.path ?? path, name: path === "-" ? "standard input" : path };
    await new Import(context, argv).run(input, await checkInput(input, io, argv));
  } catch (error) {
    // An interrupt takes precedence over the errors that it causes.
    failIfInterrupted(io.interruption());
    throw error;
  }
}

/** Resolves with the number of keys. */
async function checkInput(input: Input, io: Io, argv: Arguments): Promise<number> {
  await checkFileKind(input.path, "text", input.name);
  const prefixes = new KeyPrefixes(argv);
  const leases = new Set([0n]);
  // An export has no line for a lease that has ended. Elsewhere it was filtered out.
  let mayLackLeases = isSet(argv, "no-leases");
  let keys = 0;
  for await (const line of linesOf(input, io)) {
    mayLackLeases ||= line.kind === "head";
    if (line.kind === "lease") {
      leases.add(line.id);
    } else if (line.kind === "pair") {
      keys++;
      if (renamed(prefixes, line.key) !== undefined && !mayLackLeases && !leases.has(line.lease)) {
        throw new CommandError(
          exitCodes.invalidInput,
          `${input.name}: no line before key ${visible(line.key)} tells how long its lease lives`,
          "keep the lines of leases; --no-leases imports keys without their time to live",
        );
      }
    }
  }
  return keys;
}

/** Undefined for a key outside the prefix. Throws CommandError. */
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

/** Parses and validates the lines. A truncated export fails after its last line. */
async function* linesOf(input: Input, io: Io): AsyncGenerator<TransferLine, void> {
  const { name } = input;
  let isEmpty = true;
  let number = 0;
  let keys = 0;
  let hasHead = false;
  let hasEnd = false;
  for await (const text of textLinesOf(input, io)) {
    number++;
    if (text.trim() === "") {
      continue;
    }
    const line = parseNumbered(name, number, text);
    isEmpty = false;
    if (hasEnd) {
      throw fault(name, number, "something follows the end of the export");
    }
    if (line.kind === "end" && line.keys !== keys) {
      throw fault(name, number, `the export had ${line.keys} keys, and ${keys} are here`);
    }
    hasHead ||= line.kind === "head";
    hasEnd = line.kind === "end";
    keys += line.kind === "pair" ? 1 : 0;
    yield line;
  }
  if (hasHead && !hasEnd) {
    throw fault(name, number + 1, "the end is missing: the file is cut off");
  }
  if (isEmpty) {
    const hint =
      "an export has lines even without keys, so the command that was to write it has failed";
    throw new CommandError(exitCodes.invalidInput, `${name} is empty`, hint);
  }
}

async function* textLinesOf({ path, name }: Input, io: Io): AsyncGenerator<string, void> {
  const input = createReadStream(path);
  const lines = new TextLines();
  const stopListening = onAbort(io.interruption(), () => input.destroy());
  try {
    for await (const chunk of input) {
      lines.push(chunk as Uint8Array);
      for (let line = lines.next(); line !== undefined; line = lines.next()) {
        yield line;
      }
    }
    const last = lines.end();
    if (last !== undefined) {
      yield last;
    }
  } catch (error) {
    throw error instanceof TextError
      ? new CommandError(exitCodes.invalidInput, `${name}, ${error.message}`)
      : error;
  } finally {
    stopListening();
  }
}

function parseNumbered(name: string, number: number, text: string): TransferLine {
  try {
    const line = parseLine(text);
    if (line.kind === "head" && line.format !== exportFormat) {
      throw new LineFault(`it is an export of format ${line.format}, this reads ${exportFormat}`);
    }
    return line;
  } catch (error) {
    throw error instanceof LineFault ? fault(name, number, error.message) : error;
  }
}

function fault(name: string, number: number, what: string): CommandError {
  return new CommandError(
    exitCodes.invalidInput,
    `${name}, line ${number}: ${what}`,
    "quoratectl export shows what lines look like",
  );
}

class Import {
  readonly #context: Context;
  readonly #prefixes: KeyPrefixes;
  readonly #skipsExisting: boolean;
  readonly #isDryRun: boolean;
  readonly #keepsLeases: boolean;
  readonly #restartsLeases: boolean;
  readonly #destination: Destination;
  /** The time to live to grant for each lease, seconds. */
  readonly #leases = new Map<bigint, number>();
  readonly #granted = new Set<bigint>();
  /** Leases that expired before the export or during the import. */
  readonly #ended = new Set<bigint>();
  #expired = 0;
  #written = 0;
  #skipped = 0;
  #chosen = 0;

  constructor(context: Context, argv: Arguments) {
    this.#context = context;
    this.#prefixes = new KeyPrefixes(argv);
    this.#skipsExisting = isSet(argv, "skip-existing");
    this.#isDryRun = isSet(argv, "dry-run");
    this.#keepsLeases = !isSet(argv, "no-leases");
    this.#restartsLeases = isSet(argv, "leases");
    this.#destination = new Destination(context.client, {
      maxTxnOps: wholeFlag(argv, "max-txn-ops", txnOpsDefault),
      signal: context.io.interruption(),
      tell: (text) => context.io.errorLine(text),
    });
  }

  async run(input: Input, total: number): Promise<void> {
    const { io } = this.#context;
    try {
      await this.#readAndWrite(input, total);
    } catch (error) {
      if (this.#written > 0) {
        io.errorLine(`${this.#written} keys or more were written before the import failed`);
      }
      throw error;
    }
    const skipped = this.#skipped > 0 ? `, ${this.#skipped} skipped: they exist already` : "";
    const verb = this.#isDryRun ? "would be imported" : "imported";
    const expired = this.#expired > 0 ? `, ${this.#expired} left out: they have expired` : "";
    io.line(`${this.#chosen - this.#skipped - this.#expired} keys ${verb}${skipped}${expired}`);
  }

  async #readAndWrite(input: Input, total: number): Promise<void> {
    using progress = this.#context.progress("importing");
    /** By the key in hex. A batch is written in any order, so it must not hold a key twice. */
    const batch = new Map<string, PutRequest>();
    let batchBytes = 0;
    let seen = 0;
    for await (const line of linesOf(input, this.#context.io)) {
      if (line.kind === "lease") {
        this.#leases.set(
          line.id,
          this.#restartsLeases ? line.grantedSeconds : line.remainingSeconds,
        );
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
    const lease = this.#keepsLeases ? line.lease : 0n;
    await this.#grant(lease);
    return PutRequest.create({ key, value: line.value, lease });
  }

  /** Grants a lease with the same id when its first key arrives. */
  async #grant(id: bigint): Promise<void> {
    if (id === 0n || this.#granted.has(id)) {
      return;
    }
    this.#granted.add(id);
    const seconds = this.#leases.get(id);
    if (seconds === undefined) {
      this.#ended.add(id);
    } else if (!this.#isDryRun) {
      await this.#destination.side.call((client) => grantLease(client, id, seconds));
    }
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
    } else {
      await this.#whileLeased(puts, async (living) => {
        const written = this.#isDryRun ? [] : living;
        await this.#destination.putAll(written.map(operationOf));
        this.#written += written.length;
      });
    }
  }

  /** Skips keys whose leases have expired, since they would have been deleted by now. */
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
    const success = this.#isDryRun ? [] : [operationOf(put)];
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
