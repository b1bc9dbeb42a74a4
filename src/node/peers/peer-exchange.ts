// Passes raft messages, forwarded calls and snapshots between this node and its links to other
// members.
//
// A forwarded proposal is decoded completely before the core sees it. Once in the log, a command
// that cannot be decoded would stop every member, again after each restart. One that came before is
// left out.

import { idToHex, LaterVersionError } from "../../base/index.ts";
import type { DecodeError, Logger, MemberId } from "../../base/index.ts";
import type { Message } from "../../raft/index.ts";
import type {
  IncomingFrame,
  IntroductionValidator,
  PeerHandlers,
  PeerNetwork,
  RefusalReason,
} from "../../peer/contract.ts";
import { proposalNumberOf } from "../../wire/index.ts";
import { ForwardedNumbers } from "../proposals/forwarded-numbers.ts";
import { decodeMessage, encodeFrame, raftFrameType } from "./peer-codec.ts";
import type { FeatureAgreement } from "../members/feature-agreement.ts";
import { DataLostError, RemovedError } from "../members/member-errors.ts";
import type { Introductions } from "./introductions.ts";
import type { SnapshotExchange } from "../snapshots/snapshot-exchange.ts";

/** A rollback of a member's disk by less than this can go unnoticed. */
const introductionIntervalMsDefault = 60_000;
const ownEntryBytesMax = 1024;

/** The part of Introductions that links need. */
export type PeerIntroductions = Pick<
  Introductions,
  "own" | "expect" | "isRefused" | "takeProgress" | "keepPromise" | "features" | "origins"
>;

export interface PeerExchangeNode {
  step(message: Message): void;
  /** A part of a large message has come. */
  arriving(from: MemberId): void;
  busy(from: MemberId): void;
  unreachable(to: MemberId): void;
  /** Whether this many bytes of forwarded proposals would be taken. */
  hasCapacityFor(bytes: number): boolean;
  /** Why apply could not read a command, if that is so. */
  faultOf(proposal: Uint8Array): DecodeError | undefined;
  /** This many forwarded proposals cannot be read here. */
  proposalsRefused(count: number): void;
  isRemoved(id: MemberId): boolean;
  answer(kind: number, body: Uint8Array): Promise<Uint8Array>;
  /** A peer says that this member may not continue, and why. */
  refused(reason: Error): void;
}

export class PeerExchange implements PeerHandlers {
  readonly #node: PeerExchangeNode;
  readonly #network: PeerNetwork;
  readonly #snapshots: SnapshotExchange;
  readonly #introductions: PeerIntroductions;
  readonly #logger: Logger;
  readonly #introductionIntervalMs: number;
  readonly #forwarded = new ForwardedNumbers();
  #introducedMs = 0;
  #hasRefusedProposals = false;

  constructor(
    node: PeerExchangeNode,
    network: PeerNetwork,
    snapshots: SnapshotExchange,
    introductions: PeerIntroductions,
    logger: Logger,
    introductionIntervalMs = introductionIntervalMsDefault,
  ) {
    this.#node = node;
    this.#network = network;
    this.#snapshots = snapshots;
    this.#introductions = introductions;
    this.#logger = logger;
    this.#introductionIntervalMs = introductionIntervalMs;
  }

  get features(): FeatureAgreement {
    return this.#introductions.features;
  }

  send(message: Message): void {
    if (this.isOutdated(message.to)) {
      // It might hold what an earlier version cannot read. Raft sends it again.
      return;
    }
    if (message.kind === "snapshotRequest") {
      this.#snapshots.send(message);
    } else {
      this.#network.send(message.to, encodeFrame(message));
    }
  }

  /**
   * Tells the others periodically how far this member's log has come, so that they notice when it
   * comes back with an older copy of its disk.
   */
  tick(nowMs: number): void {
    this.#introductions.keepPromise(nowMs, () => this.#network.introduce());
    if (nowMs - this.#introducedMs >= this.#introductionIntervalMs) {
      this.#introducedMs = nowMs;
      if (this.#introductions.takeProgress()) {
        this.#network.introduce();
      }
    }
  }

  introduction(): Uint8Array {
    return this.#introductions.own();
  }

  expectIntroduction(from: MemberId): IntroductionValidator {
    return this.#introductions.expect(from);
  }

  onUnsupportedPeer(id: MemberId): void {
    this.#introductions.features.heard(id, 0);
  }

  isOutdated(id: MemberId): boolean {
    return this.#introductions.features.isOutdated(id);
  }

  onFrame(from: MemberId, frame: IncomingFrame): void {
    if (frame.type !== raftFrameType) {
      return;
    }
    const message = decodeMessage(frame.bytes);
    if (message.from !== from || message.kind === "snapshotRequest") {
      return;
    }
    if (message.kind === "proposeForward") {
      // The leader's time may be appended before them.
      let bytes = ownEntryBytesMax;
      const proposals = this.#readable(from, message.proposals).filter((proposal) => {
        bytes += proposal.length;
        if (!this.#node.hasCapacityFor(bytes)) {
          // Its number stays free for when it comes again.
          return false;
        }
        const number = proposalNumberOf(proposal);
        // Whoever holds it for the next leader sends it in a term in which it is void.
        return (
          number === undefined || (number.lastTerm >= message.term && this.#forwarded.take(number))
        );
      });
      this.#node.step({ ...message, proposals });
    } else {
      this.#node.step(message);
    }
  }

  onPartOfFrame(from: MemberId): void {
    this.#node.arriving(from);
  }

  onBusy(from: MemberId): void {
    this.#node.busy(from);
  }

  onRequest(_from: MemberId, kind: number, body: Uint8Array): Promise<Uint8Array> {
    return this.#node.answer(kind, body);
  }

  onSnapshot(from: MemberId, header: Uint8Array, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    // It comes on a link of its own, which has no introduction.
    if (this.#introductions.isRefused(from)) {
      return Promise.reject(new Error("the sender is refused"));
    }
    this.#logger.info({ from: idToHex(from) }, "receiving snapshot");
    return this.#snapshots.receive(from, header, chunks);
  }

  onUnreachable(to: MemberId): void {
    this.#node.unreachable(to);
  }

  onRefused(to: MemberId, reason: RefusalReason): void {
    this.#logger.warn({ to: idToHex(to), reason }, "peer refused the connection");
    if (reason === "removed") {
      this.#node.refused(new RemovedError());
    } else if (reason === "diskLost" || reason === "diskSetBack") {
      this.#node.refused(new DataLostError(reason));
    } else if (reason === "featureLevel") {
      this.#node.refused(new LaterVersionError("what the cluster uses"));
    } else if (reason === "origin") {
      this.#introductions.origins.differs(to);
    }
  }

  isRemoved(id: MemberId): boolean {
    return this.#node.isRemoved(id);
  }

  #readable(from: MemberId, proposals: readonly Uint8Array[]): readonly Uint8Array[] {
    const readable = proposals.filter((proposal) => {
      const fault = this.#node.faultOf(proposal);
      if (fault !== undefined && !this.#hasRefusedProposals) {
        // Logged once, since a peer that sends one sends many.
        this.#hasRefusedProposals = true;
        this.#logger.warn(
          { from: idToHex(from), err: fault },
          "refused a forwarded proposal that cannot be read; others like it are only counted",
        );
      }
      return fault === undefined;
    });
    this.#node.proposalsRefused(proposals.length - readable.length);
    return readable;
  }
}
