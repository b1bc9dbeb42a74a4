// The parts of the replica that the services of a node depend on. Each picks the parts that it
// needs.

import type { StateMachine } from "./apply/state-machine.ts";
import type { Checkpointer } from "./checkpoints/checkpointer.ts";
import type { CompactionTask } from "./compaction/compaction-task.ts";
import type { Environment } from "./environment.ts";
import type { RaftDriver } from "./loop/raft-driver.ts";
import type { RequestDeadlines } from "./loop/request-deadlines.ts";
import type { MembershipApplier } from "./members/membership-applier.ts";
import type { PendingProposals } from "./proposals/pending-proposals.ts";
import type { Proposer } from "./proposals/proposer.ts";
import type { LinearizableReads } from "./reads/linearizable-reads.ts";
import type { ReadIndex } from "./reads/read-index.ts";
import type { StateReads } from "./reads/state-reads.ts";
import type { SnapshotExchange } from "./snapshots/snapshot-exchange.ts";

/** The replicated state machine; replica.ts connects these. */
export interface ReplicaParts {
  readonly driver: RaftDriver;
  readonly machine: StateMachine;
  readonly checkpointer: Checkpointer;
  readonly compaction: CompactionTask;
  readonly deadlines: RequestDeadlines;
  readonly proposals: PendingProposals;
  readonly proposer: Proposer;
  readonly readIndex: ReadIndex;
  readonly linearizable: LinearizableReads;
  readonly stateReads: StateReads;
  readonly membership: MembershipApplier;
  readonly snapshots: SnapshotExchange;
}

export type Parts<Name extends keyof (Environment & ReplicaParts)> = Pick<
  Environment & ReplicaParts,
  Name
>;
