// The clients of this member that are blocked in BLPOP, BZPOPMIN, XREAD and the like.
//
// A client first makes an attempt. If it finds nothing, the log gives it a ticket in the replicated
// wait queue of each of its keys, behind the earlier clients of all members. Every member sees in
// log order what is pushed and who is first. The member of that client makes another attempt for
// it, and only that attempt can take the element. So nothing is taken for a client whose member is
// down.
//
// If a command of this member pushes something for a client of this member, the attempt follows in
// the same entry of the log (`signalReady`). Then nobody sees the element in between, as in Redis.
//
// If the first client does not take its element, other members skip it: they wait a grace period,
// make sure that there is a leader, and wait again. The clients of that member then lose all their
// positions. If it was only slow, it rejoins with the old tickets.
//
// XREAD without a group needs no replicated queue, as all its clients get the same.
//
// A client has one attempt pending at most, so it never takes two elements. If it disconnects or
// times out meanwhile, what the attempt pops is put back (returned-elements.ts).

import { afterAtLeast, type Clock, PassingMap, system } from "../../../base/index.ts";
import { isNothing, type AttemptReply } from "../commands/blocking/attempts.ts";
import type { QueueId, WaitQueueChanges, QueueState } from "../commands/blocking/wait-queues.ts";
import type { Wait } from "../commands/command.ts";
import { wrongType } from "../commands/execution/execution.ts";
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
import { LocalQueues, type LocalQueue } from "./local-queues.ts";
import { ReturnedElements } from "./returned-elements.ts";
import { keyRemovalEvents, type ReadyKey, readyKeyOf, irrelevantEvents } from "./ready-keys.ts";
import { type BlockedClient, isReader, type Outcome, Waiter } from "./waiter.ts";

/** For the first client of a queue to take its element. It is granted twice. */
const graceMs = 500;

type BlockingParts = Pick<Executor, "commands" | "changes" | "waitQueues" | "pause">;

export class BlockedClients {
  readonly #commands: Pick<CommandRunner, "run">;
  readonly #changes: ChangeFeed;
  readonly #log: WaitQueueLog;
  readonly #clock: Pick<Clock, "monotonicMs" | "after">;
  readonly #pause: Pick<Pause, "forWrites">;
  readonly #waiters = new PassingMap<BlockedClient, Waiter>();
  readonly #queues = new LocalQueues<Waiter>();
  readonly #byTicket = new PassingMap<number, Waiter>();
  /** Queues that clients have left. Many leave at once, so they are served in a microtask. */
  #vacated = new Set<LocalQueue<Waiter>>();
  readonly #returned: ReturnedElements;
  /** It never unsubscribes: a failed attempt may still be applied much later. */
  #isSubscribed = false;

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

  /** The number of blocked clients. */
  get count(): number {
    let count = 0;
    for (const { isBlocked } of this.#waiters.values()) {
      count += isBlocked ? 1 : 0;
    }
    return count;
  }

  /** The number of keys that they wait for. */
  get keyCount(): number {
    return this.#queues.keyCount;
  }

  /** The number of keys with a blocked XREADGROUP, which fails when its key is deleted. */
  get groupKeyCount(): number {
    const ofGroups = [...this.#queues.all()].filter(
      ({ head }) => head?.wait.consumerGroup !== undefined,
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
    if (!this.#isSubscribed) {
      this.#isSubscribed = true;
      this.#changes.subscribe((changes, isLate = false) => {
        this.#returned.onChanges(changes, isLate);
        if (this.#waiters.size > 0) {
          this.#onChanges(changes);
        }
      });
    }
    const { databaseIndex } = command;
    const queues = wait.keys.map((key) => this.#queues.join(waiter, databaseIndex, key));
    waiter.queues = queues.length === 1 ? queues : [...new Set(queues)];
    if (wait.timeoutMs !== Number.POSITIVE_INFINITY) {
      waiter.timer = afterAtLeast(this.#clock, wait.timeoutMs, () => this.#end(waiter, nullArray));
    }
    void (isReader(waiter) ? this.#beginReading(waiter) : this.#attempt(waiter));
    return waiter.resolved;
  }

  /** Call it right after proposing commands: it starts attempts for the keys that they push to. */
  signalReady(commands: readonly DataCommand[]): void {
    if (this.#waiters.size === 0) {
      return;
    }
    let counts: Map<LocalQueue<Waiter>, number> | undefined;
    for (const command of commands) {
      const ready = readyKeyOf(command);
      if (ready === undefined) {
        continue;
      }
      for (const queue of this.#queuesFor(ready)) {
        counts ??= new Map();
        counts.set(queue, (counts.get(queue) ?? 0) + ready.count);
      }
    }
    // Pending attempts precede these commands in the log, and get nothing of them.
    counts?.forEach((count, queue) =>
      queue.idleWaitersFor(count).forEach((each) => this.#wake(each)),
    );
  }

  /**
   * After an attempt that may move an element. Many find none, so they all wake the same client.
   */
  #wakeDestination(command: DataCommand): void {
    const ready = readyKeyOf(command);
    for (const { first, head } of ready ? this.#queuesFor(ready) : []) {
      this.#wake(this.#byTicket.get(first?.ticket ?? 0) ?? head);
    }
  }

  /** The queues whose first client is not known to be of another member. */
  #queuesFor({ databaseIndex, key, type }: ReadyKey): readonly LocalQueue<Waiter>[] {
    const queues: LocalQueue<Waiter>[] = [];
    for (const queue of this.#queues.of(databaseIndex, key)) {
      const { first, purpose } = queue;
      const isOwn = first === undefined || first.member === this.#log.memberStart;
      if (isOwn && purpose?.startsWith(type) === true) {
        queues.push(queue);
      }
    }
    return queues;
  }

  #wake(waiter: Waiter | undefined): void {
    if (waiter?.isAttempting === false) {
      void this.#attempt(waiter);
    }
  }

  /**
   * Unblocks it with `reply`, even in its first attempt. Resolves with whether that was its reply.
   */
  async unblock(client: BlockedClient, reply: Reply): Promise<boolean> {
    const waiter = this.#waiters.get(client);
    if (waiter === undefined) {
      return false;
    }
    this.#end(waiter, reply);
    return (await waiter.resolved) === reply;
  }

  /** For a connection that is ending; it still gets the reply to a pending attempt. */
  forget(client: BlockedClient): void {
    const waiter = this.#waiters.get(client);
    if (waiter !== undefined) {
      this.#end(waiter, undefined);
    }
  }

  /** For a closed connection: what a pending attempt pops is put back. */
  lose(client: BlockedClient): void {
    const waiter = this.#waiters.get(client);
    if (waiter !== undefined) {
      waiter.isDisconnected = true;
      this.#end(waiter, undefined);
    }
  }

  /** Ends the wait now, or once the pending attempt has found nothing. */
  #end(waiter: Waiter, outcome: Outcome): void {
    if (waiter.isAttempting) {
      waiter.ending ??= { outcome };
    } else {
      this.#leave(waiter, outcome);
    }
  }

  #leave(waiter: Waiter, outcome: Outcome): void {
    const { client, timer, queues, ticket } = waiter;
    timer?.cancel();
    waiter.claimTimer?.cancel();
    this.#waiters.delete(client);
    const isFirstToLeave = this.#vacated.size === 0;
    for (const queue of queues) {
      const wasFirst = queue.firstClaimerLike(waiter) === waiter;
      this.#queues.leave(waiter, queue);
      this.#vacated.add(queue);
      const next = queue.firstClaimerLike(waiter);
      if (wasFirst && next !== undefined) {
        this.#retry(next);
      }
    }
    if (ticket !== 0) {
      this.#setTicket(waiter, 0);
      this.#log.leave(queues.map((queue) => ({ ticket, ...queueIdOf(queue) })));
    }
    waiter.resolve(outcome);
    if (isFirstToLeave) {
      queueMicrotask(() => {
        const left = this.#vacated;
        this.#vacated = new Set();
        this.#serve(left);
      });
    }
  }

  #setTicket(waiter: Waiter, ticket: number): void {
    this.#byTicket.delete(waiter.ticket);
    waiter.ticket = ticket;
    if (ticket !== 0) {
      this.#byTicket.set(ticket, waiter);
    }
  }

  #onChanges({ events, queueChanges }: Changes): void {
    const touched = new Set<LocalQueue<Waiter>>();
    for (const { eventClass, event, databaseIndex, key } of events) {
      if (irrelevantEvents.has(event)) {
        continue;
      }
      if (event === "xnack") {
        for (const queue of this.#queues.of(databaseIndex, key)) {
          queue.firstClaimers().forEach((waiter) => this.#retry(waiter));
        }
        continue;
      }
      const isRemoval = keyRemovalEvents.has(event);
      const isAnyKey = eventClass === "-";
      for (const queue of isAnyKey ? this.#queues.all() : this.#queues.of(databaseIndex, key)) {
        if (!isRemoval || queue.head?.wait.consumerGroup !== undefined) {
          queue.readyCount = Math.max(1, queue.readyCount);
          touched.add(queue);
        }
      }
      if (isAnyKey && event === "restore") {
        // A snapshot was installed, so the changes of the queues are unknown.
        this.#forgetFirst(undefined);
        this.#rejoin();
      }
    }
    if (queueChanges !== undefined) {
      this.#onQueueChanges(queueChanges, touched);
    }
    this.#serve(touched);
  }

  #onQueueChanges({ changed, passed }: WaitQueueChanges, touched: Set<LocalQueue<Waiter>>): void {
    for (const member of passed) {
      this.#forgetFirst(member).forEach((queue) => touched.add(queue));
      if (member === this.#log.memberStart) {
        this.#rejoin();
      }
    }
    for (const state of changed) {
      const queue = this.#queues.find(state);
      const { first, readyCount } = state;
      if (queue !== undefined) {
        queue.first = first;
        queue.nextTicket = state.nextTicket;
        queue.readyCount = readyCount;
        queue.available = state.available;
        touched.add(queue);
      } else if (readyCount > 0 && first?.member === this.#log.memberStart) {
        // The log gave a ticket to a client that had already gone.
        this.#log.leave([{ ...state, ticket: first.ticket }]);
      }
    }
  }

  /** Forgets the first client where it is of `member`, or of any. Returns these queues. */
  #forgetFirst(member: string | undefined): readonly LocalQueue<Waiter>[] {
    const queues = [...this.#queues.all()].filter(
      ({ first }) => first !== undefined && first.member === (member ?? first.member),
    );
    for (const queue of queues) {
      queue.first = undefined;
      queue.nextTicket = undefined;
    }
    return queues;
  }

  /** All clients may have lost their positions. */
  #rejoin(): void {
    for (const waiter of this.#waiters.values()) {
      if (!isReader(waiter)) {
        this.#retry(waiter);
      }
    }
  }

  #onClaimDue(waiter: Waiter): void {
    if (waiter.queues.some((queue) => queue.firstClaimerLike(waiter) === waiter)) {
      this.#retry(waiter);
    }
  }

  #retry(waiter: Waiter): void {
    waiter.mustRetry = true;
    this.#wake(waiter);
  }

  /** Starts attempts for the first clients of the queues that may have something for them. */
  #serve(queues: Iterable<LocalQueue<Waiter>>): void {
    for (const queue of queues) {
      const { head } = queue;
      if (queue.readyCount === 0 || head === undefined) {
        continue;
      }
      if (queue.purpose !== undefined) {
        this.#serveFirst(queue, head);
      } else if (!head.isAttempting) {
        void this.#readAgain(head, queue);
      }
    }
  }

  #serveFirst(queue: LocalQueue<Waiter>, head: Waiter): void {
    const { first } = queue;
    if (first !== undefined && first.member !== this.#log.memberStart) {
      if (!queue.isWatched) {
        void this.#watch(queue, first);
      }
      return;
    }
    const next = first === undefined ? head : this.#byTicket.get(first.ticket);
    if (next === undefined) {
      // The client is gone, or has not got its ticket yet.
      if (first !== undefined && ![...queue.waiters].some(({ isAttempting }) => isAttempting)) {
        this.#log.leave([{ ...queueIdOf(queue), ticket: first.ticket }]);
      }
      return;
    }
    this.#wake(next);
    // `next` is one of the ready clients, even if it is not the head on this member.
    const count = next === head ? queue.readyCount : queue.readyCount - 1;
    queue.firstWaiters(count).forEach((waiter) => this.#wake(waiter));
  }

  /**
   * Skips the first client of a queue, which is another member's, if it does not take its element.
   */
  async #watch(queue: LocalQueue<Waiter>, first: NonNullable<QueueState["first"]>): Promise<void> {
    const isStuck = (): boolean => queue.readyCount > 0 && queue.first?.ticket === first.ticket;
    const time = (): Promise<void> =>
      new Promise((resolve) => void this.#clock.after(graceMs, resolve));
    queue.isWatched = true;
    await time();
    if (isStuck() && (await this.#hasLeader(queue))) {
      await time();
      if (isStuck()) {
        this.#log.skip({ ...queueIdOf(queue), ...first });
      }
    }
    queue.isWatched = false;
    this.#queues.prune(queue);
    this.#serve([queue]);
  }

  /** Without a leader nobody can take anything. */
  async #hasLeader({ databaseIndex, key }: LocalQueue<Waiter>): Promise<boolean> {
    try {
      await this.#commands.run(system, [{ databaseIndex, name: "type", args: [key] }]);
      return true;
    } catch (error) {
      errorReplyOf(error);
      return false;
    }
  }

  /** Tries to take an element from the keys in whose queues the client is first. */
  async #attempt(waiter: Waiter): Promise<void> {
    const { command, ticket } = waiter;
    waiter.isAttempting = true;
    waiter.mustRetry = false;
    waiter.claimTimer?.cancel();
    const reply = await this.#run(waiter, { ticket, ...command });
    if (Array.isArray(reply)) {
      const [answer, nextTicket, retryMs] = reply as unknown as AttemptReply;
      this.#setTicket(waiter, nextTicket);
      if (retryMs !== undefined) {
        waiter.claimTimer = afterAtLeast(this.#clock, retryMs, () => this.#onClaimDue(waiter));
      }
      this.#onReply(waiter, answer);
    } else {
      this.#onReply(waiter, reply);
    }
  }

  async #beginReading(waiter: Waiter): Promise<void> {
    const { client, command, wait } = waiter;
    waiter.isAttempting = true;
    if (wait.fromNow !== undefined) {
      try {
        const { questions, fixed } = wait.fromNow;
        const asked = questions.map(([name, ...args]) => ({ ...command, name, args }));
        waiter.wait = fixed(await this.#commands.run(client.caller, asked));
      } catch (error) {
        this.#onReply(waiter, errorReplyOf(error));
        return;
      }
    }
    this.#onReply(waiter, await this.#read(waiter, waiter.queues));
  }

  async #readAgain(waiter: Waiter, queue: LocalQueue<Waiter>): Promise<void> {
    const reply = await this.#read(waiter, [queue]);
    // A key of another type is as good as none.
    const isOther = reply instanceof ErrorReply && reply.message === wrongType.message;
    this.#onReply(waiter, isOther ? null : reply);
  }

  #read(waiter: Waiter, queues: readonly LocalQueue<Waiter>[]): Promise<Reply> {
    const { command, wait } = waiter;
    waiter.isAttempting = true;
    for (const queue of queues) {
      queue.readyCount = 0;
    }
    return this.#run(waiter, { ...command, args: wait.argsFor(queues.map(({ key }) => key)) });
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
      this.#wakeDestination(command);
      return (await replies)[0] as Reply;
    } catch (error) {
      return errorReplyOf(error);
    }
  }

  #onReply(waiter: Waiter, reply: Reply): void {
    waiter.isAttempting = false;
    if (!isNothing(reply)) {
      this.#returned.settle(reply, !waiter.isDisconnected);
      this.#leave(waiter, reply);
    } else if (waiter.ending !== undefined) {
      this.#leave(waiter, waiter.ending.outcome);
    } else {
      waiter.isBlocked = true;
      waiter.client.tracked?.end();
      if (waiter.mustRetry) {
        void this.#attempt(waiter);
      } else {
        this.#serve(waiter.queues);
      }
    }
  }
}

function queueIdOf({ databaseIndex, key, purpose = "" }: LocalQueue<Waiter>): QueueId {
  return { databaseIndex, key, purpose };
}
