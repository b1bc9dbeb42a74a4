// Passes a pipeline through admission, and routes it to a local read or to the log.

import type { OnReplies, Refusals } from "../../../admission/index.ts";
import { type Caller, nobody } from "../../../base/index.ts";
import type { NodeHandle } from "../../../node/handle.ts";
import type { ErrorReply, Reply } from "../resp/reply.ts";
import { changesData, isAlwaysRead } from "./command-kinds.ts";
import type { CommandReads } from "./command-reads.ts";
import type { CommandWrites, OnTooLarge } from "./command-writes.ts";
import type { CommandRunner, DataCommand, OnExecuted } from "./contract.ts";
import { type CommandAdmission, withTransactions } from "./admission-rules.ts";
import { retryOf } from "./refused-commands.ts";

export class CommandRouter implements CommandRunner {
  readonly #node: Pick<NodeHandle, "auth">;
  readonly #admission: CommandAdmission;
  readonly #reads: CommandReads;
  readonly #writes: CommandWrites;
  readonly #retry: OnTooLarge;

  constructor(
    node: Pick<NodeHandle, "auth">,
    admission: CommandAdmission,
    reads: CommandReads,
    writes: CommandWrites,
  ) {
    this.#node = node;
    this.#admission = admission;
    this.#reads = reads;
    this.#writes = writes;
    this.#retry = retryOf(reads, writes);
  }

  replyAtOnce(command: DataCommand, caller: Caller = nobody): Reply | undefined {
    return this.#reads.replyAtOnce(caller, command);
  }

  run(
    caller: Caller,
    commands: readonly DataCommand[],
    onExecuted?: OnExecuted,
    readsMsMax = Number.POSITIVE_INFINITY,
    onReplies?: OnReplies<Reply>,
  ): readonly Reply[] | Promise<readonly Reply[]> {
    if (!this.#node.auth.enabled && commands.every(isAlwaysRead)) {
      return this.#reads.pipeline(caller, commands, onExecuted, readsMsMax);
    }
    const verdict = this.#admission.check(caller, commands);
    if (verdict instanceof Promise) {
      return verdict.then(() => this.run(caller, commands, onExecuted, readsMsMax, onReplies));
    }
    if (verdict !== undefined) {
      const refusals = withTransactions(commands, verdict);
      return this.#runPermitted(caller, commands, refusals, onExecuted, readsMsMax);
    }
    return commands.some(changesData)
      ? this.#writes.pipeline(caller, commands, this.#retry, onExecuted, onReplies)
      : this.#reads.pipeline(caller, commands, onExecuted, readsMsMax);
  }

  /** Answers the refused commands with their errors, and executes the rest. */
  async #runPermitted(
    caller: Caller,
    commands: readonly DataCommand[],
    refusals: Refusals<ErrorReply>,
    onExecuted: OnExecuted | undefined,
    readsMsMax: number,
  ): Promise<readonly Reply[]> {
    const positions = [...commands.keys()].filter((at) => refusals[at] === undefined);
    const permitted = positions.map((at) => commands[at] as DataCommand);
    const onPermitted: OnExecuted | undefined =
      onExecuted && ((at, ...rest) => onExecuted(positions[at] as number, ...rest));
    const replies =
      permitted.length === 0
        ? []
        : [...(await this.run(caller, permitted, onPermitted, readsMsMax))];
    const answered = refusals.slice(0, positions[replies.length]);
    return answered.map((refusal) => refusal ?? (replies.shift() as Reply));
  }
}
