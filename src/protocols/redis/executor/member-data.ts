// The data of Redis clients in the replicated state of a member.

import {
  type Caller,
  type Clock,
  idToHex,
  isUnavailable,
  nobody,
  PassingMap,
  release03Level,
  type Rng,
  system,
} from "../../../base/index.ts";
import type { KeyRange, NodeHandle } from "../../../node/handle.ts";
import type { LargeReplies } from "../../../net/listener/index.ts";
import { GatheredWrites, type OnReplies } from "../../../admission/index.ts";
import {
  type DataReader,
  type ExpiringKeys,
  expiringKeys,
  KeySpace,
} from "../../../state/keyspace/index.ts";
import type { RedisPlace, RedisTransaction } from "../../../wire/index.ts";
import { LeftPlaces } from "../blocking/left-places.ts";
import { changesData, isAlwaysRead, isJoined, isOfOneKey, isScript } from "./command-kinds.ts";
import type { Command } from "../commands/command.ts";
import { loggedCommands as known } from "../commands/index.ts";
import { tooLarge } from "../commands/limits.ts";
import { usageOf } from "../commands/keys/memory-usage.ts";
import { rangeOfKey, rangesOf, refusalOfMessages, rightsOf } from "../commands/rights.ts";
import type { ScriptEngine } from "../commands/scripts/script-engine.ts";
import type { RedisOutcome } from "../commands/transaction.ts";
import { areUnchanged, lookAt } from "../commands/watching.ts";
import type {
  DataAccess,
  DataCommand,
  Happened,
  Lookups,
  Message,
  OnExecuted,
  OnMissed,
  Place,
  Subscribers,
  WatchedKey,
} from "./data-access.ts";
import { abortedBy, abortOf, errorReplyOf } from "../errors.ts";
import {
  firstDenialOf,
  Gate,
  noPermission,
  noRefusals,
  type Refusals,
  withTransactions,
} from "./gate.ts";
import { GatheredMessages } from "./gathered-messages.ts";
import { happenedIn } from "./happened.ts";
import { LargeResults } from "./large-results.ts";
import { LogEntries } from "./log-entries.ts";
import { MemberReads, type Read, type Replies, runAll } from "./member-reads.ts";
import { Pause } from "../connection/pause.ts";
import { writeToEnd } from "./postponed-writes.ts";
import { QueryAnswers } from "./query-answers.ts";
import { reachOf } from "./reach.ts";
import { ReadOnlyScripts } from "./read-only-scripts.ts";
import { retryInSteps } from "./refused-writes.ts";
import type { Reply } from "../resp/reply.ts";
import { luaEngine } from "../scripting/engine.ts";
import { runWith, stepMax } from "./step-size.ts";

/** For the reads of a pipeline. What is loaded beyond might be evicted before its turn. */
const loadedAheadBytesMax = 16 * 1024 * 1024;

/** Of a transaction whose watched keys have only seemed changed. */
const attemptsMax = 8;

const noRanges: readonly KeyRange[] = [];

export class MemberData implements DataAccess {
  streamNodeEntries = 0;
  streamNodeBytes = 0;
  followersMin = 0;
  /** A command that reads more keys or elements does it in steps. */
  elementsAtOnceMax = 8_192;
  readonly pause: Pause;
  readonly #gate: Gate;
  readonly #reads: MemberReads;
  readonly #handle: NodeHandle;
  readonly #rng: Rng;
  readonly #answers: QueryAnswers;
  readonly #writes: GatheredWrites<DataCommand, Reply>;
  readonly #entries: LogEntries;
  readonly #scripts: ReadOnlyScripts;
  readonly #results: LargeResults;
  readonly #messages: GatheredMessages;
  /** Of the writes under way those of which somebody wants to know when they are executed. */
  readonly #observed = new PassingMap<
    DataCommand,
    { readonly at: number; readonly onExecuted: OnExecuted }
  >();
  readonly #clock: Pick<Clock, "soon" | "monotonicMs">;
  #memberStart: string | undefined;
  readonly #left: LeftPlaces;

  /**
   * Only requests of few words may be larger than `requestBytesMax`. `scripts` runs those that
   * only read. Without `large` no reply waits for memory.
   */
  constructor(
    handle: NodeHandle,
    rng: Rng,
    clock: Pick<Clock, "soon" | "after" | "monotonicMs">,
    requestBytesMax: number = Number.POSITIVE_INFINITY,
    scripts: ScriptEngine = luaEngine,
    large?: LargeReplies,
  ) {
    this.#handle = handle;
    this.#rng = rng;
    this.#answers = new QueryAnswers(requestBytesMax, () => handle.status().safeFollowerCount);
    this.#gate = new Gate(handle, this);
    this.#reads = new MemberReads(handle, this, rng, scripts, large);
    this.pause = new Pause(clock, (command) => this.#runAlone(command));
    this.#entries = new LogEntries({
      handle,
      rng,
      requestBytesMax,
      member: this,
      gate: this.#gate,
      reads: this.#reads,
      answers: this.#answers,
    });
    this.#scripts = new ReadOnlyScripts(handle, this.#entries, this.#answers);
    this.#results = new LargeResults(this, this.#reads, requestBytesMax);
    this.#clock = clock;
    this.#left = new LeftPlaces(clock, (left) => this.#entries.execute(system, { left }));
    const soon = (callback: () => void): void => {
      clock.soon(callback);
      handle.operations.expectCommands();
    };
    this.#writes = new GatheredWrites(
      {
        execute: (...entry) => this.#write(...entry),
        bytesOf: reachOf,
        isJoined,
        // A script that needs answers is sent again, with all behind it in its entry.
        isInOrder: (commands) => handle.status().isLeader && !commands.some(isScript),
      },
      soon,
      requestBytesMax,
    );
    this.#messages = new GatheredMessages(
      (caller, messages) => this.#entries.execute(caller, { messages }),
      noPermission,
      soon,
      requestBytesMax,
    );
  }

  get lookups(): Lookups {
    return this.#reads.lookups;
  }

  get memberStart(): string {
    this.#memberStart ??= `${idToHex(this.#handle.status().memberId)}.${this.#rng.below(2 ** 32)}`;
    return this.#memberStart;
  }

  useSubscribers(subscribers: Subscribers): void {
    this.#answers.subscribers = subscribers;
  }

  followMisses(listener: OnMissed): void {
    this.#reads.onMissed = listener;
  }

  leave(places: readonly Place[]): void {
    for (const { databaseIndex, key, purpose, ticket } of places) {
      this.#left.add({ databaseIndex, key, purpose, ticket, member: this.memberStart });
    }
  }

  pass(place: RedisPlace): void {
    // Whoever watches the line tries again.
    this.#entries.execute(system, { passed: [place] }).catch(errorReplyOf);
  }

  replyAtOnce(command: DataCommand, caller: Caller = nobody): Reply | undefined {
    const { databaseIndex, name, args, touches, recheck } = command;
    const isPlain = name === "get" && touches !== false && recheck?.() === undefined;
    return isPlain ? this.#reads.string(caller, databaseIndex, args[0] as Uint8Array) : undefined;
  }

  run(
    caller: Caller,
    commands: readonly DataCommand[],
    onExecuted?: OnExecuted,
    readsMsMax = Number.POSITIVE_INFINITY,
    onReplies?: OnReplies<Reply>,
  ): readonly Reply[] | Promise<readonly Reply[]> {
    if (!this.#handle.auth.enabled && commands.every(isAlwaysRead)) {
      return this.#read(caller, commands, onExecuted, readsMsMax);
    }
    const refusals = this.#gate.refusalsOf(caller, commands);
    const wait = this.#gate.waitFor(commands, refusals);
    if (wait !== undefined) {
      return wait.then(() => this.run(caller, commands, onExecuted, readsMsMax, onReplies));
    }
    if (refusals !== noRefusals) {
      const all = withTransactions(commands, refusals);
      return this.#runPermitted(caller, commands, all, onExecuted, readsMsMax);
    }
    if (!commands.some(changesData)) {
      return this.#read(caller, commands, onExecuted, readsMsMax);
    }
    return this.#addWrites(caller, commands, onExecuted, onReplies);
  }

  /** A command of the member itself that must not share an entry with those of clients. */
  async #runAlone(command: DataCommand): Promise<readonly Reply[]> {
    return changesData(command) && this.#handle.features.level >= release03Level
      ? ((await this.#entries.execute(system, { commands: [command] })).replies ?? [])
      : this.run(system, [command]);
  }

  #addWrites(
    caller: Caller,
    commands: readonly DataCommand[],
    onExecuted: OnExecuted | undefined,
    onReplies: OnReplies<Reply> | undefined,
    isStep = false,
  ): Promise<readonly Reply[]> {
    const write = (first: number, onSome?: OnReplies<Reply>): Promise<readonly Reply[]> => {
      const rest = first === 0 ? commands : commands.slice(first);
      if (onExecuted !== undefined) {
        rest.forEach((command, at) => this.#observed.set(command, { at: first + at, onExecuted }));
      }
      if (rest[0]?.ticket !== undefined) {
        // A client that waits overtakes neither what it waits for nor another one.
        this.#writes.closeOthers(caller);
      }
      return this.#writes.add(caller, rest, onSome);
    };
    const nextTurn = (): Promise<void> => new Promise((resolve) => this.#clock.soon(resolve));
    const onRefused = (at: number): Promise<Reply> | Reply => {
      const onStep: OnExecuted | undefined =
        onExecuted && ((_, ...rest) => onExecuted(at, ...rest));
      return isStep ? tooLarge : this.#inSteps(caller, commands[at] as DataCommand, onStep);
    };
    return writeToEnd({ write, nextTurn, onRefused }, onReplies);
  }

  /** In one entry, with commands of other connections. */
  async #write(
    caller: Caller,
    commands: readonly DataCommand[],
    onSome: (replies: readonly Reply[]) => void,
    isContinued: boolean,
  ): Promise<readonly Reply[]> {
    const replies: Reply[] = [];
    try {
      await this.#entries.pipeline(caller, commands, !isContinued, (outcome) => {
        this.#tellExecuted(commands, replies.length, outcome);
        replies.push(...(outcome.replies as readonly Reply[]));
        if (replies.length < commands.length) {
          onSome(replies);
        }
      });
      return replies;
    } finally {
      if (this.#observed.size > 0) {
        commands.forEach((command) => this.#observed.delete(command));
      }
    }
  }

  /** `outcome` is that of the commands from `first` on. */
  #tellExecuted(commands: readonly DataCommand[], first: number, outcome: RedisOutcome): void {
    if (this.#observed.size > 0) {
      outcome.replies?.forEach((_, index) => {
        const observed = this.#observed.get(commands[first + index] as DataCommand);
        observed?.onExecuted(observed.at, outcome, index, outcome.called);
      });
    }
  }

  /** What was too much work for one entry of the log. */
  async #inSteps(
    caller: Caller,
    command: DataCommand,
    onExecuted: OnExecuted | undefined,
  ): Promise<Reply> {
    if (!changesData(command) && !isJoined(command)) {
      return (await this.#read(caller, [command], onExecuted))[0] as Reply;
    }
    const run = runWith(async (name, args) => {
      const part = { ...command, name, args };
      const replies = changesData(part)
        ? this.#addWrites(caller, [part], onExecuted, undefined, true)
        : this.#read(caller, [part], undefined);
      return (await replies)[0] as Reply;
    });
    const store = () =>
      this.#results.store(caller, command, onExecuted, () => run(command.name, command.args));
    return retryInSteps(run, command, stepMax, store);
  }

  /** What is refused has its error, and the rest is executed. */
  async #runPermitted(
    caller: Caller,
    commands: readonly DataCommand[],
    refusals: Refusals,
    onExecuted: OnExecuted | undefined,
    readsMsMax: number,
  ): Promise<readonly Reply[]> {
    const places = [...commands.keys()].filter((at) => refusals[at] === undefined);
    const permitted = places.map((at) => commands[at] as DataCommand);
    const onPermitted: OnExecuted | undefined =
      onExecuted && ((at, ...rest) => onExecuted(places[at] as number, ...rest));
    const replies =
      permitted.length === 0
        ? []
        : [...(await this.run(caller, permitted, onPermitted, readsMsMax))];
    const answered = refusals.slice(0, places[replies.length]);
    return answered.map((refusal) => refusal ?? (replies.shift() as Reply));
  }

  #read(
    caller: Caller,
    commands: readonly DataCommand[],
    onExecuted: OnExecuted | undefined,
    msMax = Number.POSITIVE_INFINITY,
  ): readonly Reply[] | Promise<readonly Reply[]> {
    return this.#readBy(caller, commands, (execution) => {
      const untilMs = this.#clock.monotonicMs() + msMax;
      const isOver = (): boolean =>
        Number.isFinite(msMax) &&
        (execution.isVeryLong ||
          execution.deferred !== undefined ||
          execution.hasQueried ||
          (execution.keySpace.reader.missingBytes ?? 0) > loadedAheadBytesMax ||
          this.#clock.monotonicMs() > untilMs);
      return runAll(execution, commands, onExecuted, isOver);
    });
  }

  #readBy<T extends Replies>(
    caller: Caller,
    commands: readonly DataCommand[],
    read: Read<T>,
  ): T | Promise<T> {
    return commands.some(isScript)
      ? this.#scripts.run(commands, read, (attempt) => this.#readOnce(caller, commands, attempt))
      : this.#readOnce(caller, commands, read);
  }

  #readOnce<T extends Replies>(
    caller: Caller,
    commands: readonly DataCommand[],
    read: Read<T>,
  ): T | Promise<T> {
    const { auth } = this.#handle;
    const rangesOfCommand = ({ databaseIndex, name, args }: DataCommand): readonly KeyRange[] =>
      rangesOf(known.get(name) as Command, databaseIndex, args);
    const ranges = auth.enabled ? commands.flatMap(rangesOfCommand) : noRanges;
    const checked: Read<T> = (execution) => {
      const denial = firstDenialOf(commands);
      return denial === undefined ? read(execution) : (commands.map((): Reply => denial) as T);
    };
    return this.#reads.replies(
      caller,
      ranges,
      checked,
      isOfOneKey(commands),
      commands[0]?.requester,
    );
  }

  async transact(
    caller: Caller,
    commands: readonly DataCommand[],
    watched: readonly WatchedKey[],
    onExecuted?: OnExecuted,
    messages: readonly Message[] = [],
    areStillMissing: () => boolean = () => false,
  ): Promise<readonly Reply[] | undefined> {
    const { dataReads } = this.#handle;
    // What is made and deleted while the transaction waits for room counts as a change.
    const seen = () => watched.map((key) => ({ missingUntil: dataReads.revision, ...key }));
    const isAsSeen = (reader: DataReader): boolean => areUnchanged(new KeySpace(reader), seen());
    for (let attempt = 1; ; attempt++) {
      const replies = await this.#transact(
        caller,
        commands,
        { watched: seen(), messages },
        onExecuted,
      );
      const abort = replies && abortOf(replies);
      if (abort !== undefined) {
        throw abort;
      }
      // A compaction, or the removal of an expired key, may look like a change of a missing key.
      const isInDoubt = replies === undefined && attempt < attemptsMax && areStillMissing();
      if (
        !isInDoubt ||
        !(await dataReads.read(system, noRanges, false, isAsSeen)) ||
        !areStillMissing()
      ) {
        return replies;
      }
    }
  }

  async #transact(
    caller: Caller,
    commands: readonly DataCommand[],
    rest: Pick<RedisTransaction, "watched" | "messages">,
    onExecuted: OnExecuted | undefined,
  ): Promise<readonly Reply[] | undefined> {
    const refusals = commands.map((command) => this.#gate.refusalOf(caller, command));
    const wait = this.#gate.waitFor(commands, refusals);
    if (wait !== undefined) {
      await wait;
      return this.#transact(caller, commands, rest, onExecuted);
    }
    const { auth } = this.#handle;
    const { watched, messages } = rest;
    const mayPublish = !auth.enabled || !refusalOfMessages(rightsOf(auth, caller), messages);
    const refusal = mayPublish ? refusals.find((each) => each !== undefined) : noPermission;
    if (refusal !== undefined) {
      throw abortedBy(refusal);
    }
    if (messages.length === 0 && !commands.some(changesData)) {
      // It costs no entry of the log then.
      return this.#readBy(caller, commands, (execution) =>
        areUnchanged(execution.keySpace, watched)
          ? runAll(execution, commands, onExecuted)
          : undefined,
      );
    }
    const outcome = await this.#entries.transaction(caller, { commands, ...rest });
    if (onExecuted !== undefined) {
      commands.forEach((_, at) => onExecuted(at, outcome, at, outcome.called));
    }
    return outcome.replies;
  }

  async watch(
    caller: Caller,
    databaseIndex: number,
    keys: readonly Uint8Array[],
    onLook?: () => void,
  ): Promise<readonly WatchedKey[]> {
    const ranges = keys.map((key) => rangeOfKey(databaseIndex, key));
    const look = async (linearizable: boolean): Promise<readonly WatchedKey[]> =>
      this.#handle.dataReads.read(caller, ranges, linearizable, (data, _, horizon) => {
        onLook?.();
        const keySpace = new KeySpace(data).within(horizon);
        return keys.map((key) => lookAt(keySpace, databaseIndex, key));
      });
    // Clients that do not wait for this reply would go on unguarded. An old revision is safe: it
    // can only abort the transaction.
    return look(true).catch((error: unknown) =>
      isUnavailable(error) ? look(false) : Promise.reject(error),
    );
  }

  async usage(
    caller: Caller,
    databaseIndex: number,
    key: Uint8Array,
    samples: number,
  ): Promise<number | null> {
    return this.#reads.run(caller, [rangeOfKey(databaseIndex, key)], ({ keySpace }) =>
      usageOf(keySpace.database(databaseIndex), key, samples),
    );
  }

  async expiringKeys(caller: Caller): Promise<ReadonlyMap<number, ExpiringKeys>> {
    return this.#reads.run(caller, noRanges, ({ nowMs, keySpace }) =>
      expiringKeys(keySpace, nowMs),
    );
  }

  publish(caller: Caller, message: Message): Promise<void> {
    return this.#messages.publish(caller, message);
  }

  follow(listener: (happened: Happened, isLate?: boolean) => void): () => void {
    return this.#handle.dataChanges.subscribe((result, isLate) => {
      const happened = happenedIn(result);
      if (happened !== undefined) {
        listener(happened, isLate);
      }
    });
  }
}
