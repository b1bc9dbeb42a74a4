// Clients of this member that wait for an element: BLPOP, BZPOPMIN and the like.
//
// A client tries to get something when it comes. If there is nothing, the log gives it a place in
// the line of each of its keys, behind the clients that came before it on all members
// (blocking/waiting-lines.ts). Every member hears of all changes in the order of the log: what
// came into a key, and whose turn it is. The member of that client makes it try again, and only
// this try can take the element. So nothing is taken for a client whose member is gone.
//
// When a command of this member brings something for a client of this member, the try follows in
// the same entry of the log (`supply`). Then nobody sees the element in between, as in Redis.
//
// If the first client does not take what is there, others pass it: they give its member some time,
// make sure that there is a leader, and give it the same time again. Then the clients of that
// member lose all their places. If it was only slow, it asks for them again, with the old tickets.
//
// XREAD without a group needs no line, as all its clients get the same.
//
// A client makes one try at a time, so it never takes two elements. It may go while its try is on
// the way to the log, or get a timeout. What the try pops then goes back (returned-elements.ts).

import { afterAtLeast, type Clock, PassingMap, system } from "../../../base/index.ts";
import { isNothing, type TurnReply } from "../commands/blocking/turns.ts";
import type { Line, LineNews, LineState } from "../commands/blocking/waiting-lines.ts";
import type { Wait } from "../commands/command.ts";
import { wrongType } from "../commands/execution.ts";
import type { Pause } from "../executor/pause.ts";
import { errorReplyOf } from "../errors.ts";
import type {
  ChangeFeed,
  Changes,
  CommandRunner,
  DataCommand,
  Executor,
  WaitQueueLog,
} from "../executor/contract.ts";
import { ErrorReply, nullArray, type Reply } from "../resp/reply.ts";
import { Lines, type LocalLine } from "./lines.ts";
import { ReturnedElements } from "./returned-elements.ts";
import { departures, type Supply, supplyOf, vain } from "./supplies.ts";
import { type BlockedClient, isReader, type Outcome, Waiter } from "./waiter.ts";

/** For the first client of a line to take what is there. It has this time twice. */
const patienceMs = 500;

type BlockingParts = Pick<Executor, "commands" | "changes" | "waitQueues" | "pause">;

export class BlockedClients {
  readonly #commands: Pick<CommandRunner, "run">;
  readonly #changes: ChangeFeed;
  readonly #log: WaitQueueLog;
  readonly #clock: Pick<Clock, "monotonicMs" | "after">;
  readonly #pause: Pick<Pause, "forWrites">;
  readonly #waiters = new PassingMap<BlockedClient, Waiter>();
  readonly #lines = new Lines<Waiter>();
  readonly #byTicket = new PassingMap<number, Waiter>();
  /** Lines that clients have left. Many leave at a time, and then all others are looked at. */
  #left = new Set<LocalLine<Waiter>>();
  readonly #returned: ReturnedElements;
  /** From the first wait on, for good: a failed try may still be executed much later. */
  #isFollowing = false;

  constructor(
    { commands, changes, waitQueues, pause }: BlockingParts,
    clock: Pick<Clock, "monotonicMs" | "after">,
  ) {
    this.#commands = commands;
    this.#changes = changes;
    this.#log = waitQueues;
    this.#returned = new ReturnedElements(commands, waitQueues);
    this.#clock = clock;
    this.#pause = pause;
  }

  /** How many wait. */
  get count(): number {
    let count = 0;
    for (const { isBlocked } of this.#waiters.values()) {
      count += isBlocked ? 1 : 0;
    }
    return count;
  }

  /** For how many keys. */
  get keyCount(): number {
    return this.#lines.keyCount;
  }

  /** For how many of these a consumer group is read, whose clients hear when the key is gone. */
  get groupKeyCount(): number {
    const ofGroups = [...this.#lines.all()].filter(
      ({ foremost }) => foremost?.wait.consumerGroup !== undefined,
    );
    return new Set(ofGroups.map(({ name }) => name)).size;
  }

  has(client: BlockedClient): boolean {
    return this.#waiters.get(client)?.isBlocked === true;
  }

  /** Executes `command` when there is something for it. Never rejects. */
  run(client: BlockedClient, command: DataCommand, wait: Wait): Promise<Outcome> {
    const waiter = new Waiter(client, command, wait);
    this.#waiters.set(client, waiter);
    if (!this.#isFollowing) {
      this.#isFollowing = true;
      this.#changes.subscribe((changes, isLate = false) => {
        this.#returned.hear(changes, isLate);
        if (this.#waiters.size > 0) {
          this.#onChanges(changes);
        }
      });
    }
    const { databaseIndex } = command;
    const lines = wait.keys.map((key) => this.#lines.join(waiter, databaseIndex, key));
    waiter.lines = lines.length === 1 ? lines : [...new Set(lines)];
    if (wait.timeoutMs !== Number.POSITIVE_INFINITY) {
      waiter.timer = afterAtLeast(this.#clock, wait.timeoutMs, () => this.#end(waiter, nullArray));
    }
    void (isReader(waiter) ? this.#beginReading(waiter) : this.#take(waiter));
    return waiter.resolved;
  }

  /** To be called right after commands were given to the log. */
  supply(commands: readonly DataCommand[]): void {
    if (this.#waiters.size === 0) {
      return;
    }
    let counts: Map<LocalLine<Waiter>, number> | undefined;
    for (const command of commands) {
      const supply = supplyOf(command);
      if (supply === undefined) {
        continue;
      }
      for (const line of this.#linesFor(supply)) {
        counts ??= new Map();
        counts.set(line, (counts.get(line) ?? 0) + supply.count);
      }
    }
    // Tries that are under way stand before these commands in the log, and get nothing of them.
    counts?.forEach((count, line) => line.restingFor(count).forEach((each) => this.#wake(each)));
  }

  /** After a try that may move an element. Many find none, so they all wake the same client. */
  #passOn(command: DataCommand): void {
    const supply = supplyOf(command);
    for (const { first, foremost } of supply ? this.#linesFor(supply) : []) {
      this.#wake(this.#byTicket.get(first?.ticket ?? 0) ?? foremost);
    }
  }

  /** Those in which no client of another member is known to be the first. */
  #linesFor({ databaseIndex, key, type }: Supply): readonly LocalLine<Waiter>[] {
    const lines: LocalLine<Waiter>[] = [];
    for (const line of this.#lines.of(databaseIndex, key)) {
      const { first, purpose } = line;
      const isOwn = first === undefined || first.member === this.#log.memberStart;
      if (isOwn && purpose?.startsWith(type) === true) {
        lines.push(line);
      }
    }
    return lines;
  }

  #wake(waiter: Waiter | undefined): void {
    if (waiter?.isTrying === false) {
      void this.#take(waiter);
    }
  }

  /**
   * Ends its wait with `reply`, also in its first try. Resolves with whether that was its reply.
   */
  async unblock(client: BlockedClient, reply: Reply): Promise<boolean> {
    const waiter = this.#waiters.get(client);
    if (waiter === undefined) {
      return false;
    }
    this.#end(waiter, reply);
    return (await waiter.resolved) === reply;
  }

  /** Of a connection that shall close; it still gets the answer that is under way. */
  forget(client: BlockedClient): void {
    const waiter = this.#waiters.get(client);
    if (waiter !== undefined) {
      this.#end(waiter, undefined);
    }
  }

  /** Of a connection that is closed: what is popped for it meanwhile goes back. */
  lose(client: BlockedClient): void {
    const waiter = this.#waiters.get(client);
    if (waiter !== undefined) {
      waiter.isLost = true;
      this.#end(waiter, undefined);
    }
  }

  /** Now, or when it is known that the try under way has found nothing. */
  #end(waiter: Waiter, outcome: Outcome): void {
    if (waiter.isTrying) {
      waiter.ending ??= { outcome };
    } else {
      this.#leave(waiter, outcome);
    }
  }

  #leave(waiter: Waiter, outcome: Outcome): void {
    const { client, timer, lines, ticket } = waiter;
    timer?.cancel();
    waiter.claimTimer?.cancel();
    this.#waiters.delete(client);
    const isFirstToLeave = this.#left.size === 0;
    for (const line of lines) {
      const wasFirst = line.firstClaimerLike(waiter) === waiter;
      this.#lines.leave(waiter, line);
      this.#left.add(line);
      const next = line.firstClaimerLike(waiter);
      if (wasFirst && next !== undefined) {
        this.#tryAgain(next);
      }
    }
    if (ticket !== 0) {
      this.#number(waiter, 0);
      this.#log.leave(lines.map((line) => ({ ticket, ...placeIn(line) })));
    }
    waiter.resolve(outcome);
    if (isFirstToLeave) {
      queueMicrotask(() => {
        const left = this.#left;
        this.#left = new Set();
        this.#serve(left);
      });
    }
  }

  #number(waiter: Waiter, ticket: number): void {
    this.#byTicket.delete(waiter.ticket);
    waiter.ticket = ticket;
    if (ticket !== 0) {
      this.#byTicket.set(ticket, waiter);
    }
  }

  #onChanges({ events, lines: news }: Changes): void {
    const touched = new Set<LocalLine<Waiter>>();
    for (const { eventClass, event, databaseIndex, key } of events) {
      if (vain.has(event)) {
        continue;
      }
      if (event === "xnack") {
        for (const line of this.#lines.of(databaseIndex, key)) {
          line.firstClaimers().forEach((waiter) => this.#tryAgain(waiter));
        }
        continue;
      }
      const isDeparture = departures.has(event);
      const isAnyKey = eventClass === "-";
      for (const line of isAnyKey ? this.#lines.all() : this.#lines.of(databaseIndex, key)) {
        if (!isDeparture || line.foremost?.wait.consumerGroup !== undefined) {
          line.turns = Math.max(1, line.turns);
          touched.add(line);
        }
      }
      if (isAnyKey && event === "restore") {
        // This member was not told what happened to the lines.
        this.#forgetTurns(undefined);
        this.#joinAgain();
      }
    }
    if (news !== undefined) {
      this.#hear(news, touched);
    }
    this.#serve(touched);
  }

  #hear({ changed, passed }: LineNews, touched: Set<LocalLine<Waiter>>): void {
    for (const member of passed) {
      this.#forgetTurns(member).forEach((line) => touched.add(line));
      if (member === this.#log.memberStart) {
        this.#joinAgain();
      }
    }
    for (const state of changed) {
      const line = this.#lines.find(state);
      const { first, turns } = state;
      if (line !== undefined) {
        line.first = first;
        line.nextTicket = state.nextTicket;
        line.turns = turns;
        line.available = state.available;
        touched.add(line);
      } else if (turns > 0 && first?.member === this.#log.memberStart) {
        // The log had given a place to a client that was gone, and has not heard of that.
        this.#log.leave([{ ...state, ticket: first.ticket }]);
      }
    }
  }

  /** Where it was the turn of a client of `member`, or of anybody. Returns these lines. */
  #forgetTurns(member: string | undefined): readonly LocalLine<Waiter>[] {
    const lines = [...this.#lines.all()].filter(
      ({ first }) => first !== undefined && first.member === (member ?? first.member),
    );
    for (const line of lines) {
      line.first = undefined;
      line.nextTicket = undefined;
    }
    return lines;
  }

  /** All clients have lost their places, as far as is known. */
  #joinAgain(): void {
    for (const waiter of this.#waiters.values()) {
      if (!isReader(waiter)) {
        this.#tryAgain(waiter);
      }
    }
  }

  #onClaimDue(waiter: Waiter): void {
    if (waiter.lines.some((line) => line.firstClaimerLike(waiter) === waiter)) {
      this.#tryAgain(waiter);
    }
  }

  #tryAgain(waiter: Waiter): void {
    waiter.mustTryAgain = true;
    this.#wake(waiter);
  }

  /** Lets those try whose turn it is, if there may be something and they do not try already. */
  #serve(lines: Iterable<LocalLine<Waiter>>): void {
    for (const line of lines) {
      const { foremost } = line;
      if (line.turns === 0 || foremost === undefined) {
        continue;
      }
      if (line.purpose !== undefined) {
        this.#serveFirst(line, foremost);
      } else if (!foremost.isTrying) {
        void this.#readAgain(foremost, line);
      }
    }
  }

  #serveFirst(line: LocalLine<Waiter>, foremost: Waiter): void {
    const { first } = line;
    if (first !== undefined && first.member !== this.#log.memberStart) {
      if (!line.isWatched) {
        void this.#watch(line, first);
      }
      return;
    }
    const next = first === undefined ? foremost : this.#byTicket.get(first.ticket);
    if (next === undefined) {
      // The client is gone, or it was not told its ticket yet.
      if (first !== undefined && ![...line.waiters].some(({ isTrying }) => isTrying)) {
        this.#log.leave([{ ...placeIn(line), ticket: first.ticket }]);
      }
      return;
    }
    this.#wake(next);
    // `next` has used one of the turns, even if it did not come first to this member.
    const turns = next === foremost ? line.turns : line.turns - 1;
    line.foremostOf(turns).forEach((waiter) => this.#wake(waiter));
  }

  /** Passes the first client of a line, another member's, if it does not take what is there. */
  async #watch(line: LocalLine<Waiter>, first: NonNullable<LineState["first"]>): Promise<void> {
    const isStuck = (): boolean => line.turns > 0 && line.first?.ticket === first.ticket;
    const time = (): Promise<void> =>
      new Promise((resolve) => void this.#clock.after(patienceMs, resolve));
    line.isWatched = true;
    await time();
    if (isStuck() && (await this.#hasLeader(line))) {
      await time();
      if (isStuck()) {
        this.#log.skip({ ...placeIn(line), ...first });
      }
    }
    line.isWatched = false;
    this.#lines.tidy(line);
    this.#serve([line]);
  }

  /** While there is none, nobody can take anything. */
  async #hasLeader({ databaseIndex, key }: LocalLine<Waiter>): Promise<boolean> {
    try {
      await this.#commands.run(system, [{ databaseIndex, name: "type", args: [key] }]);
      return true;
    } catch (error) {
      errorReplyOf(error);
      return false;
    }
  }

  /** Tries to get something from all keys of the client for which it is its turn. */
  async #take(waiter: Waiter): Promise<void> {
    const { command, ticket } = waiter;
    waiter.isTrying = true;
    waiter.mustTryAgain = false;
    waiter.claimTimer?.cancel();
    const reply = await this.#run(waiter, { ticket, ...command });
    if (Array.isArray(reply)) {
      const [answer, nextTicket, retryMs] = reply as unknown as TurnReply;
      this.#number(waiter, nextTicket);
      if (retryMs !== undefined) {
        waiter.claimTimer = afterAtLeast(this.#clock, retryMs, () => this.#onClaimDue(waiter));
      }
      this.#conclude(waiter, answer);
    } else {
      this.#conclude(waiter, reply);
    }
  }

  async #beginReading(waiter: Waiter): Promise<void> {
    const { client, command, wait } = waiter;
    waiter.isTrying = true;
    if (wait.fromNow !== undefined) {
      try {
        const { questions, fixed } = wait.fromNow;
        const asked = questions.map(([name, ...args]) => ({ ...command, name, args }));
        waiter.wait = fixed(await this.#commands.run(client.caller, asked));
      } catch (error) {
        this.#conclude(waiter, errorReplyOf(error));
        return;
      }
    }
    this.#conclude(waiter, await this.#read(waiter, waiter.lines));
  }

  async #readAgain(waiter: Waiter, line: LocalLine<Waiter>): Promise<void> {
    const reply = await this.#read(waiter, [line]);
    // A key of another type is as good as none.
    const isOther = reply instanceof ErrorReply && reply.message === wrongType.message;
    this.#conclude(waiter, isOther ? null : reply);
  }

  #read(waiter: Waiter, lines: readonly LocalLine<Waiter>[]): Promise<Reply> {
    const { command, wait } = waiter;
    waiter.isTrying = true;
    for (const line of lines) {
      line.turns = 0;
    }
    return this.#run(waiter, { ...command, args: wait.argsFor(lines.map(({ key }) => key)) });
  }

  /** Null when the wait has ended before. */
  async #run(waiter: Waiter, command: DataCommand): Promise<Reply> {
    const { client } = waiter;
    try {
      const pause = this.#pause.forWrites();
      if (pause !== undefined) {
        await pause;
      }
      if (waiter.ending !== undefined) {
        return null;
      }
      const onExecuted = client.tracked?.begin([command]);
      const replies = this.#commands.run(client.caller, [command], onExecuted);
      this.#passOn(command);
      return (await replies)[0] as Reply;
    } catch (error) {
      return errorReplyOf(error);
    }
  }

  #conclude(waiter: Waiter, reply: Reply): void {
    waiter.isTrying = false;
    if (!isNothing(reply)) {
      this.#returned.settle(reply, !waiter.isLost);
      this.#leave(waiter, reply);
    } else if (waiter.ending !== undefined) {
      this.#leave(waiter, waiter.ending.outcome);
    } else {
      waiter.isBlocked = true;
      waiter.client.tracked?.end();
      if (waiter.mustTryAgain) {
        void this.#take(waiter);
      } else {
        this.#serve(waiter.lines);
      }
    }
  }
}

function placeIn({ databaseIndex, key, purpose = "" }: LocalLine<Waiter>): Line {
  return { databaseIndex, key, purpose };
}
