// Attacks the leader's lease on reading: cores alone, so that thousands of elections take seconds.
// Clocks run up to a fifth too fast or too slow, messages are late or lost, members restart,
// members and leaders change. Nobody may hold a lease once somebody leads a later term.

import { must, SeededRng, utf8 } from "../../src/base/index.ts";
import type { MemberId } from "../../src/base/index.ts";
import { signOfLifeFrom, signsOfLife } from "../../src/node/loop/keep-alive.ts";
import { bootstrapState, RaftNode } from "../../src/raft/index.ts";
import type { ClockReading, ConfChangeStep, Message, Persist } from "../../src/raft/index.ts";
import { Disk } from "./member.ts";

const tickMs = 100;
const stepKinds: readonly ConfChangeStep["kind"][] = ["addVoter", "addLearner", "remove"];

export interface AttackOptions {
  readonly seed: number;
  /** How much longer a member says that it elects nobody else than it does, milliseconds. */
  readonly exaggeratesMs?: number;
  /** Members forget at a restart that they have heard a leader. */
  readonly forgets?: boolean;
}

interface Machine {
  readonly id: MemberId;
  readonly disk: Disk;
  node: RaftNode;
  electionTicks: number;
  /** How fast its clock runs. */
  rate: number;
  /** The longest that it may have promised before. */
  promiseMs: number;
  life: number;
  /** Which lives of the others have introduced themselves to this one. */
  readonly met: Map<MemberId, number>;
  isUp: boolean;
  write: Persist | undefined;
  /** The latest term that it is known to have led in this life. */
  ledTerm: number;
}

interface Planned {
  readonly atMs: number;
  readonly run: () => void;
}

export class LeaseAttack {
  readonly #options: AttackOptions;
  readonly #rng: SeededRng;
  readonly #machines: Machine[];
  readonly #changes: (readonly ConfChangeStep[])[] = [];
  readonly #cut = new Set<string>();
  /** The next one last. */
  readonly #plan: Planned[] = [];
  #nowMs = 0;
  #lastTerm = 0;
  elections = 0;
  /** Ticks at which a leader held a lease. */
  leases = 0;

  constructor(options: AttackOptions) {
    this.#options = options;
    this.#rng = new SeededRng(options.seed);
    const ids = Array.from(
      { length: this.#rng.below(2) === 0 ? 3 : 5 },
      (_, i) => BigInt(i + 1) as MemberId,
    );
    this.#machines = ids.map((id) => {
      const disk = new Disk(bootstrapState(ids));
      const life = {
        life: 0,
        met: new Map<MemberId, number>(),
        isUp: false,
        write: undefined,
        promiseMs: 0,
        rate: 1,
        ledTerm: 0,
      };
      const node = this.#makeNode(id, disk, 5, 0);
      return { id, disk, node, electionTicks: 5, ...life };
    });
    for (const machine of this.#machines) {
      this.#start(machine);
    }
    this.#disturb();
  }

  /** Throws when a leader would read by a lease although another one leads. */
  run(forMs: number): void {
    while (this.#nowMs < forMs) {
      const next = must(this.#plan.pop());
      this.#nowMs = next.atMs;
      next.run();
      for (const machine of this.#machines) {
        this.#work(machine);
      }
      this.#check();
    }
  }

  #after(ms: number, run: () => void): void {
    const atMs = this.#nowMs + ms;
    const place = this.#plan.findLastIndex((other) => other.atMs > atMs) + 1;
    this.#plan.splice(place, 0, { atMs, run });
  }

  /** As `#after`, unless the machine restarts before. */
  #within(machine: Machine, ms: number, run: () => void): void {
    const { life } = machine;
    this.#after(ms, () => {
      if (machine.isUp && machine.life === life) {
        run();
      }
    });
  }

  #makeNode(self: MemberId, disk: Disk, electionTicks: number, restartPromiseTicks: number) {
    const rng = new SeededRng(this.#rng.below(1_000_000));
    const initial = disk.initial();
    return new RaftNode({
      self,
      rng,
      initial,
      electionTicks,
      keepsPromise: true,
      restartPromiseTicks,
    });
  }

  #start(machine: Machine): void {
    const { id, disk } = machine;
    machine.life++;
    machine.met.clear();
    machine.isUp = true;
    machine.write = undefined;
    machine.ledTerm = 0;
    // At the worst the leader's clock is slow and those of the others are fast.
    machine.rate = this.#rng.below(3) === 0 ? 0.8 : 1.2;
    machine.electionTicks = 5 + 3 * this.#rng.below(2);
    const keptMs = this.#options.forgets === true ? 0 : machine.promiseMs;
    const boundTicks = keptMs === 0 ? 0 : Math.max(machine.electionTicks, keptMs / tickMs + 1);
    machine.promiseMs = Math.max(machine.promiseMs, this.#promiseMsOf(machine));
    machine.node = this.#makeNode(id, disk, machine.electionTicks, boundTicks);
    machine.node.advanceElection(machine.electionTicks - 2);
    this.#tick(machine);
    this.#introduce(machine);
  }

  #promiseMsOf({ electionTicks }: Machine): number {
    return (electionTicks - 1) * tickMs;
  }

  #tick(machine: Machine): void {
    machine.node.tick();
    if (this.#rng.below(4) === 0) {
      this.#send(machine, signsOfLife(machine.node.status()));
    }
    if (this.#rng.below(16) === 0) {
      // Whatever of a large message is still on its way, also from a member that is gone.
      const { id } = must(this.#machines[this.#rng.below(this.#machines.length)]);
      const sign = id === machine.id ? undefined : signOfLifeFrom(id, machine.node.status());
      if (sign !== undefined) {
        machine.node.step(sign);
      }
    }
    this.leases += this.#readsAlone(machine) ? 1 : 0;
    this.#within(machine, tickMs / machine.rate, () => this.#tick(machine));
  }

  /** To everybody and by everybody, as when connections are made; and again now and then. */
  #introduce(machine: Machine): void {
    for (const other of this.#machines) {
      if (other !== machine && other.isUp && !this.#isCut(machine.id, other.id)) {
        this.#tell(machine, other);
        this.#tell(other, machine);
      }
    }
    this.#within(machine, 1_000, () => this.#introduce(machine));
  }

  #tell(from: Machine, to: Machine): void {
    const introduce = this.#introductionOf(from, from.node.status().role !== "leader");
    this.#within(to, this.#rng.below(5), () => introduce(to));
  }

  /** What a member says of itself now; a later life of it is believed more. */
  #introductionOf(from: Machine, follows: boolean): (to: Machine) => void {
    const { id, life } = from;
    const promiseMs = this.#promiseMsOf(from) + (this.#options.exaggeratesMs ?? 0);
    return (to) => {
      if (life >= (to.met.get(id) ?? 0)) {
        to.met.set(id, life);
        to.node.introduced(id, promiseMs, follows);
      }
    };
  }

  #isCut(from: MemberId, to: MemberId): boolean {
    return this.#cut.has(`${from}>${to}`);
  }

  #clockOf({ rate }: Machine): ClockReading {
    return { monotonicMs: this.#nowMs * rate, wallMs: this.#nowMs * rate };
  }

  #work(machine: Machine): void {
    const { node, disk } = machine;
    while (machine.isUp && node.hasReady(machine.write === undefined)) {
      const canPersist = machine.write === undefined;
      const { persist, sendNow, committed } = node.ready(canPersist, true, this.#clockOf(machine));
      this.#send(machine, sendNow);
      for (const { kind, index, data } of committed) {
        if (kind === "confChange") {
          const steps = must(this.#changes[Number(Buffer.from(data).toString())]);
          node.applyConfChange({ steps });
        }
        node.appliedTo(index);
      }
      if (persist !== undefined) {
        machine.write = persist;
        this.#within(machine, this.#rng.below(10), () => {
          machine.write = undefined;
          disk.write(persist, undefined);
          node.persisted();
          this.#send(machine, persist.thenSend);
        });
      }
      // A new leader has an entry to write.
      const { role, term } = node.status();
      machine.ledTerm = role === "leader" ? term : machine.ledTerm;
    }
  }

  /**
   * Before the first message of a life arrives, that life has introduced itself. It may lead by
   * then, and says nothing of that.
   */
  #send(sender: Machine, messages: readonly Message[]): void {
    const { life } = sender;
    const introduce = this.#introductionOf(sender, false);
    for (const message of messages) {
      const { from, to } = message;
      if (!this.#isCut(from, to) && this.#rng.below(50) > 0) {
        const lateMs = this.#rng.below(20) === 0 ? this.#rng.below(800) : this.#rng.below(4);
        this.#after(lateMs, () => {
          const receiver = this.#machines.find(({ id }) => id === to);
          if (receiver?.isUp === true) {
            if (life > (receiver.met.get(from) ?? 0)) {
              introduce(receiver);
            }
            receiver.node.step(message);
          }
        });
      }
    }
  }

  #disturb(): void {
    this.#after(this.#rng.below(1_000), () => {
      this.#harm(must(this.#machines[this.#rng.below(this.#machines.length)]));
      this.#disturb();
    });
  }

  #harm(victim: Machine): void {
    const leader = this.#machines.find(({ isUp, node }) => isUp && node.status().role === "leader");
    switch (this.#rng.below(8)) {
      case 0:
        this.#restart(victim);
        return;
      case 1:
        leader?.node.transferLeadership(victim.id);
        return;
      case 2: {
        const kind = must(stepKinds[this.#rng.below(stepKinds.length)]);
        this.#changes.push([{ kind, member: victim.id }]);
        const data = utf8(String(this.#changes.length - 1));
        leader?.node.proposeConfChange({ steps: must(this.#changes.at(-1)) }, data);
        return;
      }
      case 3:
      case 4:
        if (leader !== undefined && leader !== victim) {
          this.#takeSupport(leader, victim);
        }
        return;
      default:
        this.#cutLinks(leader ?? victim);
    }
  }

  #restart(machine: Machine): void {
    machine.isUp = false;
    this.#after(this.#rng.below(100), () => this.#start(machine));
  }

  /**
   * Just enough others hear the leader, among them `supporter`, which then restarts or does not
   * hear it either. Those who have not heard it for longer want to be elected by then.
   */
  #takeSupport(leader: Machine, supporter: Machine): void {
    const others = this.#machines.filter((each) => each !== leader && each !== supporter);
    const candidates = others.slice(0, (this.#machines.length - 1) / 2);
    this.#cutFor(
      3_000,
      candidates.flatMap((each) => linksBetween(leader, each)),
    );
    this.#after(600 + this.#rng.below(1_500), () => {
      if (this.#rng.below(2) === 0) {
        this.#restart(supporter);
      } else {
        this.#cutFor(1_500, linksBetween(leader, supporter));
      }
    });
  }

  /** Some links of one member, or all of them, in one direction or both. */
  #cutLinks(victim: Machine): void {
    const links = this.#machines.flatMap(({ id }) => [`${id}>${victim.id}`, `${victim.id}>${id}`]);
    const isWhole = this.#rng.below(2) === 0;
    const cut = links.filter(() => isWhole || this.#rng.below(2) === 0);
    this.#cutFor(this.#rng.below(3_000), cut);
  }

  #cutFor(ms: number, links: readonly string[]): void {
    links.forEach((link) => this.#cut.add(link));
    this.#after(ms, () => links.forEach((link) => this.#cut.delete(link)));
  }

  #check(): void {
    const newest = Math.max(...this.#machines.map(({ ledTerm }) => ledTerm));
    this.elections += newest > this.#lastTerm ? 1 : 0;
    this.#lastTerm = Math.max(this.#lastTerm, newest);
    for (const machine of this.#machines) {
      const { id, isUp, ledTerm } = machine;
      if (isUp && ledTerm > 0 && ledTerm < this.#lastTerm && this.#readsAlone(machine)) {
        throw new Error(
          `seed ${this.#options.seed}: ${id} reads by its lease of term ${ledTerm}, and term ` +
            `${this.#lastTerm} has a leader`,
        );
      }
    }
  }

  #readsAlone(machine: Machine): boolean {
    return machine.node.readAtOnce(this.#clockOf(machine)) !== undefined;
  }
}

function linksBetween(a: Machine, b: Machine): readonly string[] {
  return [`${a.id}>${b.id}`, `${b.id}>${a.id}`];
}
