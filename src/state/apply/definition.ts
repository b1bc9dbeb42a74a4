// The type of an entry in the table of commands, and the parts of the state that commands change.

import type { LogIndex, Steps, Term } from "../../base/index.ts";
import type { AuthStore, Refusal } from "../auth/index.ts";
import type { Lessor } from "../lease/index.ts";
import type { Membership } from "../membership/index.ts";
import type { Store, StoreReader } from "../mvcc/contract.ts";
import type { Alarms } from "./alarms.ts";
import type { CallerPermissions } from "./caller-permissions.ts";
import type { AlarmKind, CommandResult, CommitSink } from "./command.ts";
import type { FeatureLevel } from "./feature-level.ts";
import type { DataTransaction } from "./operation.ts";
import type { MigratingStore } from "./release-0-2/migrating-store.ts";
import type { RevisionBumps } from "./revision-bumps.ts";
import type { RevisionTimes } from "./revision-times.ts";

/** The replicated state, in parts. */
export interface ReplicatedParts {
  /** etcd's keys. */
  readonly store: Store;
  /** What the other protocols keep. */
  readonly data: MigratingStore;
  readonly lessor: Lessor;
  readonly membership: Membership;
  readonly alarms: Alarms;
  readonly auth: AuthStore;
  readonly features: FeatureLevel;
  readonly bumps: RevisionBumps;
  readonly times: RevisionTimes;
}

/** Where in the log a command stands, when it was taken, and from whom. */
export interface Position {
  readonly index: LogIndex;
  readonly term: Term;
  /** The first part that is to be executed; undefined for all. */
  readonly part?: number | undefined;
  /** The leader took it this long after what the clock of the data store tells. */
  readonly clockAgeMs: number;
  readonly user: string;
  /** Of its caller; undefined where everything is permitted. */
  readonly permissions?: CallerPermissions | undefined;
}

/** The result of a command, or the steps to it where it may take long. */
export type Execution = CommandResult | Steps<CommandResult>;

/** Both stores in a dry run, which writes nothing and notes which records are not in memory. */
export interface DryRun {
  readonly store: StoreReader;
  readonly data: DataTransaction;
}

/** One kind of command. Every member must come to the same, so nothing here has state. */
export interface CommandDefinition<Request> {
  /** The field of quoratepb.Command that holds the request; never given to another kind. */
  readonly field: number;
  /** Names it in metrics and in the log of slow commands; etcd's name where etcd has one. */
  readonly name: string;
  readonly message: { decode(body: Uint8Array): Request };
  /** Whether it is refused while any member has raised `alarm`. */
  stoppedBy(alarm: AlarmKind, request: Request): boolean;
  /** The first permission that the caller lacks; not asked while authentication is off. */
  authorize(caller: CallerPermissions, request: Request): Refusal;
  /** Whether it uses the data store and not etcd's keys. */
  readonly isOnData?: boolean;
  /**
   * Reads what the execution will need, in a dry run that notes which records are not in memory.
   * Only a hint for prefetching: the execution names what it still misses. `part` is as in
   * `Position`.
   */
  touch(dryRun: DryRun, request: Request, part: number | undefined): void;
  /**
   * Executes it. What it writes is added to `commits`. May throw MissingRecords, in any step, and
   * is then executed again from the beginning.
   */
  execute(
    parts: ReplicatedParts,
    request: Request,
    commits: CommitSink,
    position: Position,
  ): Execution;
}
