// Random clients that wait for elements on a simulated cluster, most of them without a timeout:
// a timeout would hide that somebody was not woken.

import { fromUtf8, nobody, type SeededRng } from "../../../../src/base/index.ts";
import { BlockedClients } from "../../../../src/protocols/redis/blocking/blocked-clients.ts";
import type { BlockedClient } from "../../../../src/protocols/redis/blocking/waiter.ts";
import type { Wait } from "../../../../src/protocols/redis/commands/command.ts";
import { commands } from "../../../../src/protocols/redis/commands/index.ts";
import { errorReplyOf } from "../../../../src/protocols/redis/errors.ts";
import { createExecutor, type Executor } from "../../../../src/protocols/redis/index.ts";
import { scriptRuntime } from "../../../../src/protocols/redis/operation.ts";
import { ErrorReply } from "../../../../src/protocols/redis/resp/reply.ts";
import type { SimMember } from "../../../sim/member.ts";
import { pick } from "../../../sim/options.ts";
import type { SimProcess } from "../../../sim/process.ts";
import { plain } from "../support/command-world.ts";
import { commandOf } from "../support/redis-cluster.ts";

/** `K` and `L` stand for the two keys in any order, `T` for a timeout, `E` for a new element. */
export interface QueueKind {
  readonly prepare: readonly string[];
  readonly waits: readonly string[];
  readonly pushes: readonly string[];
  /** What nobody has taken. */
  readonly rest: string;
  /** What a failed wait has taken is kept for its consumer. */
  readonly staysPending?: boolean;
}

interface FrontEnd {
  readonly process: SimProcess;
  readonly data: Executor;
  readonly blocked: BlockedClients;
  /** Since `takeExcuses` was called last. */
  failedWaits: number;
  hasGap: boolean;
}

interface Waiter extends BlockedClient {
  readonly frontEnd: FrontEnd;
  readonly keys: readonly string[];
  /** It goes on waiting beside fewer elements. */
  readonly takenMin: number;
}

export function elementsIn(reply: unknown): string[] {
  return JSON.stringify(reply).match(/element\d+/g) ?? [];
}

export class BlockingSimulation {
  readonly waiters = new Set<Waiter>();
  readonly acknowledged: string[] = [];
  readonly taken: string[] = [];
  /** Pops that may have taken something without anybody getting it. */
  #unknown = 0;
  readonly #frontEnds = new Map<SimProcess, FrontEnd>();
  readonly #rng: SeededRng;
  readonly #kind: QueueKind;
  #elements = 0;

  constructor(rng: SeededRng, kind: QueueKind) {
    this.#rng = rng;
    this.#kind = kind;
  }

  #draw(patterns: readonly string[]): string {
    const [first, second] = pick(this.#rng, ["ab", "ba"]);
    return pick(this.#rng, patterns)
      .replace(/\bK\b/g, first as string)
      .replace(/\bL\b/g, second as string)
      .replace(/\bT\b/, pick(this.#rng, ["0", "0", "0", "1"]))
      .replace(/\bE\b/g, () => `element${this.#elements++}`);
  }

  #on({ process, node }: SimMember, work: (frontEnd: FrontEnd) => Promise<void>): void {
    if (process === undefined || node === undefined) {
      return;
    }
    if (!this.#frontEnds.has(process)) {
      const data = createExecutor(node as never, this.#rng, process.clock, scriptRuntime);
      const blocked = new BlockedClients(data, process.clock);
      const frontEnd = { process, data, blocked, failedWaits: 0, hasGap: false };
      data.changes.subscribe(({ isGap = false }) => {
        frontEnd.hasGap ||= isGap;
      });
      this.#frontEnds.set(process, frontEnd);
    }
    process.run(() => void work(this.#frontEnds.get(process) as FrontEnd).catch(errorReplyOf));
  }

  wait(member: SimMember): void {
    const line = this.#draw(this.#kind.waits);
    this.#on(member, async (frontEnd) => {
      const command = commandOf(line);
      const wait = commands.get(command.name)?.waits?.(command.args) as Wait;
      const takenMin = wait.isExact === true ? (wait.wanted as number) : 1;
      const waiter = { caller: nobody, frontEnd, keys: wait.keys.map(fromUtf8), takenMin };
      this.waiters.add(waiter);
      const reply = await frontEnd.blocked.run(waiter, command, wait);
      frontEnd.failedWaits += reply instanceof ErrorReply ? 1 : 0;
      this.waiters.delete(waiter);
      if (!line.includes("MOVE")) {
        this.taken.push(...elementsIn(plain(reply ?? null)));
      }
    });
  }

  push(member: SimMember): void {
    const line = this.#draw(this.#kind.pushes);
    this.#on(member, async ({ data, blocked }) => {
      const batch = line.split(";").map(commandOf);
      const replies = data.commands.run(nobody, batch);
      blocked.signalReady(batch);
      this.#unknown += line.includes("POP") ? 1 : 0;
      const given = elementsIn((await replies).map(plain));
      this.taken.push(...(line.includes("MOVE") ? [] : given));
      this.#unknown -= line.includes("POP") ? 1 : 0;
      this.acknowledged.push(...elementsIn(line));
    });
  }

  /** How many calls may have lost what they took. A member puts back what it sees in its log. */
  takeExcuses(): number {
    let count = this.#unknown;
    this.#unknown = 0;
    for (const frontEnd of this.#frontEnds.values()) {
      const putsBack =
        frontEnd.process.alive && !frontEnd.hasGap && this.#kind.staysPending !== true;
      count += putsBack ? 0 : frontEnd.failedWaits;
      frontEnd.failedWaits = 0;
      frontEnd.hasGap = false;
    }
    return count;
  }

  /** Some client closes its connection, and still reads what is on its way. */
  leave(): void {
    if (this.waiters.size > 0) {
      const waiter = pick(this.#rng, [...this.waiters]);
      waiter.frontEnd.process.run(() => waiter.frontEnd.blocked.forget(waiter));
    }
  }
}
