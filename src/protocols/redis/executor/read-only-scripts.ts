// Runs read-only scripts without the log. One that has queries is run again with the answers. One
// that is not cached yet is stored before the reply, since its client will send only its hash next.

import { system, totalLength } from "../../../base/index.ts";
import type { NodeHandle } from "../../../node/handle.ts";
import { loggedCommands } from "../commands/index.ts";
import { MemberQueries, type Query } from "../commands/scripts/member-queries.ts";
import { storeScriptCommand } from "../commands/scripts/scripts.ts";
import { errorReplyOf } from "../errors.ts";
import type { DataCommand } from "./contract.ts";
import type { Proposer } from "./proposer.ts";
import { firstAttempt, type QueryAnswers } from "./query-answers.ts";
import type { Read } from "./state-reads.ts";

export class ReadOnlyScripts {
  readonly #node: Pick<NodeHandle, "dataQuota">;
  readonly #proposer: Proposer;
  readonly #answers: QueryAnswers;

  constructor(node: Pick<NodeHandle, "dataQuota">, proposer: Proposer, answers: QueryAnswers) {
    this.#node = node;
    this.#proposer = proposer;
    this.#answers = answers;
  }

  /** `read` runs the commands, and `attempt` gives it an execution. */
  run<T>(
    commands: readonly DataCommand[],
    read: Read<T>,
    attempt: (read: Read<T>) => T | Promise<T>,
  ): T | Promise<T> {
    let answered = firstAttempt;
    let retry = 0;
    let open: readonly Query[] | undefined;
    let unknown: readonly Uint8Array[] = [];
    let hasStored = false;
    const again = (): T | Promise<T> => {
      const result = attempt((execution) => {
        execution.queries = new MemberQueries(answered);
        const replies = read(execution);
        open = execution.openQueries;
        unknown = [...execution.unknownScripts.values()];
        return replies;
      });
      return result instanceof Promise ? result.then(finish) : finish(result);
    };
    const finish = (replies: T): T | Promise<T> => {
      if (open !== undefined) {
        return this.#answers.answer(commands, open, ++retry).then((next) => {
          answered = next;
          return again();
        });
      }
      if (unknown.length === 0 || hasStored || !this.#mayStore(unknown)) {
        return replies;
      }
      hasStored = true;
      return this.#store(unknown).then(() => (commands.some(takesHashes) ? again() : replies));
    };
    return again();
  }

  #mayStore(texts: readonly Uint8Array[]): boolean {
    return this.#node.dataQuota.hasSpaceFor(totalLength(texts));
  }

  /** If that fails, clients get NOSCRIPT and send the text again. */
  async #store(texts: readonly Uint8Array[]): Promise<void> {
    const { name } = storeScriptCommand;
    const commands = texts.map((text) => ({ databaseIndex: 0, name, args: [text] }));
    await this.#proposer.execute(system, { commands }).catch(errorReplyOf);
  }
}

function takesHashes({ name }: DataCommand): boolean {
  return loggedCommands.get(name)?.traits.includes("readsScriptCache") === true;
}
