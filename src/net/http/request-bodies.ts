// Reads the bodies of HTTP/1.1 requests. Large ones queue for the receive budget, as in gRPC, and
// their sockets are paused meanwhile.

import type { IncomingMessage } from "node:http";
import {
  BufferedShare,
  type BufferedTotal,
  countedBytesMin,
  type Holder,
  type ReceiveBudget,
  type WatchedSocket,
} from "../listener/index.ts";

const tickMs = 1_000;

/** A large body being received. A slow client is disconnected while memory is exhausted. */
class Upload implements Holder {
  readonly share: BufferedShare;
  readonly #watched: WatchedSocket | undefined;
  /** Time in the wait queue does not count. */
  paceMs = Number.POSITIVE_INFINITY;

  constructor(total: BufferedTotal, watched: WatchedSocket | undefined) {
    this.share = new BufferedShare(total);
    this.#watched = watched;
  }

  drop(cause: string): void {
    this.share.set(0);
    this.#watched?.drop(cause);
  }
}

export class RequestBodies {
  readonly #total: BufferedTotal;
  readonly #budget: ReceiveBudget;
  /** Each with the callback that resumes it. */
  readonly #uploads = new Map<Upload, () => void>();
  #timer: NodeJS.Timeout | undefined;

  constructor(total: BufferedTotal, budget: ReceiveBudget) {
    this.#total = total;
    this.#budget = budget;
  }

  /**
   * Calls `use` with the whole body, or with undefined if it is too large; not at all if the client
   * leaves before. A large body counts until `use` is done.
   */
  read(
    request: IncomingMessage,
    bytesMax: number,
    watched: WatchedSocket | undefined,
    use: (body: Buffer | undefined) => Promise<void>,
  ): void {
    const chunks: Buffer[] = [];
    let length = 0;
    let upload: Upload | undefined;
    const finish = (): void => {
      request.off("data", take).off("end", finish);
      const done = use(length > bytesMax ? undefined : Buffer.concat(chunks, length));
      chunks.length = 0;
      if (upload !== undefined) {
        this.#budget.countUntil(done, length);
        this.#end(upload);
      }
    };
    const take = (chunk: Buffer): void => {
      chunks.push(chunk);
      length += chunk.length;
      if (length > bytesMax) {
        finish();
      } else if (length > countedBytesMin) {
        upload ??= this.#begin(request, bytesMax, watched);
        upload.share.set(length);
      }
    };
    request.on("data", take).on("end", finish);
  }

  #begin(request: IncomingMessage, bytesMax: number, watched: WatchedSocket | undefined): Upload {
    const upload = new Upload(this.#total, watched);
    const announcedBytes = Number(request.headers["content-length"] ?? bytesMax);
    const grant = (): void => {
      upload.paceMs = performance.now();
      this.#budget.countArriving(upload, Math.min(announcedBytes, bytesMax));
      request.resume();
    };
    this.#uploads.set(upload, grant);
    this.#total.join(upload);
    this.#timer ??= setInterval(() => this.#tick(), tickMs).unref();
    request.pause().once("close", () => this.#end(upload));
    this.#budget.ask(grant);
    return upload;
  }

  #end(upload: Upload): void {
    const grant = this.#uploads.get(upload);
    if (grant !== undefined) {
      this.#uploads.delete(upload);
      this.#total.leave(upload);
      this.#budget.withdraw(grant);
      this.#budget.release(upload);
    }
  }

  #tick(): void {
    this.#budget.tick(performance.now());
    if (this.#uploads.size === 0) {
      clearInterval(this.#timer);
      this.#timer = undefined;
    }
  }
}
