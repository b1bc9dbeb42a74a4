// Records each command for /metrics, INFO, SLOWLOG, LATENCY, ACL LOG and the audit trail.

import type { Clock } from "../../../base/index.ts";
import type { Audit } from "../../../node/handle.ts";
import type { MissingPermission } from "../commands/permissions/denial.ts";
import { commands } from "../commands/index.ts";
import type { CalledCommands, CallRecord } from "../commands/scripts/called-commands.ts";
import { calledCommand, type CommandSpec, shownArguments } from "../commands/spec.ts";
import type { OnExecuted } from "../executor/contract.ts";
import { ErrorReply } from "../resp/reply.ts";
import type { CommandMetrics } from "../statistics/command-metrics.ts";
import type { LatencyMonitor } from "../statistics/latency-monitor.ts";
import type { SlowLog } from "../statistics/slow-log.ts";
import type { Statistics } from "../statistics/statistics.ts";
import { auditCommand } from "./audited-commands.ts";
import type { Monitors } from "./monitors.ts";
import type { Outage } from "./outage.ts";
import type { Session } from "./session.ts";

export interface SentCommand {
  readonly name: string;
  /** Without the name. */
  readonly args: readonly Uint8Array[];
  readonly typedName?: Uint8Array | undefined;
}

export interface DenialListener {
  /** Called with every error that a client gets. */
  onError(session: Session, sent: SentCommand, error: ErrorReply): void;
  onMissing(session: Session, missing: MissingPermission, context: "lua"): void;
}

interface Parts {
  readonly clock: Pick<Clock, "wallMs">;
  readonly audit: Audit;
  readonly specs: ReadonlyMap<string, CommandSpec>;
  readonly metrics: CommandMetrics;
  readonly statistics: Statistics;
  readonly slowLog: SlowLog;
  readonly latency: LatencyMonitor;
  readonly denials: DenialListener;
  readonly monitors: Pick<Monitors, "feedScriptCalls">;
  readonly outage: Pick<Outage, "noteFailure">;
}

/** Collects what scripts call while the commands of one batch are executed. */
export class ScriptCalls {
  /** By the position of the command; a read may run several times. */
  readonly called = new Map<number, CalledCommands | undefined>();
  /** What these scripts have called of the commands that empty or swap databases. */
  readonly wholesale: CallRecord[] = [];

  /** Wraps `next`. */
  observe(next: OnExecuted | undefined): OnExecuted {
    return (at, changes, index, called) => {
      if (called !== undefined || this.called.has(at)) {
        this.called.set(at, called);
        this.wholesale.push(...(called?.wholesaleOf(index) ?? []));
      }
      next?.(at, changes, index, called);
    };
  }
}

export class CommandRecorder {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** `name` is that of a command that exists. */
  started(name: string): void {
    this.#parts.metrics.started(name);
  }

  /**
   * `count` commands like `sent` took `elapsedMs` each. That includes the commit of a write, and
   * the time for which a command was blocked.
   */
  answered(
    session: Session,
    sent: SentCommand,
    answer: unknown,
    elapsedMs: number,
    count = 1,
  ): void {
    const { name } = sent;
    const { metrics, statistics, slowLog, latency, denials, outage } = this.#parts;
    this.audit(session, sent, answer);
    metrics.ended(name, answer, elapsedMs, count);
    statistics.byCommand.ended(countedNameOf(session, sent), answer, elapsedMs, count);
    if (answer instanceof ErrorReply) {
      statistics.erred(answer.code);
      denials.onError(session, sent, answer);
      session.isDraining ||= outage.noteFailure(elapsedMs);
    }
    if (slowLog.wants(name, elapsedMs * 1_000) || latency.wants(elapsedMs)) {
      this.#recordSlow(session, sent, elapsedMs);
    }
  }

  /** `answered` does this too. It is for commands that are refused, or whose transaction fails. */
  audit(session: Session, sent: SentCommand, answer: unknown): void {
    auditCommand(this.#parts.audit, session, sent, answer);
  }

  /** It was not executed. `name` is undefined for an unknown command. */
  refused(session: Session, name: string | undefined, error: unknown): void {
    const { denials, metrics, statistics } = this.#parts;
    if (name !== undefined) {
      metrics.ended(name, error, 0, 1);
      statistics.byCommand.rejected(name);
    }
    if (error instanceof ErrorReply) {
      statistics.erred(error.code);
      denials.onError(session, { name: name ?? "", args: [] }, error);
    }
  }

  calledByScripts(session: Session, calls: ScriptCalls): void {
    const { denials, statistics, monitors } = this.#parts;
    calls.wholesale.splice(0).forEach((call) => this.audit(session, call, "OK"));
    for (const called of calls.called.values()) {
      // Commands of several clients may have shared an entry of the log.
      if (called === undefined || called.isRecorded) {
        continue;
      }
      called.isRecorded = true;
      for (const [name, counts] of called.counts) {
        statistics.byCommand.calledByScript(name, counts);
      }
      for (const [code, count] of called.errors) {
        statistics.erred(code, count);
      }
      called.denied.forEach((missing) => denials.onMissing(session, missing, "lua"));
      monitors.feedScriptCalls(called.records);
    }
  }

  #recordSlow(session: Session, { name, args, typedName }: SentCommand, elapsedMs: number): void {
    const { clock, slowLog, latency, specs } = this.#parts;
    const command = specs.get(name) as CommandSpec;
    const isBlocking = commands.get(name)?.flags.includes("blocking") === true;
    const workMs = isBlocking ? 0 : elapsedMs;
    // The commands of a transaction are recorded one by one.
    if (!command.traits.includes("executesQueue") && slowLog.wants(name, workMs * 1_000)) {
      slowLog.add({
        name,
        typedName,
        args: shownArguments(command, args),
        seconds: Math.floor(clock.wallMs() / 1_000),
        microseconds: workMs * 1_000,
        address: session.link.address,
        clientName: session.name,
      });
    }
    if (latency.wants(workMs)) {
      latency.add("command", workMs, Math.floor(clock.wallMs() / 1_000));
    }
  }
}

/** With that of the subcommand. */
function countedNameOf({ lastCommand }: Session, { name, args }: SentCommand): string {
  const onData = commands.get(name);
  if (onData !== undefined) {
    return calledCommand(onData, args).fullName;
  }
  return lastCommand.startsWith(name) && lastCommand[name.length] === "|" ? lastCommand : name;
}
