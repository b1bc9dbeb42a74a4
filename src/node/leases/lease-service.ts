// Renews, expires and checkpoints leases. Only the leader does, since only its clock counts; other
// members forward renewals to it. Everything that must survive the leader goes through the log.
//
// A renewal is acknowledged only after a ReadIndex round that began after the request arrived. A
// leader that was paused may have been replaced, and its successor may have expired the lease.

import { QuorateError, system } from "../../base/index.ts";
import type { Caller, Clock, LeaseId, Term } from "../../base/index.ts";
import type { CommandKind, CommandResult } from "../../state/apply/command.ts";
import type { PeerNetwork } from "../../peer/contract.ts";
import { LeaseCheckpoints, LeaseExpiry } from "../../wire/index.ts";
import {
  decodeLeaseCall,
  decodeTimeToLive,
  decodeTtl,
  encodeLeaseCall,
  encodeTimeToLive,
  encodeTtl,
  forwardedCall,
} from "../peers/forwarding.ts";
import type { LeaseTimeToLive, StateReader } from "../handle.ts";
import { LeaderCalls, leaderCallsNode } from "../peers/leader-calls.ts";
import type { LeaderCallsNode, LeaderCallsParts } from "../peers/leader-calls.ts";
import type { LeaseMetrics } from "./lease-metrics.ts";
import type { ReplicatedState } from "../apply/replicated-state.ts";
import { permitKeys } from "../reads/state-reader.ts";
import type { Parts } from "../parts.ts";

/** Leases named in one command, as a rule. */
const expiriesPerCommand = 500;
const checkpointsPerCommand = 1_000;
/** Leases whose time left is told to a successor, and how long that may take, milliseconds. */
const handedOverMax = 50_000;
const handOverMs = 500;

export interface LeaseServiceNode extends LeaderCallsNode {
  state(): ReplicatedState;
  term(): Term;
  /** The time by which leases run out (available-time.ts). */
  availableMs(): number;
  /** Resolves when this member has shown that it leads, or at least that its state is current. */
  linearize(): Promise<void>;
  read<T>(linearizable: boolean, read: (state: StateReader) => T): T | Promise<T>;
  propose(kind: CommandKind, encoded: Uint8Array): Promise<CommandResult>;
}

export function makeLeaseService(
  parts: LeaderCallsParts &
    Parts<"config" | "network" | "metrics" | "machine" | "proposer" | "readIndex" | "stateReads">,
): LeaseService {
  const { config, clock, network, metrics, driver, machine } = parts;
  const node: LeaseServiceNode = {
    ...leaderCallsNode(parts),
    state: () => machine.state,
    term: () => driver.status.term,
    availableMs: driver.availableTime.nowMs,
    linearize: () => parts.readIndex.linearize(),
    read: (linearizable, read) => parts.stateReads.read(system, linearizable, read),
    propose: (kind, encoded) => parts.proposer.propose(kind, encoded, system),
  };
  return new LeaseService(node, network, clock, config.electionTimeoutMs, metrics.leases);
}

export class LeaseService {
  readonly #node: LeaseServiceNode;
  readonly #leader: LeaderCalls;
  readonly #clock: Clock;
  readonly #electionTimeoutMs: number;
  readonly #metrics: LeaseMetrics;
  /** Renewals that wait to be confirmed, which may take longer than their lease has. */
  readonly #renewals = new Set<{ readonly id: LeaseId }>();
  #leadingTerm: Term | undefined;
  /** Whether the lessor was promoted for `leadingTerm`. */
  #measuring = false;
  #promoting = false;
  #expiring = false;
  #checkpointing = false;

  constructor(
    node: LeaseServiceNode,
    network: PeerNetwork,
    clock: Clock,
    electionTimeoutMs: number,
    metrics: LeaseMetrics,
  ) {
    this.#node = node;
    this.#leader = new LeaderCalls(node, network, clock);
    this.#clock = clock;
    this.#electionTimeoutMs = electionTimeoutMs;
    this.#metrics = metrics;
  }

  /** Starts or stops the leader's tasks; called whenever role or term may have changed. */
  followRole(): void {
    this.#leader.followLeader();
    const term = this.#node.isLeader() ? this.#node.term() : undefined;
    if (term === this.#leadingTerm) {
      return;
    }
    this.#leadingTerm = term;
    this.#node.state().lessor.demote();
    this.#measuring = false;
    if (term !== undefined) {
      this.#promote(term);
    }
  }

  /**
   * The lessor starts its timers once everything of earlier terms is applied here, which a
   * ReadIndex round shows: renewals that the leader before acknowledged may stand there.
   */
  #promote(term: Term): void {
    if (this.#promoting) {
      return;
    }
    this.#promoting = true;
    this.#node.linearize().then(
      () => {
        this.#promoting = false;
        if (this.#leadingTerm === term) {
          const nowMs = this.#node.availableMs();
          this.#node.state().lessor.promote(nowMs, this.#electionTimeoutMs);
          this.#measuring = true;
        }
      },
      () => {
        // The next tick tries again.
        this.#promoting = false;
      },
    );
  }

  /** Another state was installed: the leader's tasks restart on it. */
  stateReplaced(): void {
    this.#leadingTerm = undefined;
    this.followRole();
  }

  /** Expires and checkpoints; called several times a second. */
  tick(): void {
    if (this.#leadingTerm === undefined) {
      return;
    }
    if (this.#measuring) {
      this.#renewals.forEach(({ id }) => this.#hold(id));
      this.#expire(this.#leadingTerm);
      this.#checkpoint(this.#leadingTerm);
    } else {
      this.#promote(this.#leadingTerm);
    }
  }

  /** Before leadership is handed over: the successor learns what is left, if that is soon done. */
  async handOver(): Promise<void> {
    const term = this.#leadingTerm;
    if (term === undefined || !this.#measuring) {
      return;
    }
    const ahead = this.#node.state().lessor.checkpointsAhead(this.#node.availableMs());
    const proposals: Promise<unknown>[] = [];
    for (let at = 0; at < Math.min(ahead.length, handedOverMax); at += checkpointsPerCommand) {
      const batch = ahead.slice(at, at + checkpointsPerCommand);
      proposals.push(this.#node.propose("leaseCheckpoint", encodeCheckpoints(term, batch)));
    }
    const late = new Promise<void>((resolve) => {
      this.#clock.after(handOverMs, resolve);
    });
    await Promise.race([Promise.allSettled(proposals), late]);
  }

  /** The renewed TTL in seconds, 0 when there is no such lease. */
  keepAlive(id: LeaseId): Promise<number> {
    return this.#leader.ask({
      here: () => this.#renew(id),
      kind: forwardedCall.leaseKeepAlive,
      body: encodeLeaseCall(id, false),
      decode: decodeTtl,
    });
  }

  async timeToLive(caller: Caller, id: LeaseId, wantKeys: boolean): Promise<LeaseTimeToLive> {
    const lease = await this.#leader.ask({
      here: () => this.#remaining(id, wantKeys),
      kind: forwardedCall.leaseTimeToLive,
      body: encodeLeaseCall(id, wantKeys),
      decode: decodeTimeToLive,
    });
    if (this.#node.state().auth.enabled) {
      // The keys may come from the leader, which was not told who asks.
      await this.#node.read(true, ({ auth }) => permitKeys(auth, caller, lease.keys));
    }
    return lease;
  }

  /** Answers a call forwarded by another member. */
  async answer(kind: number, body: Uint8Array): Promise<Uint8Array> {
    if (!this.#node.isLeader()) {
      throw new QuorateError("notLeader");
    }
    const { id, wantKeys } = decodeLeaseCall(body);
    if (kind === forwardedCall.leaseKeepAlive) {
      return encodeTtl(await this.#renew(id));
    }
    return encodeTimeToLive(await this.#remaining(id, wantKeys));
  }

  #hold(id: LeaseId): void {
    this.#node.state().lessor.hold(id, this.#node.availableMs());
  }

  #renew(id: LeaseId): Promise<number> {
    const renewal = { id };
    this.#hold(id);
    this.#renewals.add(renewal);
    return this.#confirmRenewal(id).finally(() => this.#renewals.delete(renewal));
  }

  async #confirmRenewal(id: LeaseId): Promise<number> {
    await this.#node.linearize();
    if (!this.#node.isLeader()) {
      throw new QuorateError("leaderChanged");
    }
    const outcome = this.#node.state().lessor.renew(id, this.#node.availableMs());
    if (outcome.kind === "notLeader") {
      throw new QuorateError("leaderChanged");
    }
    if (outcome.kind === "notFound") {
      return 0;
    }
    if (outcome.kind === "needsCheckpoint") {
      // A successor would start from the checkpointed remainder, which this renewal outdates.
      await this.#node.propose(
        "leaseCheckpoint",
        encodeCheckpoints(this.#node.term(), [{ id, remainingTtlSeconds: 0 }]),
      );
      const again = this.#node.state().lessor.renew(id, this.#node.availableMs());
      if (again.kind === "notFound") {
        return 0;
      }
      if (again.kind !== "renewed") {
        throw new QuorateError("leaderChanged");
      }
      this.#metrics.renewed.inc();
      return again.ttlSeconds;
    }
    this.#metrics.renewed.inc();
    return outcome.ttlSeconds;
  }

  #remaining(id: LeaseId, wantKeys: boolean): LeaseTimeToLive | Promise<LeaseTimeToLive> {
    return this.#node.read(true, (reader) => {
      const { lessor } = this.#node.state();
      const lease = lessor.get(id);
      if (lease === undefined) {
        return { ttlSeconds: -1, grantedTtlSeconds: 0, keys: [] };
      }
      if (!this.#measuring) {
        throw new QuorateError("leaderChanged");
      }
      return {
        ttlSeconds: Math.max(
          0,
          Math.floor(lessor.remainingMs(id, this.#node.availableMs()) / 1000),
        ),
        grantedTtlSeconds: lease.grantedTtlSeconds,
        keys: wantKeys ? reader.store.leaseKeys(id) : [],
      };
    });
  }

  /**
   * A full command is followed by the next at once, which is larger by what was granted meanwhile.
   * Otherwise a lock would end behind ever more leases of others.
   */
  #expire(term: Term, max = expiriesPerCommand): void {
    if (this.#expiring) {
      return;
    }
    const { lessor } = this.#node.state();
    const ids = lessor.expired(this.#node.availableMs(), max);
    if (ids.length === 0) {
      return;
    }
    this.#expiring = true;
    const others = lessor.size - ids.length;
    const ended = (): void => {
      this.#expiring = false;
    };
    const goOn = (): void => {
      ended();
      const isDone = !lessor.has(ids[0] as LeaseId);
      if (ids.length === max && isDone && term === this.#leadingTerm && !this.#node.isOver()) {
        this.#expire(term, expiriesPerCommand + Math.max(0, lessor.size - others));
      }
    };
    this.#metrics.expired.inc(ids.length);
    // A revoke that is lost is tried again by a later pass, here or on the next leader. The term
    // lets members skip one that a deposed leader sent.
    this.#node.propose("leaseExpiry", LeaseExpiry.encode({ term, ids })).then(goOn, ended);
  }

  #checkpoint(term: Term): void {
    if (this.#checkpointing) {
      return;
    }
    const due = this.#node.state().lessor.checkpointsDue(this.#node.availableMs());
    if (due.length === 0) {
      return;
    }
    this.#checkpointing = true;
    const ended = (): void => {
      this.#checkpointing = false;
    };
    this.#node.propose("leaseCheckpoint", encodeCheckpoints(term, due)).then(ended, ended);
  }
}

function encodeCheckpoints(
  term: Term,
  checkpoints: readonly { readonly id: LeaseId; readonly remainingTtlSeconds: number }[],
): Uint8Array {
  return LeaseCheckpoints.encode({
    term,
    checkpoints: checkpoints.map((checkpoint) => ({
      id: checkpoint.id,
      remainingTtl: checkpoint.remainingTtlSeconds,
    })),
  });
}
