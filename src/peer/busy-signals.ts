// Sends heartbeats from a worker thread while the main thread is blocked
// (docs/decisions/one-thread.md).
//
// The worker watches the ticks. When they stop while the process computes, it sends a byte in place
// of each, on connections of its own: those of the main thread cannot be shared, and over TLS they
// take only one write in a tick of the event loop.

import { Worker } from "node:worker_threads";
import { busyMsMax, idToHex, type MemberId } from "../base/index.ts";
import {
  type Closing,
  runBusySignalThread,
  type ThreadCommand,
  type ThreadSettings,
} from "./busy-signal-thread.ts";
import { encodeHello } from "./framing.ts";
import { helloTo, type LinkContext } from "./link-context.ts";
import type { Route } from "./transport.ts";

const redialMs = 1_000;

/** A link for messages that the other member has accepted. */
export interface AcceptedLink {
  route(): Route | undefined;
}

interface Connection {
  /** It is made anew with this, since what has broken the one may have broken the other. */
  readonly beside: AcceptedLink;
  readonly serial: number;
  /** Why the one before it has ended. */
  readonly loggedReason: string | undefined;
  ended?: { readonly reason: string; readonly atMs: number };
}

export class BusySignals {
  readonly #context: LinkContext;
  readonly #ticks = new Int32Array(new SharedArrayBuffer(4));
  readonly #connections = new Map<MemberId, Connection>();
  #lastSerial = 0;
  /** Started when there is a peer to signal. */
  #thread: Worker | undefined;
  #hasFailed = false;

  constructor(context: LinkContext) {
    this.#context = context;
  }

  /**
   * Marks the main thread as running. If it is not back within `tickMs`, the peers of `links` are
   * signalled.
   */
  tick(links: ReadonlyMap<MemberId, AcceptedLink>, tickMs: number): void {
    Atomics.add(this.#ticks, 0, 1);
    for (const to of this.#connections.keys()) {
      if (!links.has(to)) {
        this.#connections.delete(to);
        this.#order({ to }, tickMs);
      }
    }
    const nowMs = this.#context.clock.monotonicMs();
    for (const [to, link] of links) {
      const known = this.#connections.get(to);
      if (known?.beside !== link) {
        this.#dial(to, link, tickMs, undefined);
      } else if (known.ended !== undefined && nowMs >= known.ended.atMs + redialMs) {
        const { reason } = known.ended;
        if (reason !== known.loggedReason) {
          this.#context.logger.warn({ peer: idToHex(to), reason }, "no link for busy signals");
        }
        this.#dial(to, link, tickMs, reason);
      }
    }
  }

  #dial(to: MemberId, link: AcceptedLink, tickMs: number, loggedReason: string | undefined): void {
    const route = link.route();
    if (route !== undefined) {
      const serial = ++this.#lastSerial;
      const hello = encodeHello(helloTo(this.#context, to, "busySignals"));
      this.#connections.set(to, { beside: link, serial, loggedReason });
      this.#order({ to, connection: { serial, route, hello } }, tickMs);
    }
  }

  async close(): Promise<void> {
    await this.#thread?.terminate();
  }

  #order(order: ThreadCommand, tickMs: number): void {
    if (!this.#hasFailed) {
      try {
        this.#thread ??= this.#start(tickMs);
        this.#thread.postMessage(order, []);
      } catch (error) {
        this.#onFailure(error);
      }
    }
  }

  #start(tickMs: number): Worker {
    const workerData: ThreadSettings = {
      ticks: this.#ticks,
      tickMs,
      missedTicksMax: busyMsMax / tickMs,
    };
    // Without the loaders and preloaded modules of a program that embeds the member.
    const options = { eval: true, workerData, execArgv: [], env: {} };
    const thread = new Worker(`(${runBusySignalThread.toString()})()`, options);
    thread.on("message", (closing: Closing) => this.#onClosed(closing));
    thread.on("error", (error) => this.#onFailure(error));
    thread.unref();
    return thread;
  }

  #onClosed({ serial, reason }: Closing): void {
    const connection = this.#connections.values().find((each) => each.serial === serial);
    if (connection !== undefined) {
      connection.ended = { reason, atMs: this.#context.clock.monotonicMs() };
    }
  }

  #onFailure(error: unknown): void {
    this.#hasFailed = true;
    this.#context.logger.error(
      { err: error },
      "the thread for busy signals has failed; a long command may cause an election",
    );
  }
}
