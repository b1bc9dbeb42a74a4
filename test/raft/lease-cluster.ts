// A cluster of Raft cores with lease-based reads. Time passes only as the test says. Messages
// arrive at once, but for those that the test holds back.

import { must, SeededRng, utf8 } from "../../src/base/index.ts";
import type { MemberId } from "../../src/base/index.ts";
import { bootstrapState, RaftNode } from "../../src/raft/index.ts";
import type { ClockReading, ConfChangeStep, Message } from "../../src/raft/index.ts";
import { Disk } from "./member.ts";

export const electionTicks = 10;
export const promiseMs = 900;

export class LeaseCluster {
  readonly #nodes = new Map<MemberId, RaftNode>();
  readonly #disks = new Map<RaftNode, Disk>();
  readonly #changes: (readonly ConfChangeStep[])[] = [];
  #monotonicMs = 1_000;
  #wallMs = 1_700_000_000_000;
  #held: Message[] = [];
  #isHeld: (message: Message) => boolean = () => false;
  /** Messages that have left, by kind. */
  readonly sent: Message["kind"][] = [];
  readonly answeredReads: number[] = [];

  constructor(ids: readonly MemberId[]) {
    for (const self of ids) {
      this.#start(self, new Disk(bootstrapState(ids)), 0);
    }
    this.introduceAll();
  }

  node(id: MemberId): RaftNode {
    return must(this.#nodes.get(id));
  }

  introduceAll(): void {
    for (const node of this.#nodes.values()) {
      for (const from of this.#nodes.keys()) {
        node.introduced(from, promiseMs, false);
      }
    }
  }

  /** The member begins anew with what is on its disk. */
  restart(self: MemberId, restartPromiseTicks: number): RaftNode {
    return this.#start(self, must(this.#disks.get(this.node(self))), restartPromiseTicks);
  }

  #start(self: MemberId, disk: Disk, restartPromiseTicks: number): RaftNode {
    const rng = new SeededRng(Number(self));
    const initial = disk.initial();
    const node = new RaftNode({
      self,
      rng,
      initial,
      electionTicks,
      keepsPromise: true,
      restartPromiseTicks,
    });
    this.#nodes.set(self, node);
    this.#disks.set(node, disk);
    return node;
  }

  pass(ms: number): void {
    this.#monotonicMs += ms;
    this.#wallMs += ms;
  }

  /** The machine sleeps, and its monotonic clock with it; below 0 the wall clock is set back. */
  suspend(ms: number): void {
    this.#wallMs += ms;
  }

  get now(): ClockReading {
    return { monotonicMs: this.#monotonicMs, wallMs: this.#wallMs };
  }

  hold(isHeld: (message: Message) => boolean): void {
    this.#isHeld = isHeld;
  }

  /** What was held arrives. */
  release(): void {
    const held = this.#held;
    this.#held = [];
    this.#isHeld = () => false;
    this.#deliver(held);
    this.run();
  }

  run(): void {
    while ([...this.#nodes.values()].some((node) => this.#work(node))) {
      // Until nothing moves.
    }
  }

  /** A heartbeat goes out, and is answered by whoever can. */
  beat(id: MemberId): void {
    this.node(id).tick();
    this.run();
  }

  elect(id: MemberId): void {
    this.node(id).campaign();
    this.run();
  }

  /** Whether a read that has just arrived at `id` needs nobody else. */
  readsAlone(id: MemberId): boolean {
    return this.node(id).readAtOnce(this.now) !== undefined;
  }

  change(id: MemberId, ...steps: readonly ConfChangeStep[]): void {
    this.#changes.push(steps);
    this.node(id).proposeConfChange({ steps }, utf8(String(this.#changes.length - 1)));
  }

  #work(node: RaftNode): boolean {
    if (!node.hasReady(true)) {
      return false;
    }
    const { persist, sendNow, committed, reads } = node.ready(true, true, this.now);
    this.#deliver(sendNow);
    for (const { kind, index, data } of committed) {
      if (kind === "confChange") {
        node.applyConfChange({ steps: must(this.#changes[Number(Buffer.from(data).toString())]) });
      }
      node.appliedTo(index);
    }
    if (persist !== undefined) {
      must(this.#disks.get(node)).write(persist, undefined);
      node.persisted();
      this.#deliver(persist.thenSend);
    }
    this.answeredReads.push(...reads.map(({ context }) => context));
    return true;
  }

  #deliver(messages: readonly Message[]): void {
    for (const message of messages) {
      this.sent.push(message.kind);
      if (this.#isHeld(message)) {
        this.#held.push(message);
      } else {
        this.#nodes.get(message.to)?.step(message);
      }
    }
  }
}
