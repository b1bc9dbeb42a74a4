// The fault injector: at random times, injects one of the faults that the seed selected. What it
// breaks it mends again after a while, until the second phase.

import type { Rng } from "../../../src/base/index.ts";
import type { EffectPoint } from "../devices/device.ts";
import { DiskFaults } from "./disk-faults.ts";
import { faultOf, linksOf } from "./link-faults.ts";
import type { SimMember } from "../member.ts";
import { healthyLink } from "../devices/network.ts";
import { drawClockFault } from "./clock-fault.ts";
import type { LinkFault } from "../devices/network.ts";
import { Operator } from "./operator.ts";
import type { FaultKind } from "../options.ts";
import { loseSupporter } from "./lost-supporter.ts";
import type { SimProcess } from "../process.ts";
import { stallReads } from "./stalled-reads.ts";
import type { World } from "../world.ts";

const effectPoints: readonly EffectPoint[] = [
  "walStart",
  "walDurable",
  "engineStart",
  "engineDurable",
  "segmentStart",
  "segmentDurable",
  "installStart",
  "installDurable",
  "incarnationStart",
  "incarnationDurable",
];

/** After these somebody has to replace members. */
const needsOperator: readonly FaultKind[] = [
  "membership",
  "logRot",
  "stateRot",
  "diskLost",
  "diskSetBack",
];

/** To lose a disk, the others must know it and be sound. Stalled reads seldom meet a snapshot. */
const insisted: readonly FaultKind[] = ["diskLost", "diskSetBack", "stalledReads"];
const insistEveryMs = 500;

export class Nemesis {
  readonly #world: World;
  readonly #rng: Rng;
  readonly injected = new Map<FaultKind, number>();
  readonly #stopping = new Set<SimProcess>();
  #isOver = false;
  #healed: readonly SimMember[] = [];
  /** Whether harm comes to the next leader at once. */
  #awaitsLeader = false;
  readonly #operator: Operator;
  readonly #diskFaults: DiskFaults;
  /** A leader of the past is awake again and does not know: the time to ask it things. */
  onStale: (leader: SimMember) => void = () => {};

  constructor(world: World, rng: Rng) {
    this.#world = world;
    this.#rng = rng;
    this.#operator = new Operator(world, rng);
    this.#diskFaults = new DiskFaults(
      world,
      rng,
      (member) => void this.#crash(member, false),
      () => this.#operator.isIdle,
    );
    world.onDown = (member) => this.#restartLater(member);
    world.ledger.onLeader = (leader) => this.#meetLeader(leader);
  }

  begin(): void {
    const { options } = this.#world;
    for (const member of this.#world.members) {
      this.#setClock(member);
      this.#world.start(member);
    }
    if (needsOperator.some((kind) => options.faults.includes(kind))) {
      this.#operator.begin();
    }
    if (options.faults.includes("diskSetBack")) {
      this.#diskFaults.begin();
    }
    for (const kind of options.faults.filter((each) => insisted.includes(each))) {
      this.#insist(kind, this.#rng.below(options.faultSecs * 1000));
    }
    if (options.faults.length > 0) {
      this.#next();
    }
  }

  /** From now on nothing new is broken; what is broken stays so, but for `healed`. */
  end(healed: readonly SimMember[]): void {
    this.#isOver = true;
    this.#healed = healed;
  }

  /** On its way to an orderly end. */
  isStopping(member: SimMember): boolean {
    return member.process !== undefined && this.#stopping.has(member.process);
  }

  /** Tries until it is possible. */
  #insist(kind: FaultKind, afterMs: number): void {
    this.#world.scheduler.after(afterMs, () => {
      if (!this.#isOver && !this.#inflictCounted(kind)) {
        this.#insist(kind, insistEveryMs);
      }
    });
  }

  #inflictCounted(kind: FaultKind): boolean {
    const isDone = this.#inflict(kind);
    if (isDone) {
      this.injected.set(kind, (this.injected.get(kind) ?? 0) + 1);
    }
    return isDone;
  }

  #next(): void {
    const { scheduler, options } = this.#world;
    scheduler.after(this.#rng.below(2 * options.faultEveryMs), () => {
      if (this.#isOver) {
        return;
      }
      this.#inflictCounted(this.#kind());
      this.#next();
    });
  }

  #kind(): FaultKind {
    const { faults } = this.#world.options;
    // What takes the cluster into its rarest states comes more often than the others.
    const isRare = faults.includes("leaveBehind") && this.#rng.below(6) === 0;
    return isRare ? "leaveBehind" : (faults[this.#rng.below(faults.length)] as FaultKind);
  }

  #member(): SimMember {
    const { members } = this.#world;
    // The leader is the most interesting victim.
    const leader = members.find((member) => member.status()?.isLeader === true);
    if (leader !== undefined && this.#rng.below(3) === 0) {
      return leader;
    }
    return members[this.#rng.below(members.length)] as SimMember;
  }

  #inflict(kind: FaultKind): boolean {
    const world = this.#world;
    const member = this.#member();
    switch (kind) {
      case "crash":
      case "powerCut":
        return this.#crash(member, kind === "powerCut");
      case "crashAll": {
        const power = this.#rng.below(2) === 0;
        return world.members.map((each) => this.#crash(each, power)).some(Boolean);
      }
      case "effectCrash":
        return this.#armCrash(member);
      case "stop":
        return this.#stop(member);
      case "pause":
        return this.#pause(member);
      case "membership":
        return this.#operator.act();
      case "moveLeader": {
        const { members } = world;
        const leader = members.find((each) => each.status()?.isLeader === true);
        return this.#moveLeader(leader, members[this.#rng.below(members.length)] as SimMember);
      }
      case "handover":
        return this.#handOver();
      case "staleLeader":
        return this.#makeStale();
      case "lostSupporter":
        return loseSupporter(world, this.#rng, this.#pair());
      case "fallenLeader":
        this.#awaitsLeader = true;
        return this.#stepDown();
      case "leaveBehind":
        return this.#leaveBehind();
      case "stalledReads":
        return stallReads(world, this.#rng, this.#pair()?.other, this.#cutOff.bind(this));
      case "tornOverwrite":
        return this.#tearOverwrite();
      case "drift":
        return this.#crash(member, false);
      case "wallJump":
        member.jumpWallClock((this.#rng.below(2) === 0 ? -1 : 1) * 3_600_000);
        return member.isUp;
      case "slowDisk":
      case "diskFull":
      case "writeError":
      case "readError":
        return this.#diskFaults.disturb(member, kind);
      case "logRot":
      case "stateRot":
        return this.#diskFaults.rot(member, kind);
      case "diskLost":
        return this.#diskFaults.lose(member);
      case "diskSetBack":
        return this.#diskFaults.setBack();
      default:
        return this.#disturbNetwork(kind, member);
    }
  }

  #crash(member: SimMember, power: boolean): boolean {
    if (member.isUp) {
      this.#world.kill(member, power);
      this.#restartLater(member);
      return true;
    }
    if (power) {
      this.#world.cutPower(member);
    }
    return power;
  }

  #restartLater(member: SimMember): void {
    const { scheduler, options } = this.#world;
    const most = this.#rng.below(2) === 0 ? 200 : 10 * options.electionTimeoutMs;
    const start = member.starts;
    const downMs = this.#rng.below(most);
    if (options.faults.includes("powerCut") && this.#rng.below(3) === 0) {
      scheduler.after(downMs / 2, () => {
        if (member.starts === start && !member.isUp) {
          this.#world.cutPower(member);
        }
      });
    }
    scheduler.after(downMs, () => {
      if (member.starts === start && (!this.#isOver || this.#healed.includes(member))) {
        this.#setClock(member);
        this.#world.start(member);
      }
    });
  }

  #setClock(member: SimMember): void {
    member.clockFault = drawClockFault(this.#world.options, this.#rng);
  }

  #armCrash(member: SimMember): boolean {
    if (!member.isUp) {
      return false;
    }
    const point = effectPoints[this.#rng.below(effectPoints.length)] as EffectPoint;
    this.#world.arm(member, {
      point,
      // Whole states are received seldom.
      skip: point.startsWith("install") || this.#rng.below(2) === 0 ? 0 : this.#rng.below(12),
      power: this.#rng.below(2) === 0,
    });
    return true;
  }

  /** An orderly end, as on SIGTERM. */
  #stop(member: SimMember): boolean {
    const { node, process } = member;
    if (node === undefined || process === undefined || process.paused) {
      return false;
    }
    this.#world.trace(`${member.name} is told to stop`);
    this.#stopping.add(process);
    const gone = (): void => {
      if (member.process === process) {
        this.#world.marks.hit("orderly stop");
        this.#crash(member, false);
      }
    };
    // A deferred tick, so that it happens inside the process.
    process.after(0, () => {
      node.stop().then(gone, gone);
    });
    return true;
  }

  #pause(member: SimMember): boolean {
    const { process } = member;
    if (process === undefined || process.paused) {
      return false;
    }
    const { scheduler, options } = this.#world;
    this.#world.trace(`${member.name} is paused`);
    process.pause();
    const most = this.#rng.below(3) === 0 ? 20_000 : 3 * options.electionTimeoutMs;
    scheduler.after(100 + this.#rng.below(most), () => {
      if (!this.#isOver) {
        this.#world.trace(`${member.name} resumes`);
        process.resume();
      }
    });
    return true;
  }

  #moveLeader(leader: SimMember | undefined, to: SimMember): boolean {
    const { node, process } = leader ?? {};
    if (node === undefined || process === undefined) {
      return false;
    }
    this.#world.trace(`leadership is to move to ${to.name}`);
    process.after(0, () => {
      node.moveLeader(to.id).then(
        () => this.#world.marks.hit("leader moved"),
        () => this.#world.marks.hit("leader not moved"),
      );
    });
    return true;
  }

  /** A member other than the leader that is up; undefined when there is no such, or no leader. */
  #pair(): { readonly leader: SimMember; readonly other: SimMember } | undefined {
    const { members } = this.#world;
    const leader = members.find((member) => member.status()?.isLeader === true);
    const others = members.filter((member) => member !== leader && member.node !== undefined);
    const other = others[this.#rng.below(Math.max(1, others.length))];
    return leader === undefined || other === undefined ? undefined : { leader, other };
  }

  /**
   * Leadership is to go to a member that is slow to take the last entries, so it hangs a while; or
   * to one that was away and has most of them to catch up on.
   */
  #handOver(): boolean {
    const { scheduler, options } = this.#world;
    const pair = this.#pair();
    const device = pair?.other.device;
    if (pair === undefined || device === undefined) {
      return false;
    }
    const { leader, other: to } = pair;
    if (this.#rng.below(3) === 0) {
      const awayMs = options.electionTimeoutMs * (1 + this.#rng.below(4));
      this.#cutOff(to, awayMs);
      scheduler.after(awayMs, () => {
        const { members } = this.#world;
        const now = members.find((member) => member.status()?.isLeader === true);
        if (!this.#isOver && now !== to) {
          this.#moveLeader(now, to);
        }
      });
      return true;
    }
    device.slowMs = this.#rng.below(options.electionTimeoutMs);
    scheduler.after(2 * options.electionTimeoutMs, () => {
      device.slowMs = 0;
    });
    if (this.#rng.below(2) === 0) {
      scheduler.after(this.#rng.below(options.electionTimeoutMs), () => {
        if (!this.#isOver) {
          this.#cutOff(leader, options.electionTimeoutMs * (2 + this.#rng.below(3)));
        }
      });
    }
    return this.#moveLeader(leader, to);
  }

  /**
   * A follower is cut off until the others' logs begin behind its own, and needs the whole state
   * when it comes back; now and then it dies of that.
   */
  #leaveBehind(): boolean {
    const { options } = this.#world;
    const pair = this.#pair();
    if (pair === undefined) {
      return false;
    }
    const { other } = pair;
    this.#cutOff(other, options.electionTimeoutMs * (4 + this.#rng.below(16)));
    if (this.#rng.below(2) === 0) {
      const point = this.#rng.below(2) === 0 ? "installStart" : "installDurable";
      this.#world.arm(other, { point, skip: 0, power: this.#rng.below(2) === 0 });
    }
    return true;
  }

  /**
   * The leader is cut off and goes on writing what nobody else will have; it dies in the write that
   * puts the next leader's entries in the place of its own.
   */
  #tearOverwrite(): boolean {
    const { members, options } = this.#world;
    const leader = members.find((member) => member.status()?.isLeader === true);
    if (leader === undefined || members.length === 1) {
      return false;
    }
    this.#cutOff(leader, options.electionTimeoutMs * (2 + this.#rng.below(5)));
    const power = this.#rng.below(2) === 0;
    this.#world.arm(leader, { point: "overwriteStart", skip: 0, power });
    return true;
  }

  /** The leader is cut off and sleeps until another rules; awake again, it cannot know. */
  #makeStale(): boolean {
    const { members, scheduler, options } = this.#world;
    const leader = members.find((member) => member.status()?.isLeader === true);
    const { process } = leader ?? {};
    if (leader === undefined || process === undefined || process.paused || members.length === 1) {
      return false;
    }
    const sleepMs = (options.electionTimeoutMs * (20 + this.#rng.below(60))) / 10;
    this.#world.trace(`${leader.name} sleeps in office`);
    this.#cutOff(leader, sleepMs + 2 * options.electionTimeoutMs);
    process.pause(options.leaseReads && this.#rng.below(2) === 0);
    scheduler.after(sleepMs, () => {
      if (!this.#isOver) {
        process.resume();
        this.onStale(leader);
      }
    });
    return true;
  }

  /** Makes an election: the leader, if there is one, is cut off. */
  #stepDown(): boolean {
    const { members, options } = this.#world;
    const leader = members.find((member) => member.status()?.isLeader === true);
    if (leader !== undefined) {
      this.#cutOff(leader, options.electionTimeoutMs * (1 + this.#rng.below(4)));
    }
    return true;
  }

  /** A leader in its first moments: some of its entries are out, and others are not. */
  #meetLeader(leader: SimMember): void {
    const { scheduler, options } = this.#world;
    if (options.faults.includes("membership") && this.#rng.below(3) === 0) {
      // Before an entry of its own is committed a leader must not change members.
      scheduler.after(0, () => {
        if (!this.#isOver) {
          this.#operator.actAt(leader);
        }
      });
    }
    if (!this.#awaitsLeader) {
      return;
    }
    this.#awaitsLeader = false;
    scheduler.after(this.#rng.below(40) / 4, () => {
      if (this.#isOver) {
        return;
      }
      this.#world.trace(`${leader.name} falls`);
      if (this.#rng.below(2) === 0) {
        this.#crash(leader, this.#rng.below(2) === 0);
      } else {
        this.#cutOff(leader, options.electionTimeoutMs * (1 + this.#rng.below(6)));
      }
    });
  }

  #cutOff(member: SimMember, forMs: number): void {
    const { members, network, scheduler } = this.#world;
    const setAll = (fault: LinkFault): void => {
      for (const other of members) {
        network.setFault(member.id, other.id, fault);
        network.setFault(other.id, member.id, fault);
      }
    };
    if (!this.#isOver) {
      setAll({ ...healthyLink, cut: true });
    }
    scheduler.after(forMs, () => {
      if (!this.#isOver) {
        setAll(healthyLink);
      }
    });
  }

  /** Whether members have come or gone, or may yet. */
  get hasMovedMembers(): boolean {
    return this.#operator.hasActed;
  }

  #disturbNetwork(kind: FaultKind, victim: SimMember): boolean {
    const { members, network, scheduler, options } = this.#world;
    if (members.length === 1) {
      return false;
    }
    const links = linksOf(kind, members, victim, this.#rng);
    const fault = faultOf(kind, this.#rng, options.electionTimeoutMs);
    this.#world.trace(`${kind}: ${links.map(([from, to]) => `${from.name}>${to.name}`).join(" ")}`);
    for (const [from, to] of links) {
      network.setFault(from.id, to.id, fault);
    }
    scheduler.after(this.#rng.below(12 * options.electionTimeoutMs), () => {
      if (!this.#isOver) {
        for (const [from, to] of links) {
          network.setFault(from.id, to.id, healthyLink);
        }
      }
    });
    return true;
  }
}
