// Lists as queues: unique elements come in at the left and go out at the right.

import type { Marks } from "../marks.ts";
import { demand } from "../violation.ts";
import { type Call, type RedisClient, untilAnswered } from "./client.ts";
import type { ScriptClient } from "./script-client.ts";
import { forward } from "./script-texts.ts";

const queues = 2;
/** More than a list keeps in one record. */
const manyElements = 150;

interface Pushed {
  readonly element: string;
  readonly call: Call;
}

export interface Queue {
  readonly name: string;
  readonly pushed: Pushed[];
  readonly pops: Call[];
  /** What is left in the end, the newest first; undefined when nobody has looked. */
  left: readonly string[] | undefined;
  /** Each may have taken an element, which was put back after others had passed it. */
  failedWaits?: readonly Call[];
  takenLate?: RedisClient["takenLate"];
}

export class Queues {
  readonly #queues: readonly Queue[] = Array.from({ length: queues }, (_, number) => ({
    name: `queue${number}`,
    pushed: [],
    pops: [],
    left: undefined,
  }));
  #nextElement = 0;
  /** Elements that came while a client waited for one. */
  #waits = 0;
  /** By scripts. */
  #moves = 0;

  async play(client: RedisClient): Promise<void> {
    const { rng } = client;
    const queue = this.#queues[rng.below(queues)] as Queue;
    const chance = rng.below(6);
    if (chance < 2) {
      // The other queue is empty now and then, so that clients wait.
      const isLong = queue === this.#queues[0] && rng.below(50) === 0;
      await this.#push(client, queue, isLong ? manyElements : 1 + rng.below(3));
    } else if (chance < 4) {
      await this.#wait(client, queue);
    } else {
      const { call, done } = client.run(0, `RPOP ${queue.name}`);
      queue.pops.push(call);
      await done;
    }
  }

  /** Moves an element to the other queue by a script, where it gets a new name. */
  async playScript(scripts: ScriptClient): Promise<void> {
    const number = scripts.client.rng.below(queues);
    const [from, to] = [this.#queues[number], this.#queues[(number + 1) % queues]] as [
      Queue,
      Queue,
    ];
    const element = `e${this.#nextElement++}`;
    const moved = await scripts.run(forward, {
      databaseIndex: 0,
      keys: [from.name, to.name],
      args: [element],
      onCall: (call) => {
        from.pops.push(call);
        to.pushed.push({ element, call });
      },
    });
    if (moved === null) {
      to.pushed.splice(
        to.pushed.findLastIndex((each) => each.element === element),
        1,
      );
    }
    this.#moves += typeof moved === "string" ? 1 : 0;
  }

  async #push(client: RedisClient, { name, pushed }: Queue, count: number): Promise<void> {
    const elements = Array.from({ length: count }, () => `e${this.#nextElement++}`);
    const { call, done } = client.run(0, `LPUSH ${name} ${elements.join(" ")}`);
    pushed.push(...elements.map((element) => ({ element, call })));
    await done;
  }

  /** The client has two connections: one waits, and the other one pushes meanwhile. */
  async #wait(client: RedisClient, queue: Queue): Promise<void> {
    const { pops } = queue;
    queue.takenLate = client.takenLate;
    const { call, done } = client.wait(0, `BRPOP ${queue.name} ${1 + client.rng.below(10)}`);
    pops.push(call);
    await client.pause(client.rng.below(500));
    const isWaiting = !call.isAnswered;
    await this.#push(client, queue, 1);
    await done;
    if (call.replies?.[0] === null) {
      // It may wait in vain while others are before it.
      pops.splice(pops.indexOf(call), 1);
    } else if (call.isAnswered && isWaiting) {
      this.#waits++;
    } else if (!call.isAnswered && !call.isRefused) {
      queue.failedWaits = [...(queue.failedWaits ?? []), call];
    }
  }

  async settle(client: RedisClient): Promise<void> {
    for (const queue of this.#queues) {
      const { replies } = await untilAnswered(client, 0, `LRANGE ${queue.name} 0 -1`);
      queue.left = (replies?.[0] as string[] | undefined) ?? [];
    }
  }

  check(marks: Marks): void {
    marks.count("redis element awaited", this.#waits);
    marks.count("redis element moved by a script", this.#moves);
    for (const queue of this.#queues) {
      const fault = new QueueCheck(queue).fault();
      demand(fault === undefined, () => `${queue.name}: ${fault}`);
      marks.count("redis element pushed", queue.pushed.length);
      marks.count("redis element left", queue.left?.length ?? 0);
    }
  }
}

/** Where an element went. */
interface Fate extends Pushed {
  /** Its place among those that its call has pushed. */
  readonly number: number;
  /** The call that took it out; undefined for none that is known. */
  pop: Call | undefined;
  isLeft: boolean;
}

/** What must hold of a queue whose calls take effect in some order that is true to real time. */
export class QueueCheck {
  readonly #fates = new Map<string, Fate>();
  readonly #queue: Queue;
  readonly #returned = new Set<string>();

  constructor(queue: Queue) {
    this.#queue = queue;
    queue.pushed.forEach(({ element, call }, number) =>
      this.#fates.set(element, { element, call, number, pop: undefined, isLeft: false }),
    );
  }

  /** Undefined when all is well. */
  fault(): string | undefined {
    return (
      this.#faultOfPops() ?? this.#faultOfRest() ?? this.#faultOfOrder() ?? this.#faultOfLost()
    );
  }

  #faultOfPops(): string | undefined {
    for (const pop of this.#queue.pops) {
      const element = pop.replies?.[0];
      if (typeof element !== "string") {
        continue;
      }
      const fate = this.#fates.get(element);
      if (fate === undefined || pop.isBefore(fate.call)) {
        return `${element} was popped before it was pushed`;
      }
      if (fate.pop !== undefined) {
        return `${element} was popped twice`;
      }
      fate.pop = pop;
    }
    return undefined;
  }

  #faultOfRest(): string | undefined {
    for (const element of this.#queue.left ?? []) {
      const fate = this.#fates.get(element);
      if (fate === undefined || fate.isLeft || fate.pop !== undefined) {
        return `${element} is left in the queue, where it cannot be`;
      }
      fate.isLeft = true;
    }
    return undefined;
  }

  /** First in, first out, as far as real time tells. No pop finds nothing where something is. */
  #faultOfOrder(): string | undefined {
    const known = [...this.#fates.values()].filter(({ pop, isLeft }) => pop ?? isLeft);
    for (const first of known) {
      const empty = this.#queue.pops.find(
        (pop) =>
          pop.replies?.[0] === null &&
          first.call.isBefore(pop) &&
          (first.pop === undefined || pop.isBefore(first.pop)),
      );
      if (empty !== undefined && !this.#takeAsReturned(first)) {
        return `nothing was popped at ${empty.callMs.toFixed(1)}, and ${first.element} was there`;
      }
      const second = known.find((other) => isFirst(first, other) && isOutAfter(first, other));
      if (second !== undefined && !this.#takeAsReturned(first)) {
        return `${first.element} came before ${second.element} and left after it`;
      }
    }
    const left = (this.#queue.left ?? []).map((element) => this.#fates.get(element) as Fate);
    const wrong = left.find(
      (newer, at) => at > 0 && isFirst(left[at - 1] as Fate, newer) && !this.#takeAsReturned(newer),
    );
    return wrong && `${wrong.element} is left in the wrong place`;
  }

  /** False if no failed wait explains that the element is out of its order. */
  #takeAsReturned({ element, pop }: Fate): boolean {
    const { takenLate, failedWaits = [] } = this.#queue;
    const mayBeTaken = failedWaits.some((wait) => pop?.isBefore(wait) !== true);
    return (
      takenLate?.has(element) ??
      (mayBeTaken && this.#returned.add(element).size <= failedWaits.length)
    );
  }

  /** Whatever is missing was taken by a call whose answer is not known. */
  #faultOfLost(): string | undefined {
    if (this.#queue.left === undefined) {
      return undefined;
    }
    const unanswered = this.#queue.pops.filter(
      ({ isAnswered, isRefused }) => !isAnswered && !isRefused,
    );
    const lost = [...this.#fates.values()].filter(
      ({ call, pop, isLeft }) => call.isAnswered && pop === undefined && !isLeft,
    );
    return lost.length > unanswered.length
      ? `${lost.length} elements are lost (${lost[0]?.element}), ${unanswered.length} may be`
      : undefined;
  }
}

function isFirst(one: Fate, other: Fate): boolean {
  return one.call === other.call ? one.number < other.number : one.call.isBefore(other.call);
}

function isOutAfter(one: Fate, other: Fate): boolean {
  return other.pop !== undefined && (one.pop === undefined || other.pop.isBefore(one.pop));
}
