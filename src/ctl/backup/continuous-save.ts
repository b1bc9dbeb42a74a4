// backup save --continuous: stores the cluster's log every few seconds, and a full backup beside it
// when one is due (docs/decisions/continuous-backup.md). It goes on through any failure.

import { addAbortListener } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { grpcStatus } from "../../base/index.ts";
import { ClientError } from "../../client/transport/index.ts";
import type { LogReadResponse, StateCopyResponse } from "../../wire/index.ts";
import type { Context } from "../command-line/context.ts";
import { callFailure, CommandError, exitCodes, systemText } from "../command-line/failure.ts";
import { timeText } from "../command-line/time-argument.ts";
import { sizeText } from "../output/go-text.ts";
import type { BackupStore } from "./backup-store.ts";
import { fitEndpoints } from "./current-member.ts";
import type { Encryption } from "./encryption.ts";
import type { OpenStore } from "./open-store.ts";
import { writePiece } from "./piece-file.ts";
import {
  chainName,
  isChainOf,
  listPieces,
  type Log,
  logName,
  spanFrom,
  stateName,
} from "./pieces.ts";
import { beforeShrinking, shrinkWarning } from "./retention.ts";

export interface ContinuousOptions {
  readonly open: OpenStore;
  readonly encryption: Encryption;
  /** Between two full backups. */
  readonly everyMs: number;
  /** Of them; 0 for all. */
  readonly keepMax: number;
}

const intervalMs = 2_000;
/** Without writes, a piece tells this often that nothing has changed. */
const idleSeconds = 60;
const readTimeoutMsMin = 15_000;
const retryMsMax = 60_000;

/** Where the stored log ends. */
type End = Pick<Log, "chain" | "lastIndex" | "fingerprint" | "untilSeconds">;

export class ContinuousSave {
  readonly #context: Context;
  readonly #options: ContinuousOptions;
  readonly #stop: AbortSignal;
  #store: BackupStore;
  #isListed = false;
  #end: End | undefined;
  /** The latest full backup that the log follows without a gap. */
  #full: { readonly chain: string; readonly atMs: number } | undefined;
  #restorableSeconds = 0;
  /** Of the endpoint that is asked first. */
  #turn = 0;

  constructor(context: Context, options: ContinuousOptions) {
    this.#context = context;
    this.#options = options;
    this.#stop = context.io.interruption();
    this.#store = options.open();
  }

  /** Until it is interrupted. Rejects only if it never could begin, or cannot store the end. */
  async run(): Promise<void> {
    const failed = new AbortController();
    const fulls = this.#saveFulls(AbortSignal.any([this.#stop, failed.signal]));
    try {
      for (let told = ""; !this.#stop.aborted;) {
        const startedMs = performance.now();
        told = await this.#attempt(told, () => this.#shipLog());
        await this.#pause(intervalMs - (performance.now() - startedMs));
      }
      await this.#shipLog(true);
    } finally {
      failed.abort();
      await fulls;
      this.#store[Symbol.dispose]();
    }
    if (this.#restorableSeconds === 0) {
      throw new CommandError(exitCodes.interrupted, "stopped before a full backup was stored");
    }
    this.#context.io.line("Stopped; the backup has all that was committed until now");
  }

  #pause(forMs: number, signal = this.#stop): Promise<void> {
    return sleep(Math.max(0, forMs), undefined, { signal }).catch(() => undefined);
  }

  /** Reports a failure unless it is the one that was `told`, and returns its text. */
  async #attempt(told: string, work: () => Promise<void>): Promise<string> {
    const { io } = this.#context;
    try {
      await work();
      if (told !== "") {
        io.errorLine("the backup goes on");
      }
      return "";
    } catch (error) {
      if (error instanceof TypeError || (isRefusal(error) && this.#restorableSeconds === 0)) {
        throw error instanceof ClientError ? callFailure(error) : error;
      }
      const text = systemText(error);
      if (text !== told && !this.#stop.aborted) {
        io.errorLine(`Error: ${text}; trying again`);
      }
      return text;
    }
  }

  /** Goes on where an earlier process has stopped. */
  async #resume(): Promise<void> {
    const pieces = await listPieces(this.#store);
    const [state, log] = [pieces.states.at(-1), pieces.logs.at(-1)];
    const span = state && spanFrom(pieces, state);
    if (span?.gap !== undefined) {
      this.#context.io.errorLine(`Warning: ${span.gap}; a full backup follows`);
    } else if (state?.name.endsWith(`.zst${this.#options.encryption.suffix}`) === true) {
      this.#full = { chain: state.chain, atMs: Math.min(Date.now(), state.fromSeconds * 1_000) };
    }
    this.#end = log;
    this.#isListed = true;
  }

  async #shipLog(isLast = false): Promise<void> {
    try {
      await (this.#isListed ? undefined : this.#resume());
      for (let more = true; more;) {
        const followed = this.#end && (await this.#read(this.#end));
        const [end, reply] = followed ? [this.#end as End, followed] : await this.#beginChain();
        await this.#keep(end, reply, isLast);
        ({ more } = reply);
      }
    } catch (error) {
      // After a long outage an S3 client has used up its retry budget.
      this.#store[Symbol.dispose]();
      this.#store = this.#options.open();
      throw error;
    }
  }

  /** From any member. Undefined if those that answer do not have it. */
  async #read({ chain, lastIndex: index, fingerprint }: End): Promise<LogReadResponse | undefined> {
    const { client, endpoints, timeoutMs } = this.#context;
    const request = { after: { index, fingerprint }, restorableSeconds: this.#restorableSeconds };
    const options = { timeoutMs: Math.max(timeoutMs, readTimeoutMsMin) };
    const failures: unknown[] = [];
    for (let left = endpoints.length; left > 0; left--, this.#turn++) {
      const endpoint = endpoints[this.#turn % endpoints.length] as string;
      const reply = await client.logRead(endpoint, request, options).catch((error: unknown) => {
        failures.push(error);
      });
      if (reply?.isLost === false && isChainOf(chain, reply.header?.clusterId)) {
        // The leader limits the rate of writes, and followers have time to spare.
        this.#turn += Number(reply.isLeader);
        return reply;
      }
    }
    if (failures.length === endpoints.length) {
      throw failures[0];
    }
    return undefined;
  }

  async #beginChain(): Promise<[End, LogReadResponse]> {
    const [endpoint = ""] = await fitEndpoints(this.#context);
    const reply = await this.#context.client.logRead(endpoint, {});
    const earlier = this.#end;
    if (earlier !== undefined) {
      const since = timeText(earlier.untilSeconds);
      const text = `the members no longer have the log since ${since}; a full backup follows`;
      this.#context.io.errorLine(`Warning: ${text}`);
    }
    const chain = chainName(reply.header?.clusterId ?? 0n, earlier?.chain);
    return [{ chain, lastIndex: reply.last?.index ?? 0, fingerprint: 0, untilSeconds: 0 }, reply];
  }

  async #keep(end: End, reply: LogReadResponse, isLast: boolean): Promise<void> {
    const { chain, lastIndex: afterIndex } = end;
    const { index: lastIndex = 0, fingerprint = 0 } = reply.last ?? {};
    const untilSeconds = Math.max(end.untilSeconds, reply.untilSeconds);
    const isFullUncovered = end.untilSeconds * 1_000 < (this.#full?.atMs ?? 0);
    const isDue = untilSeconds >= end.untilSeconds + (isLast || isFullUncovered ? 1 : idleSeconds);
    if (lastIndex > afterIndex || isDue) {
      const log = { chain, afterIndex, lastIndex, fingerprint, untilSeconds };
      await this.#storePiece(this.#store, logName(log), [reply.piece]);
      this.#end = log;
    }
    if (this.#full?.chain === chain) {
      this.#restorableSeconds = untilSeconds;
    }
  }

  async #storePiece(
    store: BackupStore,
    plainName: string,
    messages: Parameters<typeof writePiece>[2],
  ): Promise<string> {
    const { suffix, encrypt } = this.#options.encryption;
    const name = plainName + suffix;
    const path = await store.prepare(name);
    try {
      await writePiece(path, name, messages, encrypt);
      await store.keep(name, path);
      return name;
    } finally {
      await store.discard(path);
    }
  }

  /** Beside the log, which must not wait for them. */
  async #saveFulls(stop: AbortSignal): Promise<void> {
    for (let [told, retryMs, turn] = ["", intervalMs, 0]; !stop.aborted;) {
      const chain = this.#end?.chain;
      const full = this.#full;
      if (
        chain === undefined ||
        (full?.chain === chain && Date.now() < full.atMs + this.#options.everyMs)
      ) {
        await this.#pause(100, stop);
        continue;
      }
      // What the log is refused, too, ends the process there.
      told = await this.#attempt(told, () => this.#saveFull(chain, turn, stop)).catch(systemText);
      [retryMs, turn] =
        told === "" ? [intervalMs, turn] : [Math.min(2 * retryMs, retryMsMax), turn + 1];
      await this.#pause(told === "" ? 0 : retryMs, stop);
    }
  }

  async #saveFull(chain: string, turn: number, stop: AbortSignal): Promise<void> {
    const endpoints = await fitEndpoints(this.#context);
    await using client = this.#context.connectTo([endpoints[turn % endpoints.length] as string]);
    using _listener = addAbortListener(stop, () => client.close());
    using store = this.#options.open(stop);
    const replies = client.stateCopy();
    const first = (await replies.next()).value as StateCopyResponse;
    if (!isChainOf(chain, first.header?.clusterId)) {
      throw new Error("the member belongs to another cluster than the log");
    }
    const state = { chain, index: first.index, fromSeconds: first.unixSeconds };
    const name = await this.#storePiece(
      store,
      stateName(state),
      this.#chunksOf(replies, first, chain),
    );
    this.#full = { chain, atMs: Math.max(Date.now(), state.fromSeconds * 1_000) };
    this.#context.io.line(`Saved ${name}: times from ${timeText(state.fromSeconds)} on`);
    await this.#removeOld(store).catch((error: unknown) => {
      this.#context.io.errorLine(`Error: ${systemText(error)}`);
    });
  }

  async *#chunksOf(
    replies: AsyncIterable<StateCopyResponse>,
    { sizeBytes }: StateCopyResponse,
    chain: string,
  ): AsyncGenerator<Uint8Array> {
    using progress = this.#context.progress("full backup");
    let doneBytes = 0;
    for await (const { chunk } of replies) {
      yield chunk;
      progress.bytes((doneBytes += chunk.length), Math.max(doneBytes, sizeBytes));
    }
    // The cluster may have been founded anew meanwhile, under the same id.
    const end = this.#end as End;
    if (end.chain !== chain || (await this.#read(end)) === undefined) {
      throw new Error("the log had a gap during the full backup");
    }
  }

  async #removeOld(store: BackupStore): Promise<void> {
    const { keepMax } = this.#options;
    if (keepMax === 0) {
      return;
    }
    const { states, logs } = await listPieces(store);
    const spared = beforeShrinking(states).filter((each) => !states.slice(-keepMax).includes(each));
    for (const state of spared) {
      this.#context.io.errorLine(
        `${shrinkWarning(state)} It is kept; delete it if nothing is missing.`,
      );
    }
    const kept = [...spared, ...states.slice(-keepMax)];
    const isNeeded = ({ chain, lastIndex }: Log): boolean =>
      chain > (kept.at(-1)?.chain ?? "") ||
      kept.some((state) => state.chain === chain && state.index <= lastIndex);
    const old = [
      ...states.filter((state) => !kept.includes(state)),
      ...logs.filter((log) => !isNeeded(log)),
    ];
    for (const { name } of old) {
      await store.remove(name);
    }
    if (old.length > 0) {
      const sizeBytes = old.reduce((sum, piece) => sum + piece.sizeBytes, 0);
      this.#context.io.line(`Removed ${old.length} older files, ${sizeText(sizeBytes)}`);
    }
  }
}

/** No further attempt would help. */
function isRefusal(error: unknown): boolean {
  const final: readonly number[] = [
    grpcStatus.unimplemented,
    grpcStatus.permissionDenied,
    grpcStatus.invalidArgument,
  ];
  return error instanceof ClientError && final.includes(error.status);
}
