// Executes WATCH and the data commands of EXEC: in one entry of the log, or as one read.

import { permissionsOf } from "../../../admission/index.ts";
import { type Caller, isUnavailable, system } from "../../../base/index.ts";
import type { NodeHandle } from "../../../node/handle.ts";
import { type DataReader, KeySpace } from "../../../state/keyspace/index.ts";
import type { RedisTransaction } from "../../../wire/index.ts";
import { rangeOfKey, refusalOfMessages } from "../commands/permissions/roles.ts";
import { areUnchanged, lookAt } from "../commands/execution/watched-keys.ts";
import { abortedBy, abortOf } from "../errors.ts";
import type { Reply } from "../resp/reply.ts";
import { changesData } from "./command-kinds.ts";
import type { CommandReads } from "./command-reads.ts";
import type {
  DataCommand,
  Message,
  OnExecuted,
  TransactionRunner,
  WatchedKey,
} from "./contract.ts";
import { type CommandAdmission, noPermission } from "./admission-rules.ts";
import type { Proposer } from "./proposer.ts";
import { runAll } from "./state-reads.ts";

/** For a transaction whose watched keys only seemed to have changed. */
const attemptsMax = 8;

type Node = Pick<NodeHandle, "auth" | "dataReads">;

export class Transactions implements TransactionRunner {
  readonly #node: Node;
  readonly #admission: CommandAdmission;
  readonly #reads: CommandReads;
  readonly #proposer: Proposer;

  constructor(node: Node, admission: CommandAdmission, reads: CommandReads, proposer: Proposer) {
    this.#node = node;
    this.#admission = admission;
    this.#reads = reads;
    this.#proposer = proposer;
  }

  async watch(
    caller: Caller,
    databaseIndex: number,
    keys: readonly Uint8Array[],
    onRead?: () => void,
  ): Promise<readonly WatchedKey[]> {
    const ranges = keys.map((key) => rangeOfKey(databaseIndex, key));
    const read = async (linearizable: boolean): Promise<readonly WatchedKey[]> =>
      this.#node.dataReads.read(caller, ranges, linearizable, (data, _, horizon) => {
        onRead?.();
        const keySpace = new KeySpace(data).within(horizon);
        return keys.map((key) => lookAt(keySpace, databaseIndex, key));
      });
    // After an error, clients that pipeline would go on unguarded. A stale revision is safe: it can
    // only abort the transaction.
    return read(true).catch((error: unknown) =>
      isUnavailable(error) ? read(false) : Promise.reject(error),
    );
  }

  async exec(
    caller: Caller,
    commands: readonly DataCommand[],
    watched: readonly WatchedKey[],
    onExecuted?: OnExecuted,
    messages: readonly Message[] = [],
    areStillMissing: () => boolean = () => false,
  ): Promise<readonly Reply[] | undefined> {
    const { dataReads } = this.#node;
    // A key that is created and deleted while the transaction waits for space counts as changed.
    const seen = () => watched.map((key) => ({ missingUntil: dataReads.revision, ...key }));
    const isAsSeen = (reader: DataReader): boolean => areUnchanged(new KeySpace(reader), seen());
    for (let attempt = 1; ; attempt++) {
      const rest = { watched: seen(), messages };
      const replies = await this.#attempt(caller, commands, rest, onExecuted);
      const abort = replies && abortOf(replies);
      if (abort !== undefined) {
        throw abort;
      }
      // The store does not know deleted keys exactly, so a missing key may only seem changed.
      const isInDoubt = replies === undefined && attempt < attemptsMax && areStillMissing();
      if (
        !isInDoubt ||
        !(await dataReads.read(system, [], false, isAsSeen)) ||
        !areStillMissing()
      ) {
        return replies;
      }
    }
  }

  async #attempt(
    caller: Caller,
    commands: readonly DataCommand[],
    rest: Pick<RedisTransaction, "watched" | "messages">,
    onExecuted: OnExecuted | undefined,
  ): Promise<readonly Reply[] | undefined> {
    const verdict = this.#admission.check(caller, commands);
    if (verdict instanceof Promise) {
      await verdict;
      return this.#attempt(caller, commands, rest, onExecuted);
    }
    const { auth } = this.#node;
    const { watched, messages } = rest;
    const mayPublish = !auth.enabled || !refusalOfMessages(permissionsOf(auth, caller), messages);
    const refusal = mayPublish ? verdict?.find((each) => each !== undefined) : noPermission;
    if (refusal !== undefined) {
      throw abortedBy(refusal);
    }
    if (messages.length === 0 && !commands.some(changesData)) {
      return this.#reads.run(caller, commands, (execution) =>
        areUnchanged(execution.keySpace, watched)
          ? runAll(execution, commands, onExecuted)
          : undefined,
      );
    }
    const outcome = await this.#proposer.transaction(caller, { commands, ...rest });
    if (onExecuted !== undefined) {
      commands.forEach((_, at) => onExecuted(at, outcome, at, outcome.called));
    }
    return outcome.replies;
  }
}
