// Presents a JSON request to the services as if it were a gRPC call.

import { emptyBytes, grpcStatus, type GrpcStatus, timerMsMax, utf8 } from "../../../base/index.ts";
import type {
  CallContext,
  HttpReply,
  ReplyBytes,
  RpcError,
  StreamCall,
  StreamHandler,
  UnaryHandler,
} from "../../../net/http2/contract.ts";
import type { MethodDescriptor } from "../../../wire/index.ts";
import { JsonReply } from "./json-reply.ts";
import { jsonToMessage } from "./json-request.ts";
import { JsonError, JsonReader } from "./json-text.ts";
import type { ReplyQueue } from "./reply-queue.ts";
import type { HttpRequest, HttpSink } from "../../../net/http/index.ts";

/** An error in the gateway's format. */
export interface Failure {
  readonly status: GrpcStatus;
  readonly message: string;
}

/** HTTP's status for each code, as grpc-gateway has it. */
const httpStatuses: readonly number[] = [
  200, 499, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503, 500, 401,
];
export const jsonType = ["content-type", "application/json"] as const;

/**
 * The request messages in a body of concatenated JSON values. A method that takes one request uses
 * the first. Throws JsonError.
 */
export function* messagesFrom(
  text: string,
  { request, requestStream }: MethodDescriptor,
): Generator<Uint8Array, undefined> {
  const reader = new JsonReader(text);
  for (let value = reader.next(); value !== undefined; value = reader.next()) {
    yield jsonToMessage(request, value);
    if (!requestStream) {
      return;
    }
  }
}

/** The same for a unary call, where an empty body is an empty request. */
export function messageFrom(text: string, descriptor: MethodDescriptor): Uint8Array {
  return messagesFrom(text, descriptor).next().value ?? emptyBytes;
}

const timeoutUnitsMs: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

/** The client's Grpc-Timeout in milliseconds; undefined for none. Throws JsonError. */
export function timeoutOf(request: HttpRequest): number | undefined {
  const header = request.header("grpc-timeout") ?? "";
  if (header === "") {
    return undefined;
  }
  const [, value, unit = ""] = /^([+-]?\d+)([HMSmun])$/.exec(header) ?? [];
  if (value === undefined) {
    throw new JsonError(`invalid grpc-timeout: ${header}`);
  }
  const timeoutMs = Number(value) * (timeoutUnitsMs[unit] ?? 0);
  return timeoutMs === 0 ? undefined : timeoutMs;
}

/** Expected errors carry a gRPC status; any other is rethrown, and logged by the server. */
export function failureOf(error: unknown): Failure {
  if (error instanceof JsonError) {
    return { status: grpcStatus.invalidArgument, message: error.message };
  }
  if (error instanceof Error && "status" in error && typeof error.status === "number") {
    return { status: error.status as GrpcStatus, message: error.message };
  }
  throw error;
}

export function failureBody({ status, message }: Failure): object {
  return { code: status, message };
}

export function failureReply(failure: Failure): HttpReply {
  return {
    status: httpStatuses[failure.status] ?? 500,
    headers: [jsonType],
    body: utf8(JSON.stringify(failureBody(failure))),
  };
}

class DeadlineError extends Error {
  override name = "DeadlineError";
  readonly status = grpcStatus.deadlineExceeded;

  constructor() {
    super("context deadline exceeded");
  }
}

/** The result of `work`; rejects if the call's deadline passes first. */
export function beforeDeadline<T>(call: GatewayCall, work: () => T | Promise<T>): T | Promise<T> {
  if (call.deadlineMs === undefined) {
    return work();
  }
  if (call.isExpired) {
    throw new DeadlineError();
  }
  return new Promise((resolve, reject) => {
    call.onCancel(() => call.isExpired && reject(new DeadlineError()));
    Promise.resolve(work()).then(resolve, reject);
  });
}

type Repeat = readonly [handle: UnaryHandler, request: Uint8Array];

/** The call context that a service gets for a JSON request. */
export class GatewayCall implements CallContext {
  readonly isJson = true;
  readonly path: string;
  readonly deadlineMs: number | undefined;
  readonly #request: HttpRequest;
  readonly #startedMs = performance.now();
  readonly #cancelCallbacks: (() => void)[] = [];
  #timer: NodeJS.Timeout | undefined;
  #cancelled = false;
  #isExpired = false;
  #repeat: Repeat | undefined;

  constructor(path: string, request: HttpRequest, timeoutMs?: number) {
    this.path = path;
    this.#request = request;
    request.onClosed?.(() => this.cancel());
    if (timeoutMs !== undefined) {
      this.deadlineMs = this.#startedMs + timeoutMs;
      if (timeoutMs < 0) {
        this.#expire();
      } else {
        this.#timer = setTimeout(() => this.#expire(), Math.min(timeoutMs, timerMsMax));
      }
    }
  }

  /** The deadline passed before the reply. */
  get isExpired(): boolean {
    return this.#isExpired;
  }

  cancel(): void {
    this.ended();
    if (!this.#cancelled) {
      this.#cancelled = true;
      for (const callback of this.#cancelCallbacks) {
        callback();
      }
    }
  }

  #expire(): void {
    this.#isExpired = true;
    this.cancel();
  }

  allowRepeat(handle: UnaryHandler, request: Uint8Array): void {
    this.#repeat = [handle, request];
  }

  /** Takes the means to recompute the last reply; they do not apply to the next one. */
  takeRepeat(): Repeat | undefined {
    const repeat = this.#repeat;
    this.#repeat = undefined;
    return repeat;
  }

  /** Call once the reply has been sent. */
  ended(): void {
    clearTimeout(this.#timer);
  }

  /** As in etcd, the name in a client's certificate does not identify a user here. */
  get peer(): CallContext["peer"] {
    return { ...this.#request.peer, certificateCommonName: undefined };
  }
  get cancelled(): boolean {
    return this.#cancelled;
  }
  get elapsedMs(): number {
    return performance.now() - this.#startedMs;
  }

  /** The authorization header is passed as it is; other metadata needs grpc-gateway's prefix. */
  metadata(name: string): string | undefined {
    return name === "authorization"
      ? this.#request.header(name)
      : this.#request.header(`grpc-metadata-${name}`);
  }

  onCancel(callback: () => void): void {
    if (this.#cancelled) {
      callback();
    } else {
      this.#cancelCallbacks.push(callback);
    }
  }
}

/** Flow control for the source of a stream's requests. */
export interface RequestSource {
  pause(): void;
  resume(): void;
}

/** A streaming call with JSON requests and replies; each reply is one line. */
export class GatewayStream implements StreamCall {
  readonly #call: GatewayCall;
  readonly #handle: StreamHandler;
  readonly #descriptor: MethodDescriptor;
  readonly #source: RequestSource;
  readonly #sink: HttpSink;
  readonly #replies: ReplyQueue;
  readonly #onEnd: (status: GrpcStatus) => void;
  #started = false;
  #ended = false;
  #onMessage: (message: Uint8Array) => void = () => {};
  #onHalfClose: () => void = () => {};

  /** `onEnd` is called once, when the call ends. */
  constructor(
    call: GatewayCall,
    handle: StreamHandler,
    descriptor: MethodDescriptor,
    [source, sink, replies]: readonly [RequestSource, HttpSink, ReplyQueue],
    onEnd: (status: GrpcStatus) => void,
  ) {
    this.#call = call;
    this.#handle = handle;
    this.#descriptor = descriptor;
    this.#source = source;
    this.#sink = sink;
    this.#replies = replies;
    this.#onEnd = onEnd;
  }

  /** Starts the call: once, before any message. A stopping node rejects it here. */
  begin(): void {
    this.#call.onCancel(() => {
      if (this.#call.isExpired) {
        this.fail(new DeadlineError());
      } else {
        this.#finish(grpcStatus.cancelled);
      }
    });
    if (this.#ended) {
      return;
    }
    try {
      void this.#handle(this);
    } catch (error) {
      this.fail(failureOf(error));
    }
  }

  receive(message: Uint8Array): void {
    if (!this.#ended) {
      this.#onMessage(message);
    }
  }

  halfClose(): void {
    if (!this.#ended) {
      this.#onHalfClose();
    }
  }

  get isEnded(): boolean {
    return this.#ended;
  }
  get path(): string {
    return this.#call.path;
  }
  get peer(): CallContext["peer"] {
    return this.#call.peer;
  }
  get deadlineMs(): number | undefined {
    return this.#call.deadlineMs;
  }
  get cancelled(): boolean {
    return this.#call.cancelled;
  }
  get queuedBytes(): number {
    return this.#replies.queuedBytes;
  }
  metadata(name: string): string | undefined {
    return this.#call.metadata(name);
  }
  onCancel(callback: () => void): void {
    this.#call.onCancel(callback);
  }
  onMessage(callback: (message: Uint8Array) => void): void {
    this.#onMessage = callback;
  }
  onHalfClose(callback: () => void): void {
    this.#onHalfClose = callback;
  }
  onDrain(callback: () => void): void {
    this.#replies.onDrain(callback);
  }
  hasCapacity(): boolean {
    return this.#ended || this.#replies.hasCapacity();
  }
  pause(): void {
    this.#source.pause();
  }
  resume(): void {
    this.#source.resume();
  }

  write(message: ReplyBytes): boolean {
    if (this.#ended) {
      return true;
    }
    this.#start();
    const { response } = this.#descriptor;
    return this.#replies.write(new JsonReply(response, message, '{"result":', "}\n"));
  }

  end(error?: RpcError): void {
    this.fail(error);
  }

  /** Ends the call with an error from outside the service, which sees a cancellation. */
  failWith(error: unknown): void {
    try {
      this.fail(failureOf(error));
    } catch (unexpected) {
      this.#finish(grpcStatus.internal);
      this.#replies.abort(unexpected);
    }
    this.#call.cancel();
  }

  /** Ends the call from this side, as the service does with `end`. */
  fail(failure: Failure | undefined): void {
    if (this.#ended) {
      return;
    }
    if (failure !== undefined && !this.#started) {
      this.#sink.replyInstead(failureReply(failure));
    } else {
      this.#start();
      this.#replies.end(failure && `${JSON.stringify({ error: failureBody(failure) })}\n`);
    }
    this.#finish(failure?.status ?? grpcStatus.ok);
  }

  #start(): void {
    if (!this.#started) {
      this.#started = true;
      this.#sink.start(200, [jsonType]);
    }
  }

  #finish(status: GrpcStatus): void {
    if (!this.#ended) {
      this.#ended = true;
      this.#onEnd(status);
    }
  }
}
