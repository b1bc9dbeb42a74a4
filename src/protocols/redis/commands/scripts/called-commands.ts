// Records what scripts call, for INFO, MONITOR, ACL LOG and client tracking: the counts of all
// calls and errors, the first calls with their arguments, and the keys that were read.

import { totalLength } from "../../../../base/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { AclDenial, type MissingPermission } from "../permissions/denial.ts";
import { type CommandSpec, keysOf } from "../spec.ts";

const callsMax = 100;
/** Of the arguments that are kept. */
const callsBytesMax = 64 * 1024;

const wholesaleNames = new Set(["flushall", "flushdb", "swapdb"]);

const keptBytesMax = 4 * 1024 * 1024;
/** What an argument takes beside its bytes, about. */
const argumentOverheadBytes = 100;

interface Call {
  readonly command: CommandSpec;
  readonly args: readonly Uint8Array[];
}

/**
 * The keys that scripts have read, for clients that cache their replies. Most scripts have no such
 * client, so calls are kept as they are, and searched for keys on request.
 */
class ScriptReads {
  /** By the index of the script among the commands. */
  readonly #ended: (readonly Call[] | "tooMany" | undefined)[] = [];
  #current: Call[] | "tooMany" | undefined;
  #sizeBytes = 0;

  add(command: CommandSpec, args: readonly Uint8Array[]): void {
    this.#sizeBytes += totalLength(args) + args.length * argumentOverheadBytes;
    this.#current = this.#sizeBytes > keptBytesMax ? "tooMany" : (this.#current ?? []);
    if (this.#current !== "tooMany") {
      this.#current.push({ command, args });
    }
  }

  end(index: number): void {
    this.#ended[index] = this.#current;
    this.#current = undefined;
  }

  /** Undefined if it has called no command that only reads. */
  keysOf(index: number): readonly Uint8Array[] | "tooMany" | undefined {
    const calls = this.#ended[index];
    return typeof calls === "object"
      ? calls.flatMap(({ command, args }) => keysOf(command, args))
      : calls;
  }
}

export interface CallRecord {
  readonly databaseIndex: number;
  readonly name: string;
  readonly args: readonly Uint8Array[];
}

export class CallCounts {
  calls = 0;
  /** Not executed, and no calls therefore. */
  rejected = 0;
  failed = 0;
}

export class CalledCommands {
  /** By name. */
  readonly counts = new Map<string, CallCounts>();
  /** How many errors scripts have got, by code; without those that they hand on to their client. */
  readonly errors = new Map<string, number>();
  readonly records: CallRecord[] = [];
  /** The first ones, for ACL LOG. */
  readonly denied: MissingPermission[] = [];
  readonly reads: ScriptReads = new ScriptReads();
  /** Whether the counts have been added to those of the member. */
  isRecorded = false;
  #callsBytes = 0;
  /** By the index of the script among the commands, for the audit trail. */
  #wholesale: Map<number, readonly CallRecord[]> | undefined;
  /** Of the current script, each once. */
  #currentWholesale: Map<string, CallRecord> | undefined;
  #lastError: ErrorReply | undefined;

  /** A call that is executed now. `fullName` has that of the subcommand. */
  add(name: string, databaseIndex: number, args: readonly Uint8Array[], fullName = name): void {
    this.#countsOf(fullName).calls++;
    if (wholesaleNames.has(name)) {
      this.#currentWholesale ??= new Map();
      this.#currentWholesale.set(`${name} ${databaseIndex}`, { databaseIndex, name, args });
    }
    if (this.records.length < callsMax && this.#callsBytes < callsBytesMax) {
      for (const { length } of args) {
        this.#callsBytes += length;
      }
      this.records.push({ databaseIndex, name, args });
    }
  }

  /** What was added since the last call belongs to the command at `index`. */
  endCommand(index: number): void {
    this.reads.end(index);
    if (this.#currentWholesale !== undefined) {
      this.#wholesale ??= new Map();
      this.#wholesale.set(index, [...this.#currentWholesale.values()]);
      this.#currentWholesale = undefined;
    }
  }

  /** Its calls that empty or swap databases. */
  wholesaleOf(index: number): readonly CallRecord[] | undefined {
    return this.#wholesale?.get(index);
  }

  /** A call that was added has answered an error. */
  fail(name: string, error: ErrorReply): void {
    this.#countsOf(name).failed++;
    this.#countError(error);
  }

  /** A call that is not executed. `name` is undefined for a command that does not exist. */
  reject(name: string | undefined, error: ErrorReply): void {
    if (name !== undefined) {
      this.#countsOf(name).rejected++;
    }
    if (error instanceof AclDenial && this.denied.length < callsMax) {
      this.denied.push(error.missing);
    }
    this.#countError(error);
  }

  /** `answer` is what the client gets, whose errors are counted elsewhere. */
  endScript(answer: Reply): void {
    const last = this.#lastError;
    this.#lastError = undefined;
    const isHandedOn =
      last !== undefined && answer instanceof ErrorReply && answer.message.startsWith(last.message);
    if (isHandedOn) {
      this.errors.set(last.code, (this.errors.get(last.code) as number) - 1);
    }
  }

  #countError(error: ErrorReply): void {
    this.#lastError = error;
    this.errors.set(error.code, (this.errors.get(error.code) ?? 0) + 1);
  }

  #countsOf(name: string): CallCounts {
    let counts = this.counts.get(name);
    if (counts === undefined) {
      counts = new CallCounts();
      this.counts.set(name, counts);
    }
    return counts;
  }
}
