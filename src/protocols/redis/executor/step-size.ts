// How many elements one entry of the log takes, of a command that is too much work as a whole.

import { utf8 } from "../../../base/index.ts";
import { tooLarge } from "../commands/limits.ts";
import type { Reply } from "../resp/reply.ts";

/** Executes a command in place of the client's. */
export type Run = (name: string, args: readonly (Uint8Array | number)[]) => Promise<Reply>;

/** For what takes all arguments as bytes. */
export function runWith(execute: (name: string, args: Uint8Array[]) => Promise<Reply>): Run {
  return (name, args) =>
    execute(
      name,
      args.map((arg) => (typeof arg === "number" ? utf8(String(arg)) : arg)),
    );
}

/** Gives the reply of a command on so many elements. */
export type Step = (count: number) => Promise<Reply>;

/** A refusal for bytes takes long, so there should be few. */
const shrinkingFactor = 16;

export class StepSize {
  #count: number;

  constructor(count: number) {
    this.#count = count;
  }

  /** Of the last step. */
  get count(): number {
    return this.#count;
  }

  /** Takes fewer, also in later steps, where elements are so large that the step is refused. */
  async fit(step: Step): Promise<Reply> {
    for (;;) {
      const reply = await step(this.#count);
      if (reply !== tooLarge || this.#count === 1) {
        return reply;
      }
      this.#count = Math.ceil(this.#count / shrinkingFactor);
    }
  }
}

/**
 * The elements that one entry takes; other clients are served between two entries. What this many
 * need from disk is found by one dry run.
 */
export const stepMax = 4_000;
