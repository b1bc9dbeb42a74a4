// What scripts have called, for those who watch the commands of a member: the counts of all calls
// and errors, and the first calls with their arguments.

import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { AclDenial, type MissingRight } from "../acl-denial.ts";
import { ScriptReads } from "./script-reads.ts";

const linesMax = 100;
/** Of the arguments that are kept. */
const linesBytesMax = 64 * 1024;

export interface CalledLine {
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
  readonly lines: CalledLine[] = [];
  /** The first ones, for ACL LOG. */
  readonly denied: MissingRight[] = [];
  readonly reads: ScriptReads = new ScriptReads();
  /** Whether the counts have been added to those of the member. */
  isRecorded = false;
  #linesBytes = 0;
  #lastError: ErrorReply | undefined;

  /** A call that is executed now. `fullName` has that of the subcommand. */
  add(name: string, databaseIndex: number, args: readonly Uint8Array[], fullName = name): void {
    this.#countsOf(fullName).calls++;
    if (this.lines.length < linesMax && this.#linesBytes < linesBytesMax) {
      for (const { length } of args) {
        this.#linesBytes += length;
      }
      this.lines.push({ databaseIndex, name, args });
    }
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
    if (error instanceof AclDenial && this.denied.length < linesMax) {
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
