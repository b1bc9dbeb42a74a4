// The state of one blocked command.

import type { Caller, Timer } from "../../../base/index.ts";
import type { Wait } from "../commands/command.ts";
import type { DataCommand, OnExecuted } from "../executor/contract.ts";
import type { Reply } from "../resp/reply.ts";
import type { LocalQueue } from "./local-queues.ts";

/** It has one blocked command at most. */
export interface BlockedClient {
  /** May throw QuorateError. */
  readonly caller: Caller;
  /** Set while CLIENT TRACKING is on. */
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
  queues: readonly LocalQueue<Waiter>[] = [];
  /** Its position in the replicated queues; 0 while it has none. */
  ticket = 0;
  /** It has lost its positions, or there may be something to claim. */
  mustRetry = false;
  timer: Timer | undefined;
  /** Until a pending entry may have been idle for long enough. */
  claimTimer: Timer | undefined;
  /** Its first attempt has found nothing. */
  isBlocked = false;
  isAttempting = false;
  /** Nobody would receive an element. */
  isDisconnected = false;
  /** How the wait ends if the pending attempt finds nothing. */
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

/** Whether it is an XREAD without a group, whose clients all get the same. */
export function isReader({ wait }: Waiter): boolean {
  return wait.type === "stream" && wait.consumerGroup === undefined;
}
