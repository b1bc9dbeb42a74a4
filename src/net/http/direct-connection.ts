// Answers simple requests (simple-request.ts) on the socket itself, one at a time. node:http makes
// two streams and several timers for each request, which costs more than reading an item.
//
// At the first request that is not simple, or that arrives slowly, the connection goes to node:http
// for good, with all that was read of that request.

import { STATUS_CODES } from "node:http";
import type { Socket } from "node:net";
import type { HttpReply, HttpRequest, PeerInfo } from "../http2/contract.ts";
import {
  busyPoll,
  InputQueue,
  Output,
  peerOf,
  PipelinedSocket,
  type Sender,
  type UnreadWatch,
  WriteCoalescer,
} from "../listener/index.ts";
import { parseSimpleRequest } from "./simple-request.ts";

/** Longer than the 60 s of many load balancers, so that the client closes first. */
export const keepAliveSeconds = 65;
/** A request that takes more reads, or more ticks of a second, is slow. */
const readsMax = 64;
const arrivingTicksMax = 2;
const noInput = Buffer.alloc(0);

/** Requests that may bypass node:http. */
export interface DirectRoute {
  /** They have this header. */
  readonly header: string;
  /** Never throws or rejects. */
  readonly handle: (request: HttpRequest) => HttpReply | Promise<HttpReply>;
}

/** The direct connections of one front end. */
export class DirectConnections {
  readonly route: DirectRoute;
  readonly input = new InputQueue();
  readonly coalescer = new WriteCoalescer();
  /** The value of the Date header. */
  date = "";
  readonly #handOver: (socket: Socket) => void;
  readonly #connections = new Map<Socket, DirectConnection>();
  #timer: NodeJS.Timeout | undefined;

  /** `handOver` takes a paused socket. */
  constructor(route: DirectRoute, handOver: (socket: Socket) => void) {
    this.route = route;
    this.#handOver = handOver;
  }

  accept(socket: Socket, unread: UnreadWatch): void {
    if (this.#timer === undefined) {
      this.date = new Date().toUTCString();
      this.#timer = setInterval(() => this.#tick(), 1_000).unref();
    }
    const release = (): void => {
      this.#connections.delete(socket);
      unread.forget(socket);
      this.#handOver(socket);
    };
    this.#connections.set(socket, new DirectConnection(socket, this, unread, release));
    socket.once("close", () => this.#connections.delete(socket));
  }

  /** Closes each after the reply that is due. */
  endAll(): void {
    this.#connections.forEach((connection) => connection.end());
  }

  #tick(): void {
    this.date = new Date().toUTCString();
    this.#connections.forEach((connection) => connection.tick());
    if (this.#connections.size === 0) {
      clearInterval(this.#timer);
      this.#timer = undefined;
    }
  }
}

class DirectConnection implements Sender {
  readonly #socket: Socket;
  readonly #all: DirectConnections;
  readonly #peer: PeerInfo;
  readonly #pipeline: PipelinedSocket;
  readonly #output = new Output();
  readonly #client = busyPoll.addClient();
  readonly #onRelease: () => void;
  #input: Buffer = noInput;
  /** Both since the last request. */
  #readCount = 0;
  #tickCount = 0;
  /** For a time slice, or for a reply to be sent. */
  #isWaiting = false;
  #isEnding = false;
  #isReleased = false;

  constructor(socket: Socket, all: DirectConnections, unread: UnreadWatch, onRelease: () => void) {
    this.#socket = socket;
    this.#all = all;
    this.#peer = peerOf(socket);
    this.#onRelease = onRelease;
    this.#pipeline = new PipelinedSocket(socket, unread.watch(socket), all.input, this.#work);
    socket.on("data", this.#read).resume();
  }

  end(): void {
    this.#isEnding = true;
    this.#work();
  }

  /** A second has passed. */
  tick(): void {
    if (this.#isBusy) {
      return;
    }
    this.#tickCount++;
    if (this.#input.length > 0 && this.#tickCount >= arrivingTicksMax) {
      this.#release();
    } else if (this.#tickCount > keepAliveSeconds + 1) {
      this.#socket.destroy();
    }
  }

  flush(): void {
    this.#pipeline.flush(this.#output);
    if (this.#input.length === 0) {
      this.#resume();
    } else {
      this.#all.input.giveWay(this.#resume);
    }
  }

  get #isBusy(): boolean {
    return this.#isWaiting || this.#pipeline.isBackedUp;
  }

  readonly #read = (chunk: Buffer): void => {
    const isFirst = this.#input.length === 0;
    this.#input = isFirst ? chunk : Buffer.concat([this.#input, chunk]);
    this.#readCount++;
    if (isFirst) {
      this.#tickCount = 0;
    }
    if (this.#isBusy) {
      this.#socket.pause();
    } else {
      this.#isWaiting = true;
      this.#all.input.run(this.#resume);
    }
    busyPoll.heard(this.#client);
  };

  readonly #resume = (): void => {
    this.#isWaiting = false;
    this.#work();
  };

  readonly #work = (): void => {
    const socket = this.#socket;
    if (this.#isBusy || this.#isReleased || !socket.writable) {
      return;
    }
    if (this.#isEnding) {
      socket.destroySoon();
      return;
    }
    const { header, handle } = this.#all.route;
    const request =
      this.#input.length === 0 ? "incomplete" : parseSimpleRequest(this.#input, header, this.#peer);
    if (typeof request !== "string") {
      const isLast = request.sizeBytes === this.#input.length;
      this.#input = isLast ? noInput : this.#input.subarray(request.sizeBytes);
      this.#readCount = 0;
      this.#tickCount = 0;
      this.#isWaiting = true;
      const reply = handle(request);
      void (reply instanceof Promise ? reply.then(this.#answer) : this.#answer(reply));
    } else if (request === "other" || this.#readCount > readsMax) {
      this.#release();
    } else if (socket.isPaused()) {
      socket.resume();
    }
  };

  readonly #answer = ({ status, headers, body }: HttpReply): void => {
    let head = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n`;
    for (const [name, value] of headers) {
      head += `${name}: ${value}\r\n`;
    }
    head += this.#isEnding ? "connection: close" : `keep-alive: timeout=${keepAliveSeconds}`;
    this.#output.text(
      `${head}\r\ndate: ${this.#all.date}\r\ncontent-length: ${body.length}\r\n\r\n`,
    );
    this.#output.bytes(body);
    this.#all.coalescer.add(this);
  };

  #release(): void {
    this.#isReleased = true;
    this.#socket.off("data", this.#read).pause().unshift(this.#input);
    this.#input = noInput;
    this.#onRelease();
  }
}
