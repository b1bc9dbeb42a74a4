// Proposes the operations of Redis and Memcached.

import { type Operation, encodeOperation } from "../../state/apply/index.ts";
import { type Caller, nobody } from "../../base/index.ts";
import type { ErrorResult, OperationResult, Operations, PeerMessaging } from "../handle.ts";
import type { Parts } from "../parts.ts";
import type { OnPart } from "./pending-proposals.ts";
import type { ProposalGate } from "./proposal-gate.ts";

type OperationParts = Parts<"driver" | "machine" | "proposer">;

export class OperationProposer implements Operations {
  readonly #parts: OperationParts;
  readonly #gate: Pick<ProposalGate, "propose">;
  readonly #peers: Pick<PeerMessaging, "connected">;

  constructor(
    parts: OperationParts,
    gate: Pick<ProposalGate, "propose">,
    peers: Pick<PeerMessaging, "connected">,
  ) {
    this.#parts = parts;
    this.#gate = gate;
    this.#peers = peers;
  }

  execute<Request, Value>(
    operation: Operation<Request, Value>,
    request: Request,
    caller: Caller = nobody,
    onPart?: (part: OperationResult<Value>) => void,
    deadlineMs?: number,
  ): Promise<OperationResult<Value> | ErrorResult> {
    const body = encodeOperation(operation, request);
    const { sizeBytesMax } = operation;
    const result = this.#gate.propose(
      "operation",
      body,
      caller,
      onPart as OnPart,
      deadlineMs,
      sizeBytesMax,
    );
    return result as Promise<OperationResult<Value>>;
  }

  /** Callbacks run in the order in which they were scheduled, so the pump follows the caller's. */
  expectCommands(): void {
    this.#parts.driver.schedule();
  }

  catchUp(): Promise<void> | undefined {
    const { driver, machine, proposer } = this.#parts;
    const { leader, term } = driver.status;
    const hasLeader = driver.isLeader || this.#peers.connected().includes(leader);
    return hasLeader && machine.appliedTerm === term
      ? proposer.queue.catchingUp
      : proposer.queue.pauseUntilCurrent();
  }
}
