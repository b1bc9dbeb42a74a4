// A model checker: explores every interleaving of a few commands, elections, crashes and losses
// with the messages and writes of three real Raft cores. Breadth first, so that what breaks a
// promise is found by the fewest steps. The promises are those of ledger.ts.
//
// The world begins with a leader whose first command is applied everywhere. A member that has
// something to do does it at once; writes end when the search says so, and each link keeps its
// order. Members are functions of what came in, so two ways on which every member met the same in
// the same order are one state: what members do beside each other counts once.
//
// Where leaders read by leases time passes in steps. In one step clocks that run as fast as they
// may tick once, and a leader's that runs as slowly as it may moves on by two thirds of a tick.

import { assert, must, SeededRng, utf8 } from "../../src/base/index.ts";
import type { MemberId } from "../../src/base/index.ts";
import { bootstrapState } from "../../src/raft/index.ts";
import type { Message } from "../../src/raft/index.ts";
import { Ledger } from "./ledger.ts";
import { imageOf, Member } from "./member.ts";

/** How often each may happen on one way through the world. */
export interface Scope {
  /** Somebody stands for election. */
  readonly campaign: number;
  /** The clock of a member runs for the least election timeout: it hears its leader no more. */
  readonly silence: number;
  /** One tick of a leader: heartbeats. */
  readonly beat: number;
  readonly propose: number;
  /** A voter is removed. */
  readonly change: number;
  readonly read: number;
  /** A member crashes, with its write or without, and is back at once. */
  readonly crash: number;
  /** The next message of a link is lost. */
  readonly lose: number;
  /** Time passes, as far as leases are concerned. */
  readonly pass: number;
  /** A member tells another one whether it leads. */
  readonly meet: number;
}

/** What members promise to a leader that reads by a lease. */
export interface LeaseRules {
  /** They say that they elect nobody else for so long, milliseconds. */
  readonly promiseMs: number;
  /** For so many ticks they keep to it after a restart. */
  readonly restartPromiseTicks: number;
}

export interface SearchResult {
  readonly states: number;
  /** Steps of the longest way that was looked at. */
  readonly depth: number;
  /** Whether there is nothing more to look at within the scope. */
  readonly complete: boolean;
  /** States in which each action was taken first. */
  readonly actions: ReadonlyMap<string, number>;
}

/** A promise broken, and how. */
export class BrokenPromise extends Error {
  readonly way: readonly string[];

  constructor(way: readonly string[], cause: unknown) {
    super(`${String(cause)}\n${way.join("\n")}`, { cause });
    this.way = way;
  }
}

export interface SearchOptions {
  readonly scope: Scope;
  readonly statesMax: number;
  /** Undefined when leaders ask before they read. */
  readonly leases?: LeaseRules | undefined;
  /** What a crash also does to a disk, to show that the search would find it. */
  readonly onCrash?: ((member: Member) => void) | undefined;
}

const electionTicks = 10;
/** The fewest that are possible, for the shortest way to an election. */
const electionTicksWithLeases = 2;
const tickMs = 100;
/** How long a tick of the fastest clock is by the slowest. */
const passMs = (tickMs * 4) / 6;
const ids = [1n, 2n, 3n] as MemberId[];

/** A state, by the way to it. */
interface State {
  readonly parent: State | undefined;
  readonly action: string;
  /** What can happen next. */
  readonly next: readonly string[];
}

class World {
  readonly members: Member[];
  readonly #ledger: Ledger;
  readonly #onCrash: SearchOptions["onCrash"];
  readonly #links = new Map<string, Message[]>();
  readonly #left: Record<keyof Scope, number>;
  /** What came in at each member, in its order. */
  readonly #met: string[] = ids.map(() => "");
  readonly #readAfter = new Map<number, number>();
  #commands = 0;
  #reads = 0;
  #lives = 0;
  readonly #leases: LeaseRules | undefined;
  #nowMs = 0;

  constructor({ scope, onCrash, leases }: SearchOptions) {
    this.#left = { ...scope };
    this.#onCrash = onCrash;
    this.#leases = leases;
    this.#ledger = new Ledger(bootstrapState(ids).conf);
    const options = {
      inflightMessagesMax: 4,
      electionTicks: leases === undefined ? electionTicks : electionTicksWithLeases,
      keepsPromise: leases !== undefined,
      restartPromiseTicks: leases?.restartPromiseTicks,
    };
    this.members = ids.map((id) => new Member(id, this.#rng(), bootstrapState(ids), options));
    this.#introduceAll(true);
    this.#tellTime();
    this.#member(1).node.campaign();
    this.#settle();
    this.#member(1).node.propose(utf8("first"));
    this.#settle();
    if (leases !== undefined) {
      this.#member(1).node.tick();
      this.#settle();
      assert(this.#readsAlone(this.#member(1)), "the leader has no lease to begin with");
    }
    for (const member of this.members) {
      assert(member.state.commands.length === 1, "the world does not begin as it should");
      // What leases depend on is not on the disk, and without waiting for it there are fewer ways.
      member.isSlow = leases === undefined;
    }
    this.#met.fill("");
  }

  /** All that can happen next. */
  actions(): string[] {
    const actions: string[] = [];
    for (const [link, messages] of this.#links) {
      if (messages.length > 0) {
        actions.push(`deliver ${link}`);
        this.#offer(actions, "lose", link);
      }
    }
    for (const member of this.members) {
      const isLeader = member.node.status().role === "leader";
      if (member.writeOut !== undefined) {
        actions.push(`written ${member.id}`);
        this.#offer(actions, "crash", `${member.id} written`);
      }
      this.#offer(actions, "crash", `${member.id}`);
      this.#offer(actions, "read", `${member.id}`);
      if (isLeader) {
        this.#offer(actions, "propose", `${member.id}`);
        this.#offer(actions, "change", `${member.id}`);
        this.#offer(actions, "beat", `${member.id}`);
      } else {
        this.#offer(actions, "campaign", `${member.id}`);
      }
      this.#offer(actions, "silence", `${member.id}`);
      for (const other of this.members.filter((each) => each !== member)) {
        this.#offer(actions, "meet", `${member.id} ${other.id}`);
      }
    }
    this.#offer(actions, "pass", "");
    return actions;
  }

  #offer(actions: string[], kind: keyof Scope, rest: string): void {
    if (this.#left[kind] > 0) {
      actions.push(`${kind} ${rest}`);
    }
  }

  /** Does one of them and checks everything. */
  act(action: string): void {
    const [verb = "", where = "", how = ""] = action.split(" ");
    if (verb in this.#left) {
      this.#left[verb as keyof Scope]--;
    }
    if (verb === "deliver" || verb === "lose") {
      this.#next(where, verb === "deliver", action);
    } else if (verb === "pass") {
      this.#pass();
    } else {
      const member = this.#member(Number(where));
      const told = verb === "meet" ? ` ${this.#member(Number(how)).node.status().role}` : "";
      this.#meet(member, `${action}${told}`);
      this.#do(verb, member, how);
      this.#work(member);
    }
    this.#checkLeases();
  }

  /** Equal for states that are the same. */
  fingerprint(): string {
    return this.#met.join("|");
  }

  #do(verb: string, member: Member, how: string): void {
    const { node } = member;
    switch (verb) {
      case "written":
        this.#send(member.finishWrite());
        break;
      case "campaign":
        node.campaign();
        break;
      case "silence":
        for (let i = 0; i < electionTicks; i++) {
          node.tick();
        }
        break;
      case "beat":
        node.tick();
        break;
      case "meet":
        this.#introduce(this.#member(Number(how)), member, true);
        break;
      case "propose":
        node.propose(utf8(`c${++this.#commands}`));
        break;
      case "change":
        member.proposeChange({ steps: [{ kind: "remove", member: must(ids[2]) }] });
        break;
      case "read":
        this.#readAfter.set(++this.#reads, this.#ledger.length);
        node.readIndex(this.#reads);
        break;
      case "crash":
        member.crash(how === "written" ? "all" : "nothing");
        this.#onCrash?.(member);
        member.restart(this.#rng());
        this.#ledger.restarted(member);
        this.members.forEach((other) => this.#introduce(other, member, false));
        break;
      default:
        assert(false, () => `no such action: ${verb}`);
    }
  }

  /** Leaders tick as `beat` says. At the worst the others ticked right after they heard one. */
  #pass(): void {
    const ticks = this.#nowMs === 0 ? 2 : 1;
    this.#nowMs += passMs;
    this.#tellTime();
    for (const member of this.members) {
      this.#meet(member, "pass");
      for (let i = 0; i < ticks && member.node.status().role !== "leader"; i++) {
        member.node.tick();
      }
      this.#work(member);
    }
  }

  #tellTime(): void {
    if (this.#leases !== undefined) {
      for (const member of this.members) {
        member.now = { monotonicMs: this.#nowMs, wallMs: this.#nowMs };
      }
    }
  }

  #introduceAll(tellsRole: boolean): void {
    for (const from of this.members) {
      this.members.forEach((to) => this.#introduce(from, to, tellsRole));
    }
  }

  /** `from` tells `to` what it promises, and perhaps that it does not lead. */
  #introduce(from: Member, to: Member, tellsRole: boolean): void {
    if (this.#leases !== undefined && from !== to) {
      const follows = tellsRole && from.node.status().role !== "leader";
      to.node.introduced(from.id, this.#leases.promiseMs, follows);
    }
  }

  #readsAlone({ node, now }: Member): boolean {
    return node.readAtOnce(now) !== undefined;
  }

  /** Nobody may read by a lease once somebody leads a later term. */
  #checkLeases(): void {
    if (this.#leases === undefined) {
      return;
    }
    const terms = this.members
      .map(({ node }) => node.status())
      .filter(({ role }) => role === "leader")
      .map(({ term }) => term);
    for (const member of this.members) {
      const isLatest = member.node.status().term >= Math.max(...terms);
      assert(isLatest || !this.#readsAlone(member), "a lease outlasts an election");
    }
  }

  #next(link: string, arrives: boolean, action: string): void {
    const message = must(must(this.#links.get(link)).shift());
    const member = this.#member(Number(message.to));
    this.#meet(member, action);
    if (arrives) {
      member.receive(message, imageOf(message));
      this.#work(member);
    }
  }

  #meet(member: Member, action: string): void {
    const at = Number(member.id) - 1;
    this.#met[at] = `${this.#met[at]};${action}`;
  }

  #work(member: Member): void {
    while (member.hasWork) {
      const { ready, sent } = member.work();
      this.#send(sent);
      for (const { context, index } of ready.reads) {
        assert(index >= must(this.#readAfter.get(context)), "a stale read");
      }
    }
    this.#ledger.check(member, this.members);
  }

  #send(messages: readonly Message[]): void {
    for (const message of messages) {
      this.#ledger.sent(message);
      const link = `${message.from}>${message.to}`;
      const queue = this.#links.get(link);
      if (queue === undefined) {
        this.#links.set(link, [message]);
      } else {
        queue.push(message);
      }
    }
  }

  #settle(): void {
    for (let moved = true; moved;) {
      moved = false;
      for (const member of this.members) {
        this.#work(member);
      }
      for (const [link, messages] of this.#links) {
        while (messages.length > 0) {
          moved = true;
          this.#next(link, true, "");
        }
      }
    }
  }

  #member(id: number): Member {
    return must(this.members[id - 1]);
  }

  #rng(): SeededRng {
    return new SeededRng(++this.#lives);
  }
}

/** The world after those steps. Throws BrokenPromise. */
function worldAfter(search: SearchOptions, way: readonly string[]): World {
  const world = new World(search);
  try {
    for (const action of way) {
      world.act(action);
    }
  } catch (error) {
    throw new BrokenPromise(way, error);
  }
  return world;
}

function wayTo(state: State): string[] {
  const way: string[] = [];
  for (let at = state; at.parent !== undefined; at = at.parent) {
    way.push(at.action);
  }
  return way.reverse();
}

/** Looks at up to `statesMax` states; throws BrokenPromise with the shortest way to one. */
export function searchWorld(search: SearchOptions): SearchResult {
  const known = new Set<string>();
  const actions = new Map<string, number>();
  const next = new World(search).actions();
  let frontier: State[] = [{ parent: undefined, action: "", next }];
  let depth = 0;
  while (frontier.length > 0) {
    const found: State[] = [];
    for (const parent of frontier) {
      const way = wayTo(parent);
      for (const action of parent.next) {
        const world = worldAfter(search, [...way, action]);
        const print = digest(world.fingerprint());
        if (known.has(print)) {
          continue;
        }
        known.add(print);
        found.push({ parent, action, next: world.actions() });
        const verb = must(action.split(" ")[0]);
        actions.set(verb, (actions.get(verb) ?? 0) + 1);
        if (known.size >= search.statesMax) {
          return { states: known.size, depth: depth + 1, complete: false, actions };
        }
      }
    }
    frontier = found;
    depth += found.length > 0 ? 1 : 0;
  }
  return { states: known.size, depth, complete: true, actions };
}

/** 64 bits of a text, by two hashes in the manner of FNV-1a with other primes. */
function digest(text: string): string {
  let a = 0x811c9dc5;
  let b = 0x1b873593;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    a = Math.imul(a ^ code, 0x01000193);
    b = Math.imul(b ^ code, 0x85ebca6b);
    b ^= b >>> 13;
  }
  return String.fromCharCode(a >>> 16, a & 0xffff, b >>> 16, b & 0xffff);
}
