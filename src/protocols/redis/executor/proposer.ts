// Proposes Redis commands to the log, with all that members need to execute them deterministically.

import { ReauthorizedWrites } from "../../../admission/index.ts";
import {
  type Caller,
  emptyBytes,
  isSystem,
  QuorateError,
  release03Level,
  type Rng,
} from "../../../base/index.ts";
import type { ErrorResult, NodeHandle, OperationResult } from "../../../node/handle.ts";
import { RedisTransaction, type RedisWaiter } from "../../../wire/index.ts";
import { aclOf } from "../commands/permissions/acl.ts";
import type { redisTransactionWith } from "../commands/execution/transaction.ts";
import {
  isPausable,
  Paused,
  type RedisOutcome,
  Unanswered,
} from "../commands/execution/transaction.ts";
import { errorReplyOf } from "../errors.ts";
import { hasTooManyWords } from "./command-cost.ts";
import { isJoined, isScript } from "./command-kinds.ts";
import type { DataCommand, ExecutorOptions, Message } from "./contract.ts";
import { firstDenialOf, lacksFollowers, noPermission } from "./admission-rules.ts";
import type { LookupRecorder } from "./lookup-recorder.ts";
import type { Pause } from "./pause.ts";
import type { QueryAnswers } from "./query-answers.ts";
import { countedWordsWith, scriptReceivers } from "./script-receivers.ts";

interface Request extends Partial<RedisTransaction> {
  readonly commands?: readonly DataCommand[];
  readonly messages?: readonly Message[];
}

const noTransaction = RedisTransaction.create({});

type OnOutcome = (outcome: RedisOutcome) => void;

interface Parts {
  readonly node: NodeHandle;
  readonly operation: ReturnType<typeof redisTransactionWith>;
  readonly rng: Rng;
  readonly requestBytesMax: number;
  readonly memberStart: () => string;
  readonly options: Pick<ExecutorOptions, "followersMin" | "streamNodeEntries" | "streamNodeBytes">;
  readonly pause: Pause;
  readonly lookups: LookupRecorder;
  readonly answers: QueryAnswers;
}

export class Proposer {
  readonly #parts: Parts;
  readonly #renewed: ReauthorizedWrites;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#renewed = new ReauthorizedWrites(parts.node);
  }

  /** Proposes commands that are executed atomically. */
  async transaction(caller: Caller, request: Omit<Request, "seed">): Promise<RedisOutcome> {
    // All attempts use one seed, since the queries of a script may depend on it.
    const seed = this.#newSeed();
    let outcome = await this.execute(caller, { seed, ...request });
    for (let retry = 1; outcome instanceof Unanswered; retry++) {
      const answered = await this.#parts.answers.answer(
        request.commands ?? [],
        outcome.queries,
        retry,
      );
      outcome = await this.execute(caller, { seed, ...request, ...answered });
    }
    return outcome;
  }

  /** Proposes a batch from any connections. `take` gets the outcome part by part, in order. */
  async pipeline(
    caller: Caller,
    commands: readonly DataCommand[],
    mayEndEarly: boolean,
    take: OnOutcome,
  ): Promise<void> {
    const seed = this.#newSeed();
    let done = 0;
    let retry = 0;
    const takePart: OnOutcome = (part) => {
      done += part.replies?.length ?? 0;
      retry = 0;
      take(part);
    };
    let outcome = await this.execute(
      caller,
      this.#requestOf(commands, mayEndEarly, seed),
      takePart,
    );
    while (outcome instanceof Unanswered) {
      const rest = commands.slice(done);
      const answered = await this.#parts.answers.answer(rest, outcome.queries, ++retry);
      if (!answered.mayQuery && firstGroupLength(rest) < rest.length) {
        return this.#oneByOne(caller, rest, take);
      }
      const request = this.#requestOf(rest, mayEndEarly, (seed + done) >>> 0);
      outcome = await this.execute(caller, { ...request, ...answered }, takePart);
    }
    take(outcome);
  }

  /** A script must not fail because others in its entry have too many queries. */
  async #oneByOne(caller: Caller, commands: DataCommand[], take: OnOutcome): Promise<void> {
    while (commands.length > 0) {
      await this.pipeline(caller, commands.splice(0, firstGroupLength(commands)), false, take);
    }
  }

  #requestOf(commands: readonly DataCommand[], mayEndEarly: boolean, seed: number): Request {
    const waiters: RedisWaiter[] = [];
    const joined: number[] = [];
    commands.forEach(({ ticket, inTransaction }, commandIndex) => {
      if (inTransaction === "further") {
        joined.push(commandIndex);
      }
      if (ticket !== undefined) {
        waiters.push({ commandIndex, member: this.#parts.memberStart(), ticket });
      }
    });
    return { commands, waiters, joined, isPipeline: commands.length > 1, mayEndEarly, seed };
  }

  #newSeed(): number {
    return this.#parts.rng.below(0x1_0000_0000);
  }

  #forScripts({ commands = [], mayQuery = true }: Request): Request {
    const { answers } = this.#parts;
    const countedWords = countedWordsWith(answers.subscribers.allNameCount("patterns"));
    return { mayQuery, countedWords, receivers: scriptReceivers(answers.subscribers, commands) };
  }

  /** Proposes one entry, after any CLIENT PAUSE. With scripts its outcome may be `Unanswered`. */
  async execute(caller: Caller, request: Request, onPart?: OnOutcome): Promise<RedisOutcome> {
    const { pause } = this.#parts;
    for (;;) {
      while (pause.isOn && isPausable({ ...noTransaction, ...request })) {
        await pause.over();
      }
      const outcome = await this.#propose(caller, request, onPart);
      if (!(outcome instanceof Paused)) {
        return outcome;
      }
      pause.heed(outcome.state);
      // Also if that has ended the pause: the entries that were waiting for it go first.
      await pause.forWrites();
    }
  }

  async #propose(caller: Caller, request: Request, onPart?: OnOutcome): Promise<RedisOutcome> {
    const { node, requestBytesMax, options, pause, lookups } = this.#parts;
    const { commands = [], seed = this.#newSeed() } = request;
    if (node.features.level < release03Level && hasTooManyWords(commands, requestBytesMax)) {
      throw new QuorateError("requestTooLarge");
    }
    const isFull = !node.dataQuota.hasSpaceFor(0) && !node.dataQuota.isFreeingSpace;
    const { streamNodeEntries, streamNodeBytes } = options;
    const isShort = lacksFollowers(node, options);
    const own = { seed, isFull, streamNodeEntries, streamNodeBytes, lacksFollowers: isShort };
    const transaction = {
      ...noTransaction,
      ...request,
      ...own,
      pauseNumber: pause.heededNumber,
    };
    const hasScripts = commands.some(isScript);
    if (hasScripts) {
      Object.assign(transaction, this.#forScripts(request));
    }
    const recorded = (outcome: RedisOutcome): RedisOutcome => {
      lookups.record(outcome.uses);
      return outcome;
    };
    const onResult =
      onPart && (({ value }: OperationResult<RedisOutcome>) => onPart(recorded(value)));
    const hasReturn = isSystem(caller) && request.commands?.some(({ isReturn }) => isReturn);
    const deadlineMs = hasReturn === true ? Number.POSITIVE_INFINITY : undefined;
    const result = await this.#renewed.run(caller, (current) => {
      if (current.user !== "") {
        const denial = firstDenialOf(request.commands) ?? firstDenialOf(request.messages);
        if (denial !== undefined) {
          throw denial;
        }
        const acl = aclOf(node.auth, current.user);
        transaction.aclRules = acl && hasScripts ? acl.encoded : emptyBytes;
      }
      return node.operations.execute(
        this.#parts.operation,
        transaction,
        current,
        onResult,
        deadlineMs,
      );
    });
    return recorded(outcomeOf(result));
  }
}

/** 1, or the length of the transaction that the first command begins. */
function firstGroupLength(commands: readonly DataCommand[]): number {
  const next = commands.findIndex((command, at) => at > 0 && !isJoined(command));
  return next < 0 ? commands.length : next;
}

function outcomeOf(result: OperationResult<RedisOutcome> | ErrorResult): RedisOutcome {
  if (result.kind === "error") {
    throw result.code === "permissionDenied"
      ? noPermission
      : errorReplyOf(new QuorateError(result.code));
  }
  return result.value;
}
