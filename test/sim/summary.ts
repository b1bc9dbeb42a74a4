// Sums up a batch of runs and checks its coverage, so that a harness that does nothing fails.

import { Marks } from "./marks.ts";
import { faultKinds } from "./options.ts";
import type { FaultKind } from "./options.ts";
import type { Played } from "./workload/player.ts";
import type { Report } from "./run.ts";

/**
 * Marks that must be hit in every thousand runs, so often at least: far below what they are on
 * average, as a few runs may bring most of them.
 */
const requiredMarks: Readonly<Record<string, number>> = {
  crash: 3000,
  "crash during start": 50,
  "crash at walStart": 30,
  "crash at walDurable": 30,
  "crash at overwriteStart": 30,
  "crash at engineStart": 20,
  "crash at engineDurable": 20,
  "crash at segmentStart": 5,
  "crash at segmentDurable": 5,
  "crash at installStart": 60,
  "crash at installDurable": 60,
  "crash during compaction": 200,
  "orderly stop": 300,
  "leader moved": 300,
  "leader not moved": 60,
  election: 2000,
  "election during a member change": 40,
  "leases taken over": 1500,
  "torn tail cut": 20,
  "log segment reused": 20,
  "dead write lost with the power": 50,
  "engine batches lost": 1000,
  "engine batch hidden": 10,
  "snapshot installed": 400,
  "log read for a member": 40,
  "snapshot received while applying": 5,
  "install finished at start": 60,
  "member added": 200,
  "member joined": 200,
  "member promoted": 15,
  "member removed": 200,
  "member updated": 15,
  "member change failed": 150,
  "member refilled": 150,
  "feature refused": 50,
  "feature used": 50,
  "data migrated": 5,
  "member stopped by its disk": 400,
  "corruption found": 50,
  "lost data refused": 50,
  "start refused": 50,
  "lease expired": 4000,
  "watch resumed": 5000,
  "watcher resynced": 400,
  "watch compacted": 1000,
  "event watched": 50_000,
  "frame lost": 1000,
  "frame doubled": 1000,
  "frame overtaken": 1000,
  "put answered": 20_000,
  "put unanswered": 500,
  "deleteRange answered": 5_000,
  "txn answered": 10_000,
  "compaction answered": 500,
  "read answered": 20_000,
  "read by a lease": 2_000,
  "serializableRead answered": 2_000,
  "keepAlive answered": 2_000,
  "timeToLive answered": 500,
  "leaseGrant answered": 1_000,
  "leaseRevoke answered": 500,
  "register linearizable": 1000,
  "redis call answered": 25_000,
  "redis call unanswered": 300,
  "redis increment": 4_000,
  "redis element pushed": 8_000,
  "redis register linearizable": 400,
  "redis database emptied": 150,
  "redis transfer": 1_000,
  "redis transfer aborted": 300,
  "redis accounts read": 1_500,
  "redis key expired": 2_000,
  "redis key alive": 500,
  "redis field expired": 1_000,
  "redis field alive": 500,
  "redis key evicted": 3_000,
  "redis cache written": 1_500,
  "redis message heard": 1_500,
  "redis read compared with events": 700,
  "redis collection deleted": 150,
  "redis note read": 150,
  "redis job added": 1_000,
  "redis job pending": 500,
  "redis union stored": 300,
  "redis reply compared": 5_000,
  "redis data compared": 5_000,
  "redis script found": 3_000,
  "redis script missed": 800,
  "redis script failed": 200,
  "redis script tried again": 1_000,
  "redis scripts flushed": 80,
  "redis pipeline answered in parts": 100,
  "redis transactions answered in parts": 30,
  "entry executed in parts": 300,
  "redis library version": 300,
  "redis string written by a script": 1_200,
  "redis element moved by a script": 600,
  "redis transfer by a script": 400,
  "dynamodb call answered": 1_000,
  "dynamodb transfer done": 200,
  "dynamodb accounts read": 100,
  "dynamodb transfer repeated in doubt": 20,
  "dynamodb index added": 20,
  "dynamodb index entry compared": 100,
  "dynamodb stream record compared": 400,
  "dynamodb item expired": 50,
  "authEnable answered": 300,
  "authDisable answered": 120,
  "userAdd answered": 900,
  "userDelete answered": 200,
  "userChangePassword answered": 500,
  "userGrantRole answered": 1_200,
  "userRevokeRole answered": 500,
  "roleDelete answered": 200,
  "roleGrantPermission answered": 1_500,
  "roleRevokePermission answered": 700,
  "login answered": 8_000,
  "tokenIssue answered": 1_500,
  "token known": 8_000,
  "readTxn answered": 4_000,
  "permitted to a user": 15_000,
  "permitted to root": 20_000,
  "refused authOldRevision": 700,
  "refused permissionDenied": 15_000,
  "refused userEmpty": 2_000,
  "refused userNotFound": 300,
  "start with auth on": 500,
  "snapshot installed with auth on": 30,
  "nobody turned away": 2_000,
  "error noLeader": 50,
  "error stopped": 150,
};

/** The maximum percentage of registers that the register check may leave undecided. */
const undecidedPercentMax = 1;

/** Runs of a hundred that may end without a quorum that could go on, at most. */
const stuckPercentMax = 2;

/** Runs in a row that the figures above are for, and from how many on they are looked at. */
const perRuns = 1000;
const judgedFromRuns = 200;
/**
 * What is wanted less often in a batch is too rare to judge by it: single runs bring most of it.
 */
const judgedFromTimes = 20;

/** Each kind of fault comes in one of so many runs, at least. */
const runsPerFaultMax = 10;

export class Summary {
  readonly #marks = new Marks();
  readonly #faults = new Map<FaultKind, { runs: number; times: number }>();
  readonly failures: Report[] = [];
  runs = 0;
  simulatedMs = 0;
  events = 0;
  operations = 0;
  answered = 0;
  cpuSeconds = 0;

  add({ report, cpuSeconds }: Played): void {
    this.runs++;
    this.cpuSeconds += cpuSeconds;
    this.simulatedMs += report.simulatedMs;
    this.events += report.events;
    this.operations += report.operations;
    this.answered += report.answered;
    this.#marks.add(report.marks);
    for (const [kind, times] of report.faults) {
      const sum = this.#faults.get(kind) ?? { runs: 0, times: 0 };
      this.#faults.set(kind, { runs: sum.runs + 1, times: sum.times + times });
    }
    if (report.failure !== undefined) {
      this.failures.push(report);
    }
  }

  /** Why the run proves too little; empty when it is fine. */
  shortfalls(wantedRuns: number, allFaults: boolean): string[] {
    const missing: string[] = [];
    if (this.runs < wantedRuns && this.failures.length === 0) {
      missing.push(`only ${this.runs} of ${wantedRuns} runs were played`);
    }
    if (this.operations < 20 * this.runs || this.answered < this.operations / 2) {
      missing.push(`only ${this.answered} of ${this.operations} requests were answered`);
    }
    const undecided = this.#marks.counts.get("register undecided") ?? 0;
    const decided = this.#marks.counts.get("register linearizable") ?? 0;
    if (undecided * 100 > undecidedPercentMax * (undecided + decided)) {
      missing.push(`${undecided} registers were left undecided, ${decided} were decided`);
    }
    const stuck = this.#marks.counts.get("no quorum left") ?? 0;
    if (stuck * 100 > stuckPercentMax * this.runs + 100) {
      missing.push(`${stuck} of ${this.runs} runs ended without a quorum`);
    }
    if (this.runs < judgedFromRuns || !allFaults) {
      return missing;
    }
    for (const kind of faultKinds) {
      const runs = this.#faults.get(kind)?.runs ?? 0;
      if (runs * runsPerFaultMax < this.runs) {
        missing.push(`fault ${kind} came in only ${runs} of ${this.runs} runs`);
      }
    }
    for (const [name, times] of Object.entries(requiredMarks)) {
      const hit = this.#marks.counts.get(name) ?? 0;
      const wanted = Math.floor((times * this.runs) / perRuns);
      if (hit < wanted && wanted >= judgedFromTimes) {
        missing.push(`mark "${name}" was hit ${hit} times, ${wanted} are wanted`);
      }
    }
    return missing;
  }

  get hours(): number {
    return this.simulatedMs / 3_600_000;
  }

  /** Simulated hours that a minute of CPU is worth. */
  get hoursPerMinute(): number {
    return this.hours / (this.cpuSeconds / 60);
  }

  render(): string {
    const lines = [
      `${this.runs} runs, ${this.failures.length} failed`,
      `${this.hours.toFixed(2)} simulated hours in ${this.cpuSeconds.toFixed(1)} s of CPU: ` +
        `${this.hoursPerMinute.toFixed(2)} h per CPU-minute`,
      `${this.events} events, ${this.operations} requests, ${this.answered} answered`,
      "",
      "fault                runs    times",
    ];
    for (const kind of faultKinds) {
      const { runs, times } = this.#faults.get(kind) ?? { runs: 0, times: 0 };
      lines.push(`${kind.padEnd(16)}${pad(runs)}${pad(times)}`);
    }
    lines.push("", "mark");
    const names = [...this.#marks.counts.keys()].sort();
    for (const name of names) {
      lines.push(`${name.padEnd(34)}${pad(this.#marks.counts.get(name) ?? 0)}`);
    }
    return `${lines.join("\n")}\n`;
  }
}

function pad(value: number): string {
  return String(value).padStart(9);
}
