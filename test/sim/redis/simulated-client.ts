// A Redis client without a connection: calls a member's `Executor` and waits until its timeout.

import {
  QuorateError,
  release03Level,
  type Rng,
  type SeededRng,
  StorageError,
  system,
  utf8,
} from "../../../src/base/index.ts";
import type { QuorateNode } from "../../../src/node/index.ts";
import { BlockedClients } from "../../../src/protocols/redis/blocking/blocked-clients.ts";
import type { Wait } from "../../../src/protocols/redis/commands/command.ts";
import type { ScriptEngine } from "../../../src/protocols/redis/commands/scripts/engine.ts";
import {
  commands,
  createExecutor,
  type DataCommand,
  type Executor,
  type WatchedKey,
} from "../../../src/protocols/redis/index.ts";
import { scriptRuntimeWith } from "../../../src/protocols/redis/operation.ts";
import { ErrorReply, type Reply } from "../../../src/protocols/redis/resp/reply.ts";
import { plain } from "../../protocols/redis/support/command-world.ts";
import { textOf } from "../../protocols/redis/support/reply-text.ts";
import type { SimMember } from "../member.ts";
import { answerWithinMs } from "../options.ts";
import type { SimProcess } from "../process.ts";
import { briefly } from "../violation.ts";
import type { World } from "../world.ts";
import { type Asked, Call, type ExpectedErrors, type RedisClient } from "./client.ts";

export function commandsOf(databaseIndex: number, lines: readonly string[]): DataCommand[] {
  return lines.map((line) => commandOf(databaseIndex, line.split(" ") as [string, ...string[]]));
}

export type Words = readonly [string, ...string[]];

function commandOf(databaseIndex: number, [name, ...args]: Words): DataCommand {
  return { databaseIndex, name: name.toLowerCase(), args: args.map(utf8) };
}

/** What clients find at each member; it batches their concurrent writes. */
export interface MemberFrontEnd {
  readonly node: QuorateNode;
  readonly data: Executor;
  readonly blocked: BlockedClients;
}

export class MemberFrontEnds {
  readonly takenLate = new Set<string>();
  readonly #rng: Rng;
  readonly #frontEnds = new WeakMap<SimProcess, MemberFrontEnd>();

  constructor(rng: Rng) {
    this.#rng = rng;
  }

  at(process: SimProcess, node: QuorateNode, scripts: ScriptEngine | undefined): MemberFrontEnd {
    let frontEnd = this.#frontEnds.get(process);
    if (frontEnd === undefined) {
      const data = createExecutor(node, this.#rng, process.clock, scriptRuntimeWith(scripts));
      // Then the few keys of these clients are read in chunks, too.
      data.options.elementsAtOnceMax =
        this.#rng.below(2) === 0 ? 1 : data.options.elementsAtOnceMax;
      data.changes.subscribe(({ popped = [] }, isLate) => {
        for (const { reply } of isLate === true ? popped : []) {
          this.takenLate.add(String((plain(reply) as readonly unknown[])[1]));
        }
      });
      frontEnd = { node, data, blocked: new BlockedClients(data, process.clock) };
      this.#frontEnds.set(process, frontEnd);
    }
    return frontEnd;
  }
}

export class SimulatedClient implements RedisClient {
  readonly rng: SeededRng;
  readonly #frontEnds: MemberFrontEnds;
  readonly #world: World;
  readonly #number: number;
  /** The client always asks this member; others ask any. */
  readonly #home: SimMember | undefined;
  #healed: readonly SimMember[] | undefined;

  constructor(world: World, number: number, rng: SeededRng, frontEnds: MemberFrontEnds) {
    this.#frontEnds = frontEnds;
    this.#world = world;
    this.#number = number;
    this.rng = rng;
    const { members } = world;
    this.#home = number % 2 === 0 ? members[(number / 2) % members.length] : undefined;
  }

  get takenLate(): ReadonlySet<string> {
    return this.#frontEnds.takenLate;
  }

  get nowMs(): number {
    return this.#world.scheduler.nowMs;
  }

  pause(forMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.#world.scheduler.after(forMs, resolve);
    });
  }

  run(databaseIndex: number, ...lines: readonly string[]): Asked {
    const commands = commandsOf(databaseIndex, lines);
    const onReplies = (): void => this.#world.marks.hit("redis pipeline answered in parts");
    return this.ask(lines, ({ data }) => execute(data, commands, onReplies));
  }

  send(databaseIndex: number, words: Words, errors: ExpectedErrors = {}): Asked {
    const command = commandOf(databaseIndex, words);
    const wait = commands.get(command.name)?.waits?.(command.args);
    return wait === undefined
      ? this.ask(words, ({ data }) => execute(data, [command]), errors)
      : this.ask(words, async (frontEnd) => [await executeWaiting(frontEnd, command, wait)]);
  }

  /** A pipeline. The replies, errors too, are in RESP3. */
  exchange(databaseIndex: number, lines: readonly Words[]): Asked {
    const commands = lines.map((words) => commandOf(databaseIndex, words));
    return this.ask(lines.flat(), async ({ data }) => (await execute(data, commands)).map(textOf));
  }

  wait(databaseIndex: number, line: string): Asked {
    const [command] = commandsOf(databaseIndex, [line]) as [DataCommand];
    const wait = commands.get(command.name)?.waits?.(command.args) as Wait;
    return this.ask([line], async (frontEnd) => {
      const reply = await executeWaiting(frontEnd, command, wait);
      return [Array.isArray(reply) ? (reply[1] as Reply) : null];
    });
  }

  transact(
    databaseIndex: number,
    lines: readonly string[],
    watched: readonly WatchedKey[] = [],
  ): Asked {
    const commands = commandsOf(databaseIndex, lines);
    return this.ask(lines, ({ data }) => data.transactions.exec(system, commands, watched));
  }

  transactInVain(databaseIndex: number, lines: readonly string[]): Asked {
    const commands = commandsOf(databaseIndex, lines);
    return this.ask(lines, ({ data, node }) =>
      node.features.level < release03Level
        ? undefined
        : data.transactions.exec(system, commands, []),
    );
  }

  transactEach(databaseIndex: number, ...transactions: readonly (readonly string[])[]): Asked {
    const commands = transactions.flatMap((lines) =>
      commandsOf(databaseIndex, lines).map(
        (command, at): DataCommand => ({
          ...command,
          inTransaction: at === 0 ? "first" : "further",
        }),
      ),
    );
    const onReplies = (at: number, replies: readonly Reply[]): void => {
      this.#world.marks.hit("redis transactions answered in parts");
      if (commands[at + replies.length]?.inTransaction === "further") {
        this.#world.fail(new Error("others had their turn in the middle of a transaction"));
      }
    };
    return this.ask(transactions.flat(), ({ data }) => execute(data, commands, onReplies));
  }

  async watch(
    databaseIndex: number,
    keys: readonly string[],
  ): Promise<readonly WatchedKey[] | undefined> {
    let watched: readonly WatchedKey[] | undefined;
    await this.ask(["WATCH", ...keys], async ({ data }) => {
      watched = await data.transactions.watch(system, databaseIndex, keys.map(utf8));
      return [];
    }).done;
    return watched;
  }

  /** From now on it asks only these, and waits as long as they may take. */
  relyOn(healed: readonly SimMember[]): void {
    this.#healed = healed.filter(({ isRemoved }) => !isRemoved);
  }

  /** Of any member, or of its own. `lines` are for the trace. */
  ask(
    lines: readonly string[],
    ask: (
      frontEnd: MemberFrontEnd,
    ) => Promise<readonly Reply[] | undefined> | readonly Reply[] | undefined,
    errors: ExpectedErrors = {},
  ): Asked {
    const { options, scheduler } = this.#world;
    const members = this.#healed ?? this.#world.members;
    const patienceMs = this.#healed === undefined ? options.patienceMs : answerWithinMs;
    const member = this.#home ?? (members[this.rng.below(members.length)] as SimMember);
    const { process, node, scriptEngine } = member;
    const call = new Call(scheduler.nowMs);
    this.#trace(() => `asks ${member.name} for ${lines.join("; ").slice(0, 80)}`);
    const done = new Promise<void>((resolve) => {
      if (process === undefined || node === undefined) {
        call.isRefused = true;
        resolve();
        return;
      }
      let isOver = false;
      const end = (settle: () => void): void => {
        if (!isOver) {
          isOver = true;
          patience.cancel();
          settle();
          this.#noted(call);
          resolve();
        }
      };
      const patience = scheduler.after(patienceMs, () => end(() => undefined));
      process.run(() => {
        Promise.resolve()
          .then(() => ask(this.#frontEnds.at(process, node, scriptEngine)))
          .then(
            (replies) => end(() => this.#answered(call, replies, errors)),
            (error: unknown) => end(() => this.#failed(call, error)),
          );
      });
    });
    return { call, done };
  }

  #answered(
    call: Call,
    replies: readonly Reply[] | undefined,
    { missed, expected }: ExpectedErrors,
  ): void {
    call.returnMs = this.#world.scheduler.nowMs;
    const error = replies?.find((reply) => reply instanceof ErrorReply);
    if (error !== undefined && missed?.test(error.message) === true) {
      call.isRefused = true;
      call.isMissed = true;
      return;
    }
    call.replies = replies?.map(plain);
    if (error !== undefined && expected?.test(error.message) !== true) {
      this.#world.fail(new Error(`a Redis client was told: ${briefly(error)}`));
    }
  }

  #failed(call: Call, error: unknown): void {
    this.#trace(() => `fails: ${briefly(error)}`);
    // An ErrorReply here is the refusal of a command by every member.
    call.isRefused =
      error instanceof ErrorReply ||
      (error instanceof QuorateError && error.code === "clusterUpgrading");
    // A member that cannot read its disk stops, and whoever asked it has no answer.
    const isExpected = [ErrorReply, QuorateError, StorageError].some(
      (kind) => error instanceof kind,
    );
    if (!isExpected) {
      this.#world.fail(error);
    }
  }

  #noted({ replies, isAnswered, isRefused }: Call): void {
    const { marks } = this.#world;
    marks.hit(`redis call ${isRefused ? "refused" : isAnswered ? "answered" : "unanswered"}`);
    this.#world.note(replies?.length ?? 0);
    this.#trace(() => `gets ${JSON.stringify(replies)?.slice(0, 80)}`);
  }

  #trace(line: () => string): void {
    if (this.#world.traces) {
      this.#world.trace(`redis ${this.#number} ${line()}`);
    }
  }
}

async function executeWaiting(
  frontEnd: MemberFrontEnd,
  command: DataCommand,
  wait: Wait,
): Promise<Reply> {
  const reply = (await frontEnd.blocked.run({ caller: system }, command, wait)) as Reply;
  if (reply instanceof ErrorReply) {
    // An element may have been taken all the same.
    throw new QuorateError("leaderChanged");
  }
  return reply;
}

/** As a connection does it. */
function execute(
  data: Executor,
  commands: readonly DataCommand[],
  onReplies?: (at: number, replies: readonly Reply[]) => void,
): readonly Reply[] | Promise<readonly Reply[]> {
  const [first] = commands as [DataCommand];
  const reply = commands.length === 1 ? data.commands.replyAtOnce(first) : undefined;
  return reply === undefined
    ? data.commands.run(system, commands, undefined, undefined, onReplies)
    : [reply];
}
