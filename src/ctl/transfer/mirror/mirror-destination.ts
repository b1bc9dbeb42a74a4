// Writes the operations of a mirror or an import in transactions of limited size, and retries each
// until it gets a reply. The operations are idempotent, but a paused member may execute a first
// attempt after later transactions. So each transaction requires that its keys have not changed
// since it was built.

import { emptyBytes } from "../../../base/index.ts";
import { type Client, ClientError } from "../../../client/transport/index.ts";
import { Compare, CompareResult, CompareTarget, type RequestOp } from "../../../wire/index.ts";
import { orFail } from "../../command-line/failure.ts";
import { MirrorSide, type SideOptions } from "./mirror-side.ts";
import { type Witnesses, witnessOf } from "./mirror-witnesses.ts";
import { type KeySpan, readPages } from "../pages.ts";

export interface DestinationOptions extends SideOptions {
  readonly maxTxnOps: number;
  /** Record the writes, and are checked between them. */
  readonly witnesses?: Witnesses;
}

/** etcd takes requests of 1.5 MiB; a larger single value has a transaction to itself. */
export const txnBytesMax = 1024 * 1024;
const atOnce = 8;
/** After that, another client is assumed to keep writing these keys. */
const guardedTriesMax = 3;

/** Undefined when a transaction of `count` operations is beyond the members' --max-txn-ops. */
export async function unlessTooMany<T>(txn: Promise<T>, count: number): Promise<T | undefined> {
  try {
    return await txn;
  } catch (error) {
    if (count > 1 && error instanceof ClientError && error.code === "tooManyOps") {
      return undefined;
    }
    throw error;
  }
}

export class Destination {
  readonly #client: Client;
  readonly #options: DestinationOptions;
  readonly side: MirrorSide;
  #mayCompare = true;
  /** The operations written so far. */
  count = 0;
  /** The highest revision seen at the destination. */
  revision = 0;

  constructor(client: Client, options: DestinationOptions) {
    this.#client = client;
    this.#options = options;
    this.side = new MirrorSide("destination", client, options);
  }

  /** Operations on different keys, in any order. */
  async putAll(operations: readonly RequestOp[]): Promise<void> {
    const pieces = this.#split(operations);
    for (let at = 0; at < pieces.length; at += atOnce) {
      await Promise.all(pieces.slice(at, at + atOnce).map((piece) => this.#commit(piece)));
    }
  }

  /**
   * Groups in their order. Small ones share a transaction, as long as they are of different keys;
   * only one that is too large for a transaction is split.
   */
  async applyAll(groups: readonly (readonly RequestOp[])[]): Promise<void> {
    let batch: RequestOp[] = [];
    let keys = new Set<string>();
    let bytes = 0;
    for (const group of groups) {
      const names = group.map((operation) => nameOf(operation));
      const groupBytes = group.reduce((sum, operation) => sum + sizeOf(operation), 0);
      const isFull =
        batch.length + group.length > this.#options.maxTxnOps || bytes + groupBytes > txnBytesMax;
      if (batch.length > 0 && (isFull || names.some((name) => keys.has(name)))) {
        await this.#commitInOrder(batch);
        batch = [];
        keys = new Set();
        bytes = 0;
      }
      batch = batch.concat(group);
      names.forEach((name) => keys.add(name));
      bytes += groupBytes;
    }
    await this.#commitInOrder(batch);
  }

  /** Waits while the destination is unavailable. Reads `span` only if it seems below `expected`. */
  async learnRevision(expected: number, span: KeySpan): Promise<number> {
    // It needs no permissions, but a lagging member may answer it.
    await this.#commit([]);
    if (this.revision < expected) {
      const asked = this.#client.range({ ...span, limit: 1, keysOnly: true });
      const { header } = await orFail(asked, undefined, (text) => `the destination: ${text}`);
      this.revision = header?.revision ?? 0;
    }
    return this.revision;
  }

  async *keys(span: KeySpan): AsyncGenerator<Uint8Array, void> {
    for await (const page of readPages(this.#client, { ...span, keysOnly: true })) {
      for (const { key } of page.kvs) {
        yield key;
      }
    }
  }

  async #commitInOrder(operations: readonly RequestOp[]): Promise<void> {
    for (const piece of this.#split(operations)) {
      await this.#commit(piece);
    }
  }

  #split(operations: readonly RequestOp[]): RequestOp[][] {
    const pieces: RequestOp[][] = [];
    let bytes = 0;
    let names = new Set<string>();
    for (const operation of operations) {
      const piece = pieces.at(-1);
      const size = sizeOf(operation);
      const name = nameOf(operation);
      bytes += size;
      const isFull = bytes > txnBytesMax || (piece?.length ?? 0) >= this.#options.maxTxnOps;
      if (piece === undefined || isFull || names.has(name)) {
        pieces.push([operation]);
        bytes = size;
        names = new Set([name]);
      } else {
        piece.push(operation);
        names.add(name);
      }
    }
    return pieces;
  }

  async #send(success: RequestOp[], compare: Compare[]): Promise<boolean> {
    const { header, succeeded } = await this.#client.txn({ compare, success });
    this.revision = Math.max(this.revision, header?.revision ?? 0);
    if (succeeded) {
      await this.#recordWitnesses(success, header?.revision ?? 0);
    }
    return succeeded;
  }

  async #recordWitnesses(written: readonly RequestOp[], revision: number): Promise<void> {
    const { witnesses } = this.#options;
    if (witnesses === undefined) {
      return;
    }
    await witnesses.check(this.#client);
    for (const operation of written.slice(-2)) {
      const { request } = operation;
      const put = request?.kind === "requestPut" ? request.value : undefined;
      witnesses.note(witnessOf(keyOf(operation), revision, put));
    }
  }

  /** False when they can only be written without conditions. */
  async #sendGuarded(success: RequestOp[]): Promise<boolean> {
    try {
      for (let tries = 0; tries < guardedTriesMax && this.#mayCompare; tries++) {
        const compare = success.map((operation) => unchangedSince(operation, this.revision));
        if (await this.#send(success, compare)) {
          return true;
        }
      }
    } catch (error) {
      const code = error instanceof ClientError ? error.code : undefined;
      if (code === "permissionDenied") {
        this.#mayCompare = false;
      } else if (code !== "requestTooLarge") {
        throw error;
      }
    }
    return false;
  }

  async #commit(success: RequestOp[]): Promise<void> {
    const deletions = success.filter(({ request }) => request?.kind === "requestDeleteRange");
    this.#options.witnesses?.excuse(deletions.map(keyOf));
    await this.side.call(async () => (await this.#sendGuarded(success)) || this.#send(success, []));
    this.count += success.length;
  }
}

function keyOf({ request }: RequestOp): Uint8Array {
  return request !== undefined && "key" in request.value ? request.value.key : emptyBytes;
}

function nameOf(operation: RequestOp): string {
  return Buffer.from(keyOf(operation)).toString("latin1");
}

function unchangedSince(operation: RequestOp, revision: number): Compare {
  return Compare.create({
    key: keyOf(operation),
    result: CompareResult.LESS,
    target: CompareTarget.MOD,
    targetUnion: { kind: "modRevision", value: revision + 1 },
  });
}

function sizeOf({ request }: RequestOp): number {
  return request?.kind === "requestPut"
    ? 2 * request.value.key.length + request.value.value.length + 32
    : 64;
}
