// Signals a command, which is a session leader, and all its descendants.

import { readdirSync, readFileSync } from "node:fs";

interface ProcessStatus {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
}

export class ProcessTree {
  readonly #leader: number;
  /** Sessions are remembered, since an orphan no longer shows whose child it was. */
  readonly #sessions: Set<number>;

  constructor(leader: number) {
    this.#leader = leader;
    this.#sessions = new Set([leader]);
  }

  /** False if no process received it. Signal 0 only tests that. */
  signal(signal: NodeJS.Signals | 0): boolean {
    const reached = this.#groups().filter((group) => {
      try {
        return process.kill(process.platform === "win32" ? group : -group, signal);
      } catch {
        return false;
      }
    });
    return reached.length > 0;
  }

  /**
   * Linux also shows the groups and sessions that children have made, as `timeout` and shells do.
   */
  #groups(): number[] {
    if (process.platform !== "linux") {
      return [this.#leader];
    }
    const all = livingProcesses();
    for (;;) {
      const own = all.filter(({ session }) => this.#sessions.has(session));
      const pids = new Set(own.map(({ pid }) => pid));
      const strayed = all.filter(({ pid, parent }) => pids.has(parent) && !pids.has(pid));
      if (strayed.length === 0) {
        return [...new Set(own.map(({ group }) => group))];
      }
      strayed.forEach(({ session }) => this.#sessions.add(session));
    }
  }
}

/** See proc_pid_stat(5). */
function livingProcesses(): ProcessStatus[] {
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => {
      try {
        const text = readFileSync(`/proc/${name}/stat`, "latin1");
        const [state, ...numbers] = text.slice(text.lastIndexOf(")") + 2).split(" ");
        const [parent = 0, group = 0, session = 0] = numbers.map(Number);
        return state === "Z" ? [] : [{ pid: Number(name), parent, group, session }];
      } catch {
        // It has ended meanwhile.
        return [];
      }
    });
}
