// What a client is sent for one command: a reply, pushes, or nothing.

import type { Reply } from "./reply.ts";

/** Messages that a command sends beside or instead of a reply: a push each. */
export class Pushes {
  readonly messages: readonly (readonly Reply[])[];

  constructor(messages: readonly (readonly Reply[])[]) {
    this.messages = messages;
  }
}

/** Undefined for a command that answers nothing. */
export type Answer = Reply | Pushes | undefined;
