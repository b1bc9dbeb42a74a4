// A streaming call as the interceptor hands it to its service. It counts messages, buffers those
// that arrive before the service has begun, and can be aborted by the server.

import type { Counter } from "../../../base/index.ts";
import type { PeerInfo, ReplyBytes, RpcError, StreamCall } from "../../../net/http2/index.ts";

export interface MessageCounters {
  readonly received: Counter;
  readonly sent: Counter;
}

export class InterceptedStream implements StreamCall {
  readonly #call: StreamCall;
  readonly #counters: MessageCounters;
  readonly #cancelCallbacks: (() => void)[] = [];
  readonly #overCallbacks: (() => void)[] = [];
  /** Messages that nobody has asked for yet, in order. The client is asked to wait meanwhile. */
  #held: Uint8Array[] = [];
  #onMessage: ((message: Uint8Array) => void) | undefined;
  #onHalfClose: (() => void) | undefined;
  #keep: ((request: Uint8Array) => Uint8Array) | undefined;
  #isHalfClosed = false;
  #isAborted = false;
  #isOver = false;
  /** How the server has ended it; undefined before that, and if the client has. */
  ending: { readonly error: RpcError | undefined } | undefined;

  constructor(call: StreamCall, counters: MessageCounters) {
    this.#call = call;
    this.#counters = counters;
    call.onMessage((message) => this.#receive(message));
    call.onHalfClose(() => {
      this.#isHalfClosed = true;
      this.#onHalfClose?.();
    });
    call.onCancel(() => this.#cancel());
  }

  get path(): string {
    return this.#call.path;
  }
  get peer(): PeerInfo {
    return this.#call.peer;
  }
  get deadlineMs(): number | undefined {
    return this.#call.deadlineMs;
  }
  get cancelled(): boolean {
    return this.#isAborted || this.#call.cancelled;
  }
  get queuedBytes(): number {
    return this.#call.queuedBytes;
  }
  hasCapacity(sizeBytes?: number): boolean {
    return this.#call.hasCapacity?.(sizeBytes) ?? true;
  }
  metadata(name: string): string | undefined {
    return this.#call.metadata(name);
  }

  /** The service gets what `keep` makes of the first message, unless that ends the call. */
  keepRequest(keep: (request: Uint8Array) => Uint8Array): void {
    this.#keep = keep;
  }

  #receive(received: Uint8Array): void {
    this.#counters.received.inc();
    const message = this.#isOver ? received : (this.#keep?.(received) ?? received);
    this.#keep = undefined;
    if (this.#isOver) {
      return;
    }
    if (this.#onMessage === undefined) {
      this.#held.push(message);
      this.#call.pause();
    } else {
      this.#onMessage(message);
    }
  }

  onMessage(callback: (message: Uint8Array) => void): void {
    this.#onMessage = callback;
    if (this.#held.length > 0 || this.#isHalfClosed) {
      // The service sets its other callbacks first.
      queueMicrotask(() => this.#release(callback));
    }
  }

  #release(callback: (message: Uint8Array) => void): void {
    const held = this.#held;
    this.#held = [];
    for (const message of held) {
      callback(message);
    }
    if (held.length > 0) {
      this.#call.resume();
    }
    if (this.#isHalfClosed) {
      this.#onHalfClose?.();
    }
  }

  onHalfClose(callback: () => void): void {
    this.#onHalfClose = callback;
  }
  onDrain(callback: () => void): void {
    this.#call.onDrain(callback);
  }
  onCancel(callback: () => void): void {
    if (this.cancelled) {
      callback();
    } else {
      this.#cancelCallbacks.push(callback);
    }
  }
  /** Runs once when the call has ended, however it did. */
  onOver(callback: () => void): void {
    this.#overCallbacks.push(callback);
  }

  write(message: ReplyBytes): boolean {
    this.#counters.sent.inc();
    return this.#call.write(message);
  }
  pause(): void {
    this.#call.pause();
  }
  resume(): void {
    this.#call.resume();
  }
  end(error?: RpcError): void {
    this.ending ??= { error };
    this.#finish();
    this.#call.end(error);
  }

  /** Ends the call with `error`; to its service it looks as if the client had gone. */
  abort(error: RpcError): void {
    this.ending ??= { error };
    this.#isAborted = true;
    this.#call.end(error);
    this.#cancel();
  }

  #cancel(): void {
    if (this.#finish()) {
      for (const callback of this.#cancelCallbacks) {
        callback();
      }
    }
  }

  #finish(): boolean {
    if (this.#isOver) {
      return false;
    }
    this.#isOver = true;
    this.#overCallbacks.forEach((callback) => callback());
    return true;
  }
}
