// Builds the executor: the parts that run Redis commands on the replicated state of a member.

import { type Clock, idToHex, release03Level, type Rng, system } from "../../../base/index.ts";
import type { LargeReplies } from "../../../net/listener/index.ts";
import type { NodeHandle } from "../../../node/handle.ts";
import type { ScriptRuntime } from "../commands/command.ts";
import { redisTransactionWith } from "../commands/execution/transaction.ts";
import { changeFeedOf } from "./change-feed.ts";
import { changesData } from "./command-kinds.ts";
import { CommandReads } from "./command-reads.ts";
import { CommandRouter } from "./command-router.ts";
import { CommandWrites } from "./command-writes.ts";
import type { CommandRunner, Executor, ExecutorOptions } from "./contract.ts";
import { createCommandAdmission } from "./admission-rules.ts";
import { keyspaceInfoOf } from "./keyspace-info.ts";
import { LookupRecorder } from "./lookup-recorder.ts";
import { Pause } from "./pause.ts";
import { Proposer } from "./proposer.ts";
import { QueryAnswers } from "./query-answers.ts";
import { ReadOnlyScripts } from "./read-only-scripts.ts";
import { StateReads } from "./state-reads.ts";
import { Transactions } from "./transactions.ts";
import { WaitQueueProposer } from "./wait-queue-proposer.ts";

export interface ExecutorLimits {
  /** Only requests of few arguments may be larger. */
  readonly requestBytesMax?: number;
  /** Without it no reply waits for memory. */
  readonly largeReplies?: LargeReplies;
}

export function createExecutor(
  node: NodeHandle,
  rng: Rng,
  clock: Pick<Clock, "soon" | "after" | "monotonicMs">,
  scripts: ScriptRuntime,
  limits: ExecutorLimits = {},
): Executor {
  const { requestBytesMax = Number.POSITIVE_INFINITY, largeReplies } = limits;
  const options: ExecutorOptions = {
    streamNodeEntries: 0,
    streamNodeBytes: 0,
    followersMin: 0,
    elementsAtOnceMax: 8_192,
  };
  let startName: string | undefined;
  const memberStart = (): string =>
    (startName ??= `${idToHex(node.status().memberId)}.${rng.below(2 ** 32)}`);
  // The writes of CLIENT PAUSE must not share an entry with those of clients.
  const pause: Pause = new Pause(clock, async (command) =>
    changesData(command) && node.features.level >= release03Level
      ? ((await proposer.execute(system, { commands: [command] })).replies ?? [])
      : commands.run(system, [command]),
  );
  const admission = createCommandAdmission(node, options);
  const lookups = new LookupRecorder(node.keyUsage);
  const answers = new QueryAnswers(requestBytesMax, () => node.status().safeFollowerCount);
  const proposer = new Proposer({
    node,
    operation: redisTransactionWith(scripts),
    rng,
    requestBytesMax,
    memberStart,
    options,
    pause,
    lookups,
    answers,
  });
  const state = new StateReads({ node, options, rng, scripts, lookups, largeReplies });
  const reads = new CommandReads(node, clock, state, new ReadOnlyScripts(node, proposer, answers));
  const writes = new CommandWrites(node, clock, proposer, requestBytesMax);
  const commands: CommandRunner = new CommandRouter(node, admission, reads, writes);
  return {
    commands,
    transactions: new Transactions(node, admission, reads, proposer),
    changes: changeFeedOf(node.dataChanges),
    keyspace: keyspaceInfoOf(state),
    lookups,
    waitQueues: new WaitQueueProposer(clock, memberStart, (request) =>
      proposer.execute(system, request),
    ),
    pause,
    options,
    scriptQueries: answers,
  };
}
