// Applier: decodes one committed command after the other, checks alarms and permissions, and
// executes it. Alarms and permissions are replicated state, so every member refuses the same
// commands.

import { checkReplayable } from "./release-0-2/unmigrated-log.ts";
import { CorruptionError, DecodeError, isSystem, LaterVersionError } from "../../base/index.ts";
import type { ErrorCode, LogIndex, Steps } from "../../base/index.ts";
import type { Commit } from "../mvcc/contract.ts";
import { MissingRecords } from "../paging/index.ts";
import { decodeRawCommand } from "../../wire/index.ts";
import type { RawCommand } from "../../wire/index.ts";
import { CallerPermissions } from "./caller-permissions.ts";
import type { CommandResult, CommitSink } from "./command.ts";
import { CommandTable } from "./command-table.ts";
import type { CommandDefinition, Execution, Position, ReplicatedParts } from "./definition.ts";
import type { Operation } from "./operation.ts";
import {
  dataDryRunLimits,
  namedTogetherMin,
  RecordingTransaction,
} from "./dry-run/recording-transaction.ts";
import { UnknownCommandError } from "./unknown-command.ts";
import { Misses } from "./dry-run/misses.ts";
import { RecordingReader } from "./dry-run/recording-reader.ts";

/** What the applier takes of a log entry. */
export interface CommandEntry extends Omit<Position, "clockAgeMs" | "user"> {
  readonly data: Uint8Array;
}

export interface ApplyOutcome {
  /** Who proposed the command, and its number there. */
  readonly origin: bigint;
  readonly sequence: number;
  /** The name of its kind in metrics. */
  readonly name: string;
  /** Of some parts of the command: others follow when the same entry is applied again. */
  readonly isPart: boolean;
  readonly result: CommandResult;
  /** What it wrote, by revision: for the watchers. */
  readonly commits: readonly Commit[];
  /** Errors in the code of an operation, which are bugs; see data-operation.ts. */
  readonly faults: readonly unknown[];
}

/** Never added to. */
const noCommits: Commit[] = [];
const noFaults: unknown[] = [];

/** Nearly always one commit, for which a list that is grown would take ten times the memory. */
class Commits implements CommitSink {
  list = noCommits;
  faults = noFaults;
  onWork: CommitSink["onWork"];

  push(commit: Commit): void {
    if (this.list.length === 0) {
      this.list = [commit];
    } else {
      this.list.push(commit);
    }
  }

  fault(error: unknown): void {
    this.faults = [...this.faults, error];
  }
}

/**
 * An entry of which some parts are executed, and the next part. It belongs to the state: a member
 * that starts from a copy of the state must resume there.
 */
export interface BegunEntry {
  readonly index: LogIndex;
  readonly part: number;
}

/** Of a command for whose result nobody here waits. */
const unasked = { origin: 0n, sequence: 0 } as const;

/**
 * `part` is where to resume an entry whose first parts were executed elsewhere, or before a
 * restart.
 */
function commandIn(data: Uint8Array, part: number | undefined): RawCommand {
  const command = decodeRawCommand(data);
  // Its proposer has not got the results of the first parts, and would mistake later ones for them.
  return part === undefined ? command : { ...command, ...unasked };
}

/** A command that has paused. */
interface Paused {
  readonly command: RawCommand;
  readonly definition: CommandDefinition<unknown>;
  readonly steps: Steps<CommandResult>;
}

interface DecodedCommand {
  readonly command: RawCommand;
  readonly definition: CommandDefinition<unknown>;
  readonly request: unknown;
}

export class Applier {
  /** Those that were registered; every state of this member must know the same. */
  readonly operations: readonly Operation[];
  readonly #parts: ReplicatedParts;
  readonly #table: CommandTable;
  /** Commits of a command that was aborted to load records: it continues where it stopped. */
  readonly #commits = new Commits();
  #paused: Paused | undefined;
  #begun: BegunEntry | undefined;
  /** That of the entry that was begun, so that it is read once. */
  #read: DecodedCommand | undefined;

  constructor(parts: ReplicatedParts, operations: readonly Operation[] = [], begun?: BegunEntry) {
    this.operations = operations;
    this.#parts = parts;
    this.#table = new CommandTable(operations);
    this.#begun = begun;
  }

  /** `listener` is called periodically while a command on the data store takes long. */
  onWork(listener: () => void): void {
    this.#commits.onWork = listener;
  }

  /** The next entry if some parts of it are executed. */
  get begun(): BegunEntry | undefined {
    return this.#begun;
  }

  /**
   * Applies the command of an entry. Undefined when it has paused: call again with the same entry
   * before any other, and see WriteTransaction for what the store allows until then. Where the
   * outcome is one of some parts only, call again just so; meanwhile the state can be used. Throws
   * MissingRecords when it needs records that are not in memory: load them and call again, too.
   * Throws LaterVersionError for a command that is not known here, and CorruptionError for what is
   * none: members must halt rather than skip what others execute.
   */
  apply(entry: CommandEntry): ApplyOutcome | undefined {
    const paused = this.#paused;
    this.#paused = undefined;
    try {
      return paused === undefined ? this.#begin(entry) : this.#goOn(paused);
    } catch (error) {
      if (error instanceof UnknownCommandError) {
        throw new LaterVersionError(`log entry ${entry.index} (${error.message})`);
      }
      if (error instanceof DecodeError) {
        throw new CorruptionError(`log entry ${entry.index}: ${error.message}`, { cause: error });
      }
      if (error instanceof MissingRecords) {
        throw this.#alsoMissing(error, entry);
      }
      throw error;
    }
  }

  /** The same without pauses, for callers that need not yield. Returns the last outcome. */
  applyAtOnce(entry: CommandEntry): ApplyOutcome {
    for (;;) {
      const outcome = this.apply(entry);
      if (outcome?.isPart === false) {
        return outcome;
      }
    }
  }

  #begin(entry: CommandEntry): ApplyOutcome | undefined {
    const { index, term } = entry;
    const part = this.#partOf(index);
    const read = part === undefined ? undefined : this.#read;
    const command = read?.command ?? commandIn(entry.data, part);
    const definition = read?.definition ?? this.#table.definitionOf(command);
    if (command.lastTerm !== undefined && term > command.lastTerm) {
      // Its proposer may have proposed it again, and waits for that one.
      const result = { kind: "error", code: "leaderChanged" } as const;
      return this.#outcome({ ...command, ...unasked }, definition, result);
    }
    if (definition.isOnData === true) {
      checkReplayable(entry, this.#parts.features.value);
    } else if (command.unixSeconds !== undefined) {
      this.#parts.times.note(this.#parts.store.revision + 1, command.unixSeconds);
    }
    const request = read?.request ?? definition.message.decode(command.body);
    const permissions = this.#permissionsOf(command);
    const code = this.#refusal(definition, request, permissions);
    const clockAgeMs = Math.max(0, (command.taken ?? 0) - 1);
    const position = { index, term, part, clockAgeMs, user: command.user, permissions };
    const execution: Execution =
      code === undefined
        ? definition.execute(this.#parts, request, this.#commits, position)
        : { kind: "error", code };
    if (!("kind" in execution)) {
      return this.#goOn({ command, definition, steps: execution });
    }
    const next = execution.kind === "operation" ? execution.next : undefined;
    if (next !== undefined) {
      this.#begun = { index, part: next };
      this.#read = read ?? { command, definition, request };
    } else if (this.#begun !== undefined) {
      this.#begun = undefined;
      this.#read = undefined;
    }
    return this.#outcome(command, definition, execution, next !== undefined);
  }

  /** The first part of an entry that is to be executed; undefined for all of it. */
  #partOf(index: LogIndex | undefined): number | undefined {
    const begun = this.#begun;
    return begun !== undefined && begun.index === index ? begun.part : undefined;
  }

  #goOn(paused: Paused): ApplyOutcome | undefined {
    const { command, definition, steps } = paused;
    const step = steps.next();
    if (step.done === true) {
      return this.#outcome(command, definition, step.value);
    }
    this.#paused = paused;
    return undefined;
  }

  /** Why the command may not be executed: an alarm is raised, or the caller lacks a permission. */
  #refusal(
    definition: CommandDefinition<unknown>,
    request: unknown,
    permissions: CallerPermissions | undefined,
  ): ErrorCode | undefined {
    const { alarms } = this.#parts;
    const stopping = alarms.areRaised
      ? alarms.raised().find((alarm) => definition.stoppedBy(alarm, request))
      : undefined;
    return stopping ?? (permissions && definition.authorize(permissions, request));
  }

  /** Undefined where everything is permitted. */
  #permissionsOf(command: RawCommand): CallerPermissions | undefined {
    const { auth, store } = this.#parts;
    return auth.enabled && !isSystem(command)
      ? new CallerPermissions(auth, store, command)
      : undefined;
  }

  #outcome(
    { origin, sequence }: RawCommand,
    { name }: CommandDefinition<unknown>,
    result: CommandResult,
    isPart = false,
  ): ApplyOutcome {
    const { list: commits, faults } = this.#commits;
    this.#commits.list = noCommits;
    this.#commits.faults = noFaults;
    return { origin, sequence, name, isPart, result, commits, faults };
  }

  /**
   * Why `apply` could not read the command, if that is so: it must not get into the log, where it
   * would stop every member.
   */
  faultOf(data: Uint8Array): DecodeError | undefined {
    try {
      const command = decodeRawCommand(data);
      this.#table.definitionOf(command).message.decode(command.body);
      return undefined;
    } catch (error) {
      if (error instanceof DecodeError) {
        return error;
      }
      throw error;
    }
  }

  /**
   * The records that the command would miss now, as far as can be told; for prefetching. Bytes that
   * do not parse miss nothing: `apply` tells what is wrong with them. `index` is that of its entry,
   * if some parts of it may be executed.
   */
  missing(data: Uint8Array, index?: LogIndex): Pick<MissingRecords, "keys" | "sizeBytes"> {
    const { store, data: dataStore } = this.#parts;
    try {
      const command = decodeRawCommand(data);
      const definition = this.#table.definitionOf(command);
      const misses = new Misses(definition.isOnData === true ? dataDryRunLimits : undefined);
      const dryRun = {
        store: new RecordingReader(store, misses),
        data: new RecordingTransaction(dataStore, misses),
      };
      dryRun.data.onWork = this.#commits.onWork;
      definition.touch(dryRun, definition.message.decode(command.body), this.#partOf(index));
      return misses;
    } catch (error) {
      if (error instanceof DecodeError) {
        return { keys: [], sizeBytes: 0 };
      }
      throw error;
    }
  }

  /** Adds what the rest of the command will miss, so that one round of loading mostly suffices. */
  #alsoMissing(first: MissingRecords, { data, index }: CommandEntry): MissingRecords {
    if (first.keys.length >= namedTogetherMin) {
      return first;
    }
    const more = this.missing(data, index);
    const sizeBytes = Math.max(first.sizeBytes, more.sizeBytes);
    return new MissingRecords([...first.keys, ...more.keys], first.isRepeated, sizeBytes);
  }
}
