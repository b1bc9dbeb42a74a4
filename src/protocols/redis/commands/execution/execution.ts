// Executes commands one after the other on the keyspace of one transaction or read, and collects
// their events and messages.

import { equalBytes, newestFeatureLevel, release03Level } from "../../../../base/index.ts";
import {
  Abort,
  databasesMax,
  type KeySpace,
  noWorkLimits,
  type Replica,
  TooMuchWork,
  type Work,
  WrongTypeError,
} from "../../../../state/keyspace/index.ts";
import type { RedisMessage, RedisTransaction } from "../../../../wire/index.ts";
import { NameMap } from "../../name-map.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { seededRandom } from "./seeded-random.ts";
import type {
  Command,
  CommandContext,
  ConnectionCommandSpec,
  Deferring,
  EventClass,
  KeyPermissions,
  LongRead,
  Notify,
  ScriptRuntime,
  ScriptEnvironment,
} from "../command.ts";
import { commandAt, loggedCommandAt } from "../index.ts";
import { KeyUses } from "./key-uses.ts";
import { abortAt, readLimits, readTransactionLimits, tooLarge, writeLimitsAt } from "../limits.ts";
import { channelKey, likelyChannels } from "../publishing.ts";
import { release02ConnectionCommand } from "../release-0-2/script-commands.ts";
import { abortStep, guardReplica } from "../replica.ts";
import { CalledCommands } from "../scripts/called-commands.ts";
import { type Answered, MemberQueries, type Query } from "../scripts/member-queries.ts";
import type { ScriptEngine } from "../scripts/engine.ts";
import { ScriptLoads } from "../scripts/load-costs.ts";
import { calledCommand } from "../spec.ts";

export const wrongType: ErrorReply = new ErrorReply(
  "WRONGTYPE Operation against a key holding the wrong kind of value",
);

/** Work units after which a pipeline yields to the event loop. */
const pipelineWorkMax = 200_000;
/** Work units after which it yields to other log entries: some twenty milliseconds. */
const entryWorkMax = 2_000_000;

export interface KeyEvent {
  readonly eventClass: EventClass;
  readonly event: string;
  readonly key: Uint8Array;
  readonly databaseIndex: number;
}

export interface PlacedMessage extends RedisMessage {
  /** How many events came before it; all of them unless told. */
  readonly eventCount?: number;
}

/** What the proposing member has put into the entry beside the commands. */
export type Sender = Pick<
  RedisTransaction,
  | "isFull"
  | "streamNodeEntries"
  | "streamNodeBytes"
  | "lacksFollowers"
  | "receivers"
  | "countedWords"
  | keyof Answered
>;
export const usualSender: Sender = {
  isFull: false,
  streamNodeEntries: 0,
  streamNodeBytes: 0,
  lacksFollowers: false,
  receivers: [],
  countedWords: 0,
  answers: [],
  mayQuery: false,
};

/** As in `OperationContext`. */
interface Limits {
  /** The newest one unless given. */
  readonly featureLevel?: number;
  /** The same unless given. */
  readonly clusterLevel?: number;
  readonly user?: string;
  readonly permissions?: KeyPermissions | undefined;
  readonly acl?: ScriptEnvironment["acl"];
  /** Set by a read that can continue in chunks (../long-reads.ts). */
  readonly elementsAtOnceMax?: number | undefined;
}

export interface DeferredRead {
  readonly read: LongRead;
  /** How many commands were run before its own. */
  readonly at: number;
  readonly databaseIndex: number;
}

export class Execution implements ScriptEnvironment, Deferring {
  readonly events: KeyEvent[] = [];
  readonly messages: PlacedMessage[] = [];
  readonly keySpace: KeySpace;
  readonly nowMs: number;
  readonly engine: ScriptEngine;
  readonly permissions: KeyPermissions | undefined;
  readonly acl: ScriptEnvironment["acl"];
  /** The keyspace reports keys to it, and this class the commands that use them. */
  readonly uses: KeyUses;
  readonly elementsAtOnceMax: number;
  deferred: DeferredRead[] | undefined;
  /** In the log: a replica that the commands must leave alone, or "step" for those of its owner. */
  replica: Replica | "step" | undefined;
  #commandCount = 0;
  readonly #sender: Sender;
  readonly #connectionCommands: ScriptRuntime["connectionCommands"];
  /** Cached: the next command mostly needs the same. */
  #context: CommandContext | undefined;
  #called: CalledCommands | undefined;
  #loads: ScriptLoads | undefined;
  #receivers: ReadonlyMap<string, number> | undefined;
  #unknownScripts: Map<string, Uint8Array> | undefined;
  #queries: MemberQueries | undefined;
  /** Of the command that is run. */
  #args: readonly Uint8Array[] | undefined;
  /** Lua's, which it counts by itself. */
  #scriptWork = 0;
  readonly #clusterLevel: number;
  readonly #user: string;
  readonly random: () => number;

  /** `nowMs` is the clock of the state, or later in a read. */
  constructor(
    keySpace: KeySpace,
    nowMs: number,
    seed: number,
    { engine, connectionCommands }: ScriptRuntime,
    sender: Sender = usualSender,
    {
      featureLevel = newestFeatureLevel,
      clusterLevel,
      user = "",
      permissions,
      acl,
      elementsAtOnceMax,
    }: Limits = {},
    uses: KeyUses = new KeyUses(),
  ) {
    this.uses = uses;
    this.#user = user;
    this.permissions = permissions;
    this.acl = acl;
    this.elementsAtOnceMax = elementsAtOnceMax ?? Number.POSITIVE_INFINITY;
    this.#clusterLevel = clusterLevel ?? featureLevel;
    this.keySpace = keySpace;
    keySpace.work.featureLevel = featureLevel;
    if (!keySpace.isReadOnly) {
      // A function literal here would keep this execution alive until a full collection
      // (docs/decisions/memory.md).
      keySpace.onExpired = this.#noteExpired.bind(this);
    }
    this.nowMs = nowMs;
    this.engine = engine.atLevel(featureLevel);
    this.#sender = sender;
    this.#connectionCommands = connectionCommands;
    this.random = seededRandom(seed);
  }

  commandOf(name: string): Command | undefined {
    return commandAt(this.keySpace.work.featureLevel, name);
  }

  connectionCommandOf(name: string): ConnectionCommandSpec | undefined {
    const { featureLevel } = this.work;
    const command = this.#connectionCommands.get(name);
    if (command === undefined || featureLevel < (command.featureLevel ?? 0)) {
      return undefined;
    }
    return featureLevel < release03Level ? release02ConnectionCommand(command) : command;
  }

  #noteExpired(databaseIndex: number, key: Uint8Array): void {
    if (databaseIndex < databasesMax) {
      this.events.push({ eventClass: "x", event: "expired", key, databaseIndex });
    }
  }

  get isFull(): boolean {
    return this.#sender.isFull;
  }

  get lacksFollowers(): boolean {
    return this.#sender.lacksFollowers;
  }

  get called(): CalledCommands {
    this.#called ??= new CalledCommands();
    return this.#called;
  }

  /** Undefined while scripts have called nothing. */
  get calledByScripts(): CalledCommands | undefined {
    return this.#called;
  }

  get unknownScripts(): Map<string, Uint8Array> {
    this.#unknownScripts ??= new Map();
    return this.#unknownScripts;
  }

  get loads(): ScriptLoads {
    this.#loads ??= new ScriptLoads();
    return this.#loads;
  }

  publish(message: RedisMessage): void {
    this.messages.push({ eventCount: this.events.length, ...message });
  }

  get queries(): MemberQueries {
    this.#queries ??= new MemberQueries(this.#sender);
    return this.#queries;
  }

  /** For a read, which has no sender. */
  set queries(queries: MemberQueries) {
    this.#queries = queries;
  }

  /** A pipeline of reads ends here, so that its scripts need not share their attempts. */
  get hasQueried(): boolean {
    return this.#queries?.isUsed === true;
  }

  /** As `MemberQueries.open`. */
  get openQueries(): readonly Query[] | undefined {
    return this.#queries?.open;
  }

  receiversOf(message: RedisMessage): number | undefined {
    const { receivers, countedWords } = this.#sender;
    this.#receivers ??= receivers.reduce(
      (all, each) => all.set(channelKey(each), each.count),
      new NameMap<number>(),
    );
    const count = receivers.length === 0 ? undefined : this.#receivers.get(channelKey(message));
    const isChannel = (word: Uint8Array): boolean => equalBytes(word, message.channel);
    return (
      count ?? (likelyChannels(this.#args ?? [], countedWords).some(isChannel) ? 0 : undefined)
    );
  }

  defer(read: LongRead): Reply {
    const { databaseIndex } = this.#context as CommandContext;
    this.deferred ??= [];
    this.deferred.push({ read, at: this.#commandCount - 1, databaseIndex });
    return null;
  }

  took(steps: number): void {
    this.#scriptWork += steps;
  }

  get work(): Work {
    return this.keySpace.work;
  }

  #steps(): number {
    return Math.max(this.#scriptWork, this.work.steps, this.#loads?.steps ?? 0);
  }

  /** Whether the commands have taken so long that the pipeline should yield. */
  get isLong(): boolean {
    return this.#steps() >= pipelineWorkMax;
  }

  /** Whether it should yield to other log entries too. */
  get isVeryLong(): boolean {
    return this.#steps() >= entryWorkMax;
  }

  /** Whether work is left for further commands. */
  get hasTime(): boolean {
    const { isReadOnly, work } = this.keySpace;
    const limits = isReadOnly ? readTransactionLimits : writeLimitsAt(work.featureLevel);
    return this.#steps() < limits.steps && work.isBelow(limits);
  }

  /**
   * What the command answers, errors included. `name` is known, and the arity fits. In a
   * transaction it throws TooMuchWork or Abort, since what it has written must be taken back.
   */
  run(databaseIndex: number, name: string, args: readonly Uint8Array[]): Reply {
    const command = loggedCommandAt(this.work.featureLevel, name);
    if (command === undefined) {
      this.#commandCount++;
      return new ErrorReply(`ERR unknown command '${name}'`);
    }
    return this.runCommand(databaseIndex, command, args);
  }

  runCommand(databaseIndex: number, command: Command, args: readonly Uint8Array[]): Reply {
    this.#commandCount++;
    this.#args = args;
    const { isReadOnly, work } = this.keySpace;
    const isPlainRead = isReadOnly && command.group !== "scripting";
    work.allow(isPlainRead ? readLimits : writeLimitsAt(work.featureLevel));
    try {
      const reply = this.#run(databaseIndex, command, args, false);
      if (this.replica === "step" && reply instanceof ErrorReply) {
        abortStep(command, reply);
      }
      this.#called?.endScript(reply);
      return reply;
    } catch (error) {
      if (isReadOnly && error instanceof TooMuchWork) {
        return tooLarge;
      }
      if (isReadOnly && error instanceof Abort) {
        return error.reason as ErrorReply;
      }
      throw error;
    } finally {
      work.allow(noWorkLimits);
    }
  }

  runInScript(databaseIndex: number, command: Command, args: readonly Uint8Array[]): Reply {
    return this.#run(databaseIndex, command, args, true);
  }

  #run(
    databaseIndex: number,
    command: Command,
    args: readonly Uint8Array[],
    isInScript: boolean,
  ): Reply {
    this.uses.begin(command, args);
    try {
      if (typeof this.replica === "object") {
        guardReplica(this.keySpace, this.replica, databaseIndex, command, args);
      }
      const context = this.#contextOf(databaseIndex, isInScript);
      context.database.beginUse();
      return command.execute(context, args);
    } catch (error) {
      const reply = error instanceof WrongTypeError ? wrongType : error;
      if (!(reply instanceof ErrorReply)) {
        throw error;
      }
      abortAt(reply, this.work.featureLevel);
      if (isInScript) {
        this.called.fail(calledCommand(command, args).fullName, reply);
      }
      return reply;
    } finally {
      this.uses.kind = "none";
    }
  }

  #contextOf(databaseIndex: number, isInScript: boolean): CommandContext {
    const last = this.#context;
    if (
      last === undefined ||
      last.databaseIndex !== databaseIndex ||
      last.isInScript !== isInScript ||
      last.database !== this.keySpace.database(databaseIndex)
    ) {
      this.#context = this.#makeContext(databaseIndex, isInScript);
    }
    return this.#context as CommandContext;
  }

  #makeContext(databaseIndex: number, isInScript: boolean): CommandContext {
    const notify: Notify = (eventClass, event, key, index = databaseIndex) => {
      if (eventClass !== "-" && this.keySpace.database(index).hasAppeared(key)) {
        // As in Redis, "new" comes before "rename_from" or "move_from", which is the last event.
        const at = this.events.length - (event === "rename_to" || event === "move_to" ? 1 : 0);
        this.events.splice(at, 0, { eventClass: "n", event: "new", key, databaseIndex: index });
      }
      this.events.push({ eventClass, event, key, databaseIndex: index });
    };
    return {
      keySpace: this.keySpace,
      work: this.work,
      database: this.keySpace.database(databaseIndex),
      databaseIndex,
      nowMs: this.nowMs,
      random: this.random,
      streamNodeEntries: this.#sender.streamNodeEntries,
      streamNodeBytes: this.#sender.streamNodeBytes,
      featureLevel: this.work.featureLevel,
      clusterLevel: this.#clusterLevel,
      notify,
      user: this.#user,
      isInScript,
      isReplicated: this.replica === "step",
      deferring: isInScript || !Number.isFinite(this.elementsAtOnceMax) ? undefined : this,
      scripts: this,
    };
  }
}
