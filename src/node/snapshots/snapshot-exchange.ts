// Sends and receives snapshots. If the leader no longer has the log entries that a follower needs,
// in memory or on disk, it streams a consistent view of its engine instead, while writes continue.
// The receiver writes it beside its own state. Only when it is complete does the raft core learn of
// it.

import { DecodeError, must } from "../../base/index.ts";
import type { Clock, Logger, LogIndex, MemberId, SnapshotMeta } from "../../base/index.ts";
import type { SnapshotRequest } from "../../raft/index.ts";
import type { PeerNetwork } from "../../peer/contract.ts";
import { PeerError } from "../../peer/index.ts";
import type { ReceivedState } from "../../storage/index.ts";
import type { NodeDevices } from "../devices.ts";
import type { LaggingMembers } from "./lagging-members.ts";
import { decodeMessage, encodeMessage } from "../peers/peer-codec.ts";
import type { RaftDriver } from "../loop/raft-driver.ts";

/** The pause after a refused transfer is at most so many times as long as that took. */
const pauseFactorMax = 15;
const pauseMsMax = 60_000;

interface Refusals {
  readonly count: number;
  readonly pauseEndMs: number;
}

export interface SnapshotExchangeCore {
  readonly driver: Pick<RaftDriver, "step" | "wantsSnapshot" | "reportSnapshot" | "supplyEntries">;
  /** Writes out everything applied so far and streams the state at that point. */
  streamState(): Promise<{
    readonly meta: SnapshotMeta;
    readonly chunks: AsyncIterable<Uint8Array>;
  }>;
}

export class SnapshotExchange {
  readonly #core: SnapshotExchangeCore;
  readonly #lagging: LaggingMembers;
  readonly #onFatal: (error: unknown) => void;
  readonly #disk: Pick<NodeDevices["disk"], "receive">;
  readonly #network: Pick<PeerNetwork, "sendSnapshot">;
  readonly #logger: Logger;
  readonly #clock: Clock;
  /** Of transfers in a row. A member with a full disk would be sent one after another. */
  readonly #refusals = new Map<MemberId, Refusals>();
  readonly #sending = new Map<MemberId, AbortController>();
  /** By index: snapshots that the core was told of and has not asked for yet. */
  readonly #received = new Map<LogIndex, ReceivedState>();

  constructor(
    core: SnapshotExchangeCore,
    { disk, network, logger, clock }: Pick<NodeDevices, "disk" | "network" | "logger" | "clock">,
    lagging: LaggingMembers,
    onFatal: (error: unknown) => void,
  ) {
    this.#core = core;
    this.#lagging = lagging;
    this.#onFatal = onFatal;
    this.#disk = disk;
    this.#network = network;
    this.#logger = logger;
    this.#clock = clock;
  }

  /** Handles Raft's request to send a snapshot. One transfer a member at a time. */
  send(request: SnapshotRequest): void {
    if (this.#sending.has(request.to)) {
      return;
    }
    const abort = new AbortController();
    this.#sending.set(request.to, abort);
    const reading = this.#lagging.read(request.to);
    if (reading === undefined) {
      this.#beginSnapshot(request, abort.signal);
      return;
    }
    reading
      .then((slice) => {
        if (slice !== undefined) {
          this.#sending.delete(request.to);
          this.#core.driver.supplyEntries(request.to, slice);
          this.#lagging.readAhead(request.to, slice).catch(this.#onFatal);
        } else if (!abort.signal.aborted) {
          this.#beginSnapshot(request, abort.signal);
        }
      })
      .catch(this.#onFatal);
  }

  /** Called several times a second. */
  tick(): void {
    this.#lagging.tick();
  }

  /**
   * Takes a state from a peer; resolves once it is whole and the core has been told. The core may
   * have no use for it: its sender leads no more, or the log has caught up meanwhile.
   */
  async receive(
    from: MemberId,
    header: Uint8Array,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    const message = decodeMessage(header);
    if (message.kind !== "snapshotRequest" || message.from !== from) {
      throw new DecodeError("a state transfer must open with a snapshot request");
    }
    const state = await this.#disk.receive(message.snapshot, chunks);
    const { index } = message.snapshot;
    const replaced = this.#received.get(index);
    // Before the core hears of it, and before the other is let go: it may ask for it meanwhile.
    this.#received.set(index, state);
    this.#core.driver.step(message);
    if (replaced !== undefined) {
      await this.#discard([replaced]);
    }
    await this.discardUnwanted();
  }

  /** Snapshots have arrived and are not installed yet. */
  get hasReceived(): boolean {
    return this.#received.size > 0;
  }

  /** The state that the core wants installed, taken over by the caller. */
  take(meta: SnapshotMeta): ReceivedState {
    const state = must(this.#received.get(meta.index), "the core asks for a state it was told of");
    this.#received.delete(meta.index);
    return state;
  }

  /** Discards the snapshots that Raft will not install. */
  async discardUnwanted(): Promise<void> {
    const { driver } = this.#core;
    const unwanted = [...this.#received].filter(([index]) => !driver.wantsSnapshot(index));
    for (const [index] of unwanted) {
      this.#received.delete(index);
    }
    await this.#discard(unwanted.map(([, state]) => state));
  }

  async close(): Promise<void> {
    for (const abort of this.#sending.values()) {
      abort.abort();
    }
    const states = [...this.#received.values()];
    this.#received.clear();
    await this.#discard(states);
  }

  /** What cannot be removed now is removed at the next start. */
  async #discard(states: readonly ReceivedState[]): Promise<void> {
    for (const state of states) {
      try {
        await state.discard();
      } catch (error) {
        this.#logger.warn({ index: state.meta.index, err: error }, "a received state stays behind");
      }
    }
  }

  #beginSnapshot(request: SnapshotRequest, signal: AbortSignal): void {
    const { to } = request;
    const beganMs = this.#clock.monotonicMs();
    if (beganMs < (this.#refusals.get(to)?.pauseEndMs ?? beganMs)) {
      // The core asks again after the next heartbeat.
      this.#clock.soon(() => this.#ended(to, false));
      return;
    }
    this.#lagging.beginSnapshot(to, request.snapshot.index);
    this.#send(request, signal).then(
      () => {
        this.#refusals.delete(to);
        this.#ended(to, true);
      },
      (error: unknown) => {
        // Once a link is back, nothing should keep its member waiting.
        const isRefused = error instanceof PeerError && error.reason === "failed";
        const pauseMs = isRefused ? this.#pause(to, beganMs) : 0;
        this.#logger.warn({ to: to.toString(16), err: error, pauseMs }, "snapshot not delivered");
        this.#ended(to, false);
      },
    );
  }

  /** After a transfer that was refused. Returns for how long. */
  #pause(to: MemberId, beganMs: number): number {
    const nowMs = this.#clock.monotonicMs();
    const count = this.#refusals.get(to)?.count ?? 0;
    const factor = Math.min(pauseFactorMax, 2 ** count - 1);
    const pauseMs = Math.round(Math.min(pauseMsMax, factor * (nowMs - beganMs)));
    this.#refusals.set(to, { count: count + 1, pauseEndMs: nowMs + pauseMs });
    return pauseMs;
  }

  async #send(request: SnapshotRequest, signal: AbortSignal): Promise<void> {
    const { meta, chunks } = await this.#core.streamState();
    const header = encodeMessage({ ...request, snapshot: meta });
    this.#logger.info({ to: request.to.toString(16), index: meta.index }, "sending snapshot");
    await this.#network.sendSnapshot(request.to, header, chunks, signal);
  }

  #ended(to: MemberId, delivered: boolean): void {
    this.#sending.delete(to);
    this.#core.driver.reportSnapshot(to, delivered);
  }
}
