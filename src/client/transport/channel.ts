// A connection to one endpoint: a grpc-js channel whose messages are raw bytes.

import {
  Client,
  type ClientDuplexStream,
  type ClientReadableStream,
  connectivityState,
  Metadata,
} from "@grpc/grpc-js";
import { grpcStatus, Semaphore, timerMsMax } from "../../base/index.ts";
import { type CallLimits, inLimits } from "./call-limits.ts";
import { type ClientError, DeadlineExceededError } from "./client-error.ts";
import { errorOf, toClientError } from "./failures.ts";
import { methods, type UnaryMethod } from "./methods.ts";
import { requestPermit } from "./permits.ts";
import { reachOf, type TlsOptions } from "./tls.ts";

/** Streams of encoded messages. */
export type ByteStream = ClientDuplexStream<Uint8Array, Uint8Array>;
export type ByteSource = ClientReadableStream<Uint8Array>;

/** What all channels of a client have in common. */
export interface ChannelOptions {
  readonly tls: TlsOptions | undefined;
  /** While calls are under way: milliseconds without a byte until a ping, and until its answer. */
  readonly pingIntervalMs: number;
  readonly pingTimeoutMs: number;
  readonly requestBytesMax: number | undefined;
  readonly replyBytesMax: number | undefined;
}

export interface StreamOptions {
  /** A member without a leader ends the stream. */
  readonly requireLeader: boolean;
  readonly token: string | undefined;
}

const channelOptions = {
  "grpc.initial_reconnect_backoff_ms": 50,
  "grpc.max_reconnect_backoff_ms": 2_000,
} as const;

/**
 * Unanswered calls; as many as a member lets a connection cancel at once. Further ones must not
 * wait in Node.js: nghttp2 ends a connection with more than 5,000 frames to send
 * (github.com/nghttp2/nghttp2/pull/2826).
 */
const callsMax = 1_000;
/** Late enough that a member does not count the cancellation as premature. */
const cancelAgainMs = 50;
const permitLate = "the call was not sent in time, since too many others were before it";

function toBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

function metadataOf(token: string | undefined, flag: string | undefined): Metadata {
  const metadata = new Metadata();
  if (token !== undefined) {
    metadata.set("token", token);
  }
  if (flag !== undefined) {
    metadata.set(flag, "true");
  }
  return metadata;
}

function streamMetadataOf({ token, requireLeader }: StreamOptions): Metadata {
  return metadataOf(token, requireLeader ? "hasleader" : undefined);
}

/**
 * A time of the monotonic clock as one of the wall clock, which is what grpc-js takes. It starts a
 * timer at once, so it does not matter if the wall clock is set later.
 */
function toWallMs(monotonicMs: number): number {
  const leftMs = monotonicMs - performance.now();
  // For a time that is very far grpc-js throws where nobody can catch it.
  return leftMs > timerMsMax ? Number.POSITIVE_INFINITY : Date.now() + leftMs;
}

/**
 * grpc-js 1.14 starts a call some microtasks after it was made, also if it was cancelled in between
 * (ResolvingCall). It would stay open on both sides, but hears of a later cancellation.
 */
export function cancelCall(call: { cancel(): void } | undefined): void {
  if (call !== undefined) {
    call.cancel();
    setTimeout(() => call.cancel(), cancelAgainMs).unref();
  }
}

export class Channel {
  /** As the user wrote it. */
  readonly endpoint: string;
  readonly #window = new Semaphore(callsMax);
  readonly #client: Client;
  /** Calls and streams under way: grpc-js lets them go on when a channel is closed. */
  readonly #active = new Set<{ cancel(): void }>();

  /** Throws RangeError for what is no endpoint, TypeError for bad certificates. */
  constructor(endpoint: string, options: ChannelOptions) {
    this.endpoint = endpoint;
    const reach = reachOf(endpoint, options.tls);
    this.#client = new Client(reach.target, reach.credentials, {
      ...channelOptions,
      // The server refuses what is too large, and a reply may be of any size.
      "grpc.max_send_message_length": options.requestBytesMax ?? -1,
      "grpc.max_receive_message_length": options.replyBytesMax ?? -1,
      "grpc.keepalive_time_ms": options.pingIntervalMs,
      "grpc.keepalive_timeout_ms": options.pingTimeoutMs,
      ...reach.options,
    });
  }

  /** Whether there is a connection, made now if need be: false when `waitMs` did not do. */
  async connected(waitMs: number): Promise<boolean> {
    const channel = this.#client.getChannel();
    const endMs = performance.now() + waitMs;
    for (;;) {
      const state = this.#connect();
      if (state !== connectivityState.IDLE && state !== connectivityState.CONNECTING) {
        return state === connectivityState.READY;
      }
      const changed = await new Promise<boolean>((resolve) => {
        channel.watchConnectivityState(state, toWallMs(endMs), (error) =>
          resolve(error === undefined),
        );
      });
      if (!changed) {
        return false;
      }
    }
  }

  /** Whether a connection is being made: what is sent now would wait for it. */
  get dialling(): boolean {
    const state = this.#connect();
    return state === connectivityState.IDLE || state === connectivityState.CONNECTING;
  }

  /** Starts to connect where that is not done, and returns the state before. */
  #connect(): connectivityState {
    const channel = this.#client.getChannel();
    const state = channel.getConnectivityState(false);
    // grpc-js would open a closed channel again.
    return state === connectivityState.SHUTDOWN ? state : channel.getConnectivityState(true);
  }

  /** One call, tried once. Rejects with ClientError. */
  unary<Request, Response>(
    method: UnaryMethod<Request, Response>,
    request: Request,
    limits: CallLimits,
    token?: string,
  ): Promise<Response> {
    const send = (): Promise<Response> => this.#send(method, request, limits, token);
    // They may wait for a call that comes behind them.
    if (method.path === methods.lock.path || method.path === methods.campaign.path) {
      return send();
    }
    return this.#window.tryAcquire()
      ? send().finally(this.#window.release)
      : this.#inTurn(limits, send);
  }

  async #inTurn<T>(limits: CallLimits, send: () => Promise<T>): Promise<T> {
    const permit = requestPermit(this.#window);
    try {
      await inLimits(permit.granted, limits, permitLate);
      if (limits.deadlineMs !== undefined && performance.now() >= limits.deadlineMs) {
        throw new DeadlineExceededError(permitLate, { unsent: true });
      }
      return await send();
    } finally {
      permit.release();
    }
  }

  #send<Request, Response>(
    method: UnaryMethod<Request, Response>,
    request: Request,
    limits: CallLimits,
    token: string | undefined,
  ): Promise<Response> {
    return new Promise((resolve, reject) => {
      const { signal, deadlineMs } = limits;
      const { endpoint } = this;
      let call: { cancel(): void } | undefined;
      const cancel = (): void => cancelCall(call);
      const active = { cancel };
      this.#active.add(active);
      try {
        call = this.#client.makeUnaryRequest(
          method.path,
          (message: Request) => toBuffer(method.encode(message)),
          (bytes: Buffer) => method.decode(bytes),
          request,
          metadataOf(token, method.flag),
          deadlineMs === undefined ? {} : { deadline: toWallMs(deadlineMs) },
          (error, response) => {
            signal?.removeEventListener("abort", cancel);
            this.#active.delete(active);
            if (error !== null) {
              reject(toClientError(error, { endpoint, signal }));
            } else if (response === undefined) {
              reject(errorOf(grpcStatus.internal, "a call ended without a reply", { endpoint }));
            } else {
              resolve(response);
            }
          },
        );
      } catch (error) {
        this.#active.delete(active);
        reject(toClientError(error, { endpoint, signal }));
        return;
      }
      signal?.addEventListener("abort", cancel, { once: true });
      if (signal?.aborted === true) {
        cancel();
      }
    });
  }

  /** Opens a stream of bytes in both directions. Throws ClientClosedError on a closed channel. */
  stream(path: string, options: StreamOptions): ByteStream {
    return this.#opened(() =>
      this.#client.makeBidiStreamRequest(
        path,
        (bytes: Uint8Array) => toBuffer(bytes),
        (bytes: Buffer): Uint8Array => bytes,
        streamMetadataOf(options),
      ),
    );
  }

  /** As `stream`, for one of many. It has a place in the window until its server answers. */
  async streamInTurn(
    path: string,
    options: StreamOptions,
    isWanted: () => boolean,
  ): Promise<ByteStream | undefined> {
    const permit = requestPermit(this.#window);
    await permit.granted;
    let stream: ByteStream | undefined;
    try {
      stream = isWanted() ? this.stream(path, options) : undefined;
      return stream?.on("metadata", permit.release).on("status", permit.release);
    } finally {
      if (stream === undefined) {
        permit.release();
      }
    }
  }

  /** Sends `request` and gives what comes back, for as long as it comes. */
  source(path: string, request: Uint8Array, options: StreamOptions): ByteSource {
    return this.#opened(() =>
      this.#client.makeServerStreamRequest(
        path,
        (bytes: Uint8Array) => toBuffer(bytes),
        (bytes: Buffer): Uint8Array => bytes,
        request,
        streamMetadataOf(options),
      ),
    );
  }

  #opened<Stream extends ByteStream | ByteSource>(open: () => Stream): Stream {
    try {
      const stream = open();
      this.#active.add(stream);
      stream.once("close", () => this.#active.delete(stream));
      // Stays: an error that comes when nobody reads any more must not end the process.
      stream.on("error", () => this.#active.delete(stream));
      return stream;
    } catch (error) {
      throw this.error(error);
    }
  }

  /** What a stream of this channel emitted, as ours. */
  error(cause: unknown): ClientError {
    return toClientError(cause, { endpoint: this.endpoint });
  }

  /** Ends all calls and streams. */
  close(): void {
    for (const call of [...this.#active]) {
      cancelCall(call);
    }
    this.#active.clear();
    this.#client.close();
  }
}
