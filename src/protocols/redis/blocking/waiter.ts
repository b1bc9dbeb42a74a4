// A client of this member while one of its commands waits.

import type { Caller, Timer } from "../../../base/index.ts";
import type { Wait } from "../commands/command.ts";
import type { DataCommand, OnExecuted } from "../executor/contract.ts";
import type { Reply } from "../resp/reply.ts";
import type { LocalLine } from "./lines.ts";

/** Whoever waits; one command at a time. */
export interface BlockedClient {
  /** May throw QuorateError. */
  readonly caller: Caller;
  /** While it is told which keys change. */
  readonly tracked?:
    | { begin(commands: readonly DataCommand[]): OnExecuted; end(): void }
    | undefined;
}

/** Undefined for a client that is gone. */
export type Outcome = Reply | undefined;

export class Waiter {
  readonly client: BlockedClient;
  readonly command: DataCommand;
  wait: Wait;
  /** One for each key, without repetition. */
  lines: readonly LocalLine<Waiter>[] = [];
  /** By which it stands in the lines of all members; 0 while it does not. */
  ticket = 0;
  /** It has lost its places, or there may be something to claim. */
  mustTryAgain = false;
  timer: Timer | undefined;
  /** Until a pending entry may have been idle for long enough. */
  claimTimer: Timer | undefined;
  /** Whether its first try is over. */
  isBlocked = false;
  isTrying = false;
  /** Nobody is there to get anything. */
  isLost = false;
  /** How the wait ends if the try under way finds nothing. */
  ending: { readonly outcome: Outcome } | undefined;
  readonly resolved: Promise<Outcome>;
  resolve: (outcome: Outcome) => void = () => undefined;

  constructor(client: BlockedClient, command: DataCommand, wait: Wait) {
    this.client = client;
    this.command = command;
    this.wait = wait;
    this.resolved = new Promise((resolve) => {
      this.resolve = resolve;
    });
  }
}

/** Of XREAD, whose clients all get the same. */
export function isReader({ wait }: Waiter): boolean {
  return wait.type === "stream" && wait.consumerGroup === undefined;
}
