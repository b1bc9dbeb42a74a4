// Calls and errors by command for INFO, since the start or since CONFIG RESETSTAT.

import type { CallCounts } from "../commands/scripts/called-commands.ts";
import { ErrorReply } from "../resp/reply.ts";
import { LatencyHistogram } from "./latency-histogram.ts";

/** Scripts can invent error codes; those beyond this many are counted together. */
const errorCodesMax = 128;
const otherErrors = "OTHER";

export class CommandFigures {
  calls = 0;
  microseconds = 0;
  /** Refused before it was executed. */
  rejected = 0;
  failed = 0;
  readonly latency: LatencyHistogram = new LatencyHistogram();
}

export class CommandStatistics {
  /** By name, as "get" or "client|list". */
  readonly commands = new Map<string, CommandFigures>();
  /** By code, as "WRONGTYPE". */
  readonly errors = new Map<string, number>();
  /** Caches the last lookup: the next command is mostly the same. */
  #lastName = "";
  #last: CommandFigures | undefined;

  /** `count` commands, each after that time. */
  ended(name: string, answer: unknown, elapsedMs: number, count: number): void {
    const figures = this.#figuresOf(name);
    const microseconds = elapsedMs * 1_000;
    figures.calls += count;
    figures.microseconds += microseconds * count;
    figures.failed += answer instanceof ErrorReply ? count : 0;
    figures.latency.add(microseconds, count);
  }

  rejected(name: string): void {
    this.#figuresOf(name).rejected++;
  }

  /** Called by a script, whose time counts as a whole. */
  calledByScript(name: string, { calls, rejected, failed }: CallCounts): void {
    const figures = this.#figuresOf(name);
    figures.calls += calls;
    figures.rejected += rejected;
    figures.failed += failed;
  }

  /** `count` errors of this code. */
  erred(code: string, count: number): void {
    const isNew = !this.errors.has(code);
    const counted = isNew && this.errors.size >= errorCodesMax ? otherErrors : code;
    this.errors.set(counted, (this.errors.get(counted) ?? 0) + count);
  }

  #figuresOf(name: string): CommandFigures {
    if (name !== this.#lastName || this.#last === undefined) {
      this.#last = this.#find(name);
      this.#lastName = name;
    }
    return this.#last;
  }

  #find(name: string): CommandFigures {
    let figures = this.commands.get(name);
    if (figures === undefined) {
      figures = new CommandFigures();
      this.commands.set(name, figures);
    }
    return figures;
  }
}
