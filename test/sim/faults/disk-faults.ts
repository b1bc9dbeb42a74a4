// Disk faults: read and write errors, corruption at rest, loss, and rollback to an older copy.

import type { Rng } from "../../../src/base/index.ts";
import type { VirtualDisk } from "../devices/disk.ts";
import type { SimMember } from "../member.ts";
import type { World } from "../world.ts";

type Disturbance = "slowDisk" | "diskFull" | "writeError" | "readError";

/** Copies of disks are made about this often, milliseconds. */
const copyEveryMs = 4_000;

export class DiskFaults {
  readonly #world: World;
  readonly #rng: Rng;
  readonly #crash: (member: SimMember) => void;
  readonly #isSettled: () => boolean;
  /** As an operator makes them while the members run. */
  readonly #copies = new Map<SimMember, VirtualDisk>();

  /** `crash` ends a member, which starts again later; `isSettled`: nobody changes the members. */
  constructor(
    world: World,
    rng: Rng,
    crash: (member: SimMember) => void,
    isSettled: () => boolean,
  ) {
    this.#world = world;
    this.#rng = rng;
    this.#crash = crash;
    this.#isSettled = isSettled;
  }

  /** Copies a disk now and then. */
  begin(): void {
    const { members, scheduler } = this.#world;
    scheduler.after(this.#rng.below(2 * copyEveryMs), () => {
      const member = members[this.#rng.below(members.length)] as SimMember;
      const { voters } = this.#world.ledger.membership.confState;
      if (member.isSound && member.disk.logIsReadable() && voters.length > 1) {
        this.#copies.set(member, member.disk.copy());
      }
      this.begin();
    });
  }

  disturb(member: SimMember, kind: Disturbance): boolean {
    const { device } = member;
    if (device === undefined) {
      return false;
    }
    this.#world.trace(`${member.name} gets ${kind}`);
    if (kind === "slowDisk") {
      device.slowMs = 5 + this.#rng.below(2 * this.#world.options.electionTimeoutMs);
      this.#world.scheduler.after(this.#rng.below(10_000), () => {
        device.slowMs = 0;
      });
      return true;
    }
    member.mayFail = true;
    if (kind === "diskFull") {
      device.isFull = true;
    } else if (kind === "readError") {
      device.failsReads = true;
      // Much is in memory: the log is read at the next start only.
      if (this.#rng.below(2) === 0) {
        member.failsNextStart = true;
        this.#crash(member);
      }
    } else {
      device.failNext = true;
    }
    return true;
  }

  /** Damage to what is at rest. */
  rot(member: SimMember, kind: "logRot" | "stateRot"): boolean {
    if (!this.#maySpare(member)) {
      return false;
    }
    this.#crash(member);
    const done =
      kind === "logRot" ? member.disk.rotLog(this.#rng) : member.disk.rotState(this.#rng);
    if (done) {
      member.isSuspect = true;
      this.#world.trace(`${member.name} has ${kind}`);
    }
    return done;
  }

  /** The whole disk is empty, or the log alone. Whoever never met the member could not tell. */
  lose(member: SimMember): boolean {
    const isKnown = this.#others(member).every((other) => other.disk.peer(member.id) !== undefined);
    const empty = this.#world.emptyDisk(member);
    if (!isKnown || votesAlone(empty) || !this.#maySpare(member)) {
      return false;
    }
    this.#crash(member);
    const losesAll = this.#rng.below(4) > 0;
    this.#world.trace(`${member.name} loses its ${losesAll ? "disk" : "log"}`);
    this.#world.replaceDisk(member, losesAll ? empty : member.disk.withLogOf(empty));
    return true;
  }

  /** An older copy takes the place of some member's disk, or of its log alone. */
  setBack(): boolean {
    const found = [...this.#copies].find(
      ([member, copy]) =>
        !votesAlone(copy) && this.#maySpare(member) && this.#isKnownOlder(member, copy),
    );
    if (found === undefined) {
      return false;
    }
    const [member, copy] = found;
    this.#copies.delete(member);
    this.#crash(member);
    const isWhole = copy.start === member.disk.start || this.#rng.below(4) > 0;
    this.#world.trace(`${member.name} gets an older ${isWhole ? "disk" : "log"}`);
    this.#world.replaceDisk(member, isWhole ? copy : member.disk.withLogOf(copy));
    return true;
  }

  /** A copy that is newer than what the others know of the member cannot be told from the disk. */
  #isKnownOlder(member: SimMember, copy: VirtualDisk): boolean {
    return this.#others(member).every(({ disk }) => {
      const known = disk.peer(member.id);
      const lastIndex = copy.durable.lastIndex;
      return known !== undefined && (known.start > copy.start || known.logIndex > lastIndex);
    });
  }

  #others(member: SimMember): SimMember[] {
    return this.#world.members.filter((other) => other !== member && other.isSound);
  }

  /** Harm comes to a minority of the voters at most. */
  #maySpare(member: SimMember): boolean {
    const { members, ledger } = this.#world;
    const { voters, votersOutgoing, learners } = ledger.membership.confState;
    const unsound = members.filter((each) => voters.includes(each.id) && !each.isSound);
    const room = Math.floor((voters.length - 1) / 2) - unsound.length;
    const isListed = voters.includes(member.id) || learners.includes(member.id);
    const isSettled = votersOutgoing.length === 0 && this.#isSettled();
    return room > 0 && isSettled && isListed && member.isSound;
  }
}

/** On such a disk a member is a cluster of its own again, and asks nobody. */
function votesAlone({ durable }: VirtualDisk): boolean {
  return durable.snapshot?.conf.voters.length === 1;
}
