// Gives the clients of one protocol a time slice in each event loop tick
// (docs/architecture/protocols.md).
//
// Node.js reads all connections that have something before it runs a timer. With thousands of busy
// clients that takes a second, for which heartbeats and each step of a write would wait. So what is
// read after the slice waits here for later ticks, in the order in which it came.

import type { Socket } from "node:net";
import { cooldownMsAfter, TimeSlices } from "../../../base/index.ts";
import { type AcceptQueue, acceptQueue, loopClock } from "../accept-queue.ts";
import { busyPoll } from "../busy-poll.ts";
import { budgets } from "./budgets.ts";
import { ByteBudget } from "./byte-budget.ts";

/** Beyond this a front end gets the bytes at once. Only it can tell whether to read more. */
const connectionBytesMax = 256 * 1024;
/** In its place, while the front end `isBehind`: one full read. */
const connectionBytesMaxWhenBehind = 64 * 1024;
/** About what the object of a chunk takes. */
const chunkOverheadBytes = 128;
/** About what an HTTP request takes. */
const awaitedRequestMs = 0.25;

interface Input {
  readonly socket: Socket;
  readonly listener: (chunk: Buffer) => void;
  chunks: Buffer[];
  sizeBytes: number;
  isQueued: boolean;
}

export class InputQueue {
  /** Whether the front end is likely to stop reading a client that sends much. */
  isBehind: () => boolean = () => false;
  readonly #slices: TimeSlices;
  readonly #budget = new ByteBudget(budgets.input);

  constructor(clock = loopClock, accepts: Pick<AcceptQueue, "holdsRequests"> = acceptQueue) {
    this.#slices = new TimeSlices(clock, () => accepts.holdsRequests);
  }

  /**
   * Passes each chunk that the socket reads to `listener`. Queued ones come during a pause, too.
   */
  onChunk(socket: Socket, listener: (chunk: Buffer) => void): void {
    const input: Input = { socket, listener, chunks: [], sizeBytes: 0, isQueued: false };
    const deliver = (): void => this.#deliver(input);
    // The front end hears of the end after all that came before it.
    socket.prependListener("end", deliver).prependListener("error", deliver);
    const client = busyPoll.addClient();
    socket.on("data", (chunk: Buffer) => {
      if (this.#slices.admits()) {
        listener(chunk);
      } else {
        this.#add(input, chunk);
      }
      busyPoll.heard(client);
    });
  }

  /** Does other work for a client, now or in a later time slice. */
  run(work: () => void): void {
    if (this.#slices.admits()) {
      work();
    } else {
      this.#slices.enqueue(work);
    }
  }

  /**
   * For a connection that has used up its time: `goOn` is called behind those that wait, and only
   * after a cooldown if it `tookMs` that are long.
   */
  giveWay(goOn: () => void, tookMs = 0): void {
    const cooldownMs = cooldownMsAfter(tookMs);
    if (cooldownMs === 0) {
      this.#slices.enqueue(goOn);
    } else {
      setTimeout(() => this.#slices.enqueue(goOn), cooldownMs);
    }
  }

  /**
   * For a front end that reads its sockets by itself: what a request must wait for, if anything.
   */
  turn(): Promise<void> | undefined {
    return this.#slices.admits()
      ? undefined
      : new Promise((resolve) => this.#slices.enqueueAwaited(resolve, awaitedRequestMs));
  }

  #add(input: Input, chunk: Buffer): void {
    const sizeBytes = chunk.length + chunkOverheadBytes;
    input.chunks.push(chunk);
    input.sizeBytes += sizeBytes;
    this.#budget.add(sizeBytes);
    if (!input.isQueued) {
      input.isQueued = true;
      this.#slices.enqueue(() => {
        input.isQueued = false;
        this.#deliver(input);
      });
    }
    if (input.sizeBytes > (this.isBehind() ? connectionBytesMaxWhenBehind : connectionBytesMax)) {
      this.#deliver(input);
    }
    while (this.#budget.isFull) {
      this.#slices.runFirst();
    }
  }

  #deliver(input: Input): void {
    const { socket, listener, chunks } = input;
    this.#budget.add(-input.sizeBytes);
    input.sizeBytes = 0;
    input.chunks = [];
    for (const chunk of chunks) {
      // Unless the member itself has closed the connection.
      if (!socket.destroyed || socket.errored !== null) {
        listener(chunk);
      }
    }
  }
}
