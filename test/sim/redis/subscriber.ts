// Subscribes to all messages and keyspace notifications of one member process.
//
// - Between gaps, of which it is told, it hears what all others hear, in their order, and no
//   message twice. A message that was acknowledged comes before all that are sent later.
// - It counts the writes to each key, as a client with a cache would. A read on its member must
//   find exactly what it has heard of by then.

import { fromUtf8 } from "../../../src/base/index.ts";
import type { Changes } from "../../../src/protocols/redis/executor/contract.ts";
import { demand } from "../violation.ts";
import type { Call } from "./client.ts";

/** What all subscribers share. */
export class MessageOrder {
  /** By the texts of the messages. */
  readonly calls = new Map<string, Call>();
  readonly #heard = new Set<string>();
  /** By a message: the key events behind it, and the next one. */
  readonly #sequels = new Map<string, string>();

  /** `previous` is undefined behind a gap. */
  note(previous: string | undefined, events: readonly string[], text: string): void {
    this.#heard.add(text);
    if (previous !== undefined) {
      const sequel = [...events, text].join(", ");
      const known = this.#sequels.get(previous) ?? sequel;
      demand(known === sequel, () => `after ${previous} one heard ${known}; another ${sequel}`);
      this.#sequels.set(previous, sequel);
    }
  }

  check(): void {
    for (const [text, { isRefused }] of this.calls) {
      demand(!isRefused || !this.#heard.has(text), () => `${text} was refused, and heard`);
    }
  }
}

export class Subscriber {
  gaps = 0;
  readonly #order: MessageOrder;
  readonly #heard = new Set<string>();
  #last: string | undefined;
  #eventsSince: string[] = [];
  /** When the latest of the messages so far was sent. */
  #sentMs = Number.NEGATIVE_INFINITY;
  /** Since each key was empty, where that is known. */
  readonly #writes = new Map<string, number>();
  #changes = 0;

  constructor(order: MessageOrder) {
    this.#order = order;
  }

  hear({ events, messages, isGap }: Changes): void {
    this.#changes++;
    if (isGap === true) {
      this.gaps++;
      this.#last = undefined;
      this.#writes.clear();
      return;
    }
    events.forEach(({ event, key }) => this.#hearEvent(event, fromUtf8(key)));
    messages.forEach(({ text }) => this.#hearMessage(fromUtf8(text)));
  }

  hasHeard(text: string): boolean {
    return this.#heard.has(text);
  }

  /**
   * To be called at the moment of a read. Its result takes the number of writes that the read has
   * found, and returns whether that was known.
   */
  beginRead(key: string): (writes: number) => boolean {
    const known = this.#writes.get(key);
    const changes = this.#changes;
    return (writes) => {
      demand(
        known === undefined || known === writes,
        () => `a read finds ${writes} writes in ${key}, and subscribers have heard of ${known}`,
      );
      if (changes === this.#changes) {
        this.#writes.set(key, writes);
      }
      return known !== undefined;
    };
  }

  #hearEvent(event: string, key: string): void {
    this.#eventsSince.push(`${event} ${key}`);
    const writes = this.#writes.get(key);
    if (event === "del" || event === "evicted") {
      demand(writes !== 0, () => `subscribers hear ${event} of ${key}, which was gone`);
      this.#writes.set(key, 0);
    } else if (writes !== undefined && (event === "append" || event === "rpush")) {
      this.#writes.set(key, writes + 1);
    }
  }

  #hearMessage(text: string): void {
    const call = this.#order.calls.get(text);
    demand(call !== undefined, () => `${text} was heard, and never sent`);
    demand(!this.#heard.has(text), () => `${text} was heard twice`);
    demand(call.returnMs >= this.#sentMs, () => `${text} was overtaken by a later message`);
    this.#order.note(this.#last, this.#eventsSince, text);
    this.#heard.add(text);
    this.#last = text;
    this.#eventsSince = [];
    this.#sentMs = Math.max(this.#sentMs, call.callMs);
  }
}
