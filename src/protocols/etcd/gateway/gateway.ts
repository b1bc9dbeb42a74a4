// The JSON gateway: POST /v3/... with a request as JSON, answered as JSON, as in etcd.
//
// It calls the services like the gRPC transport does, so checks and errors are the same. A
// streaming method answers with lines of {"result": ...} until it ends; its requests are the JSON
// texts of the body. Over a WebSocket (gateway-socket.ts) a client can send further requests to an
// open stream. Paths that begin with /v3beta/ or /v3alpha/ mean the same, as in older versions of
// etcd.
//
// Limits: the body of a request is read completely before anything is done.

import {
  grpcStatus,
  type GrpcStatus,
  type Logger,
  ownValue,
  TimeSlices,
} from "../../../base/index.ts";
import type {
  MethodHandler,
  Service,
  StreamHandler,
  UnaryHandler,
} from "../../../net/http2/contract.ts";
import { loopClock } from "../../../net/listener/index.ts";
import { type MethodDescriptor, serviceDescriptors } from "../../../wire/index.ts";
import {
  beforeDeadline,
  failureOf,
  failureReply,
  GatewayCall,
  GatewayStream,
  jsonType,
  messageFrom,
  messagesFrom,
  type RequestSource,
  timeoutOf,
} from "./gateway-call.ts";
import { gatewayRoutes } from "./gateway-routes.ts";
import { JsonError } from "./json-text.ts";
import { type Delivery, type ReplyEncoding, ReplyQueue } from "./reply-queue.ts";
import { RequestFeed } from "./request-feed.ts";
import { type ReplyMemory, UnaryReplies } from "./unary-replies.ts";
import type { HttpAnswer, HttpRequest, HttpSink } from "../../../net/http/index.ts";

export interface GatewayOptions extends ReplyMemory {
  /** The services of the API. */
  readonly services: readonly Service[];
  /** Called at the end of each call, as by the gRPC server. */
  readonly onCallEnd: (path: string, status: GrpcStatus, elapsedMs: number) => void;
}

/** The gRPC method behind a path of the gateway. */
export interface GatewayTarget {
  /** "/package.Service/Method". */
  readonly path: string;
  readonly handler: MethodHandler;
  readonly descriptor: MethodDescriptor;
}

const prefixes = ["/v3/", "/v3beta/", "/v3alpha/"];
/** In a longer body, a bad request is found only when those before it have been handled. */
const checkedBytesMax = 16 * 1024;
const utf8Text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

export class Gateway {
  readonly #options: GatewayOptions;
  readonly #encoding: ReplyEncoding;
  readonly #unary: UnaryReplies;

  constructor(options: GatewayOptions, logger: Logger) {
    const slices = new TimeSlices(loopClock);
    const onUnexpected = (error: unknown): void =>
      logger.error({ err: error }, "a call of the JSON gateway failed unexpectedly");
    this.#encoding = { slices, onUnexpected };
    this.#unary = new UnaryReplies(options, slices);
    this.#options = options;
  }

  /** Answers a path below /v3/, or undefined for any other. */
  handle(path: string, request: HttpRequest): HttpAnswer | Promise<HttpAnswer> | undefined {
    if (!prefixes.some((prefix) => path.startsWith(prefix))) {
      return undefined;
    }
    const target = this.find(path);
    if (target === undefined) {
      return failureReply({ status: grpcStatus.notFound, message: "Not Found" });
    }
    if (request.method !== "POST") {
      return failureReply({ status: grpcStatus.unimplemented, message: "Method Not Allowed" });
    }
    return this.#call(target, request);
  }

  /** The method behind a path, if there is one. */
  find(path: string): GatewayTarget | undefined {
    const prefix = prefixes.find((each) => path.startsWith(each)) ?? path;
    const route = path.slice(prefix.length);
    // The path is client input and may be "constructor": only own properties are routes.
    const known = ownValue(gatewayRoutes, route);
    const [service = "", method = ""] = known ?? [];
    const handler = this.#options.services.find(({ name }) => name === service)?.methods[method];
    const descriptor = serviceDescriptors[service]?.[method];
    return handler === undefined || descriptor === undefined
      ? undefined
      : { path: `/${service}/${method}`, handler, descriptor };
  }

  /** Calls a unary method. Errors become error replies. */
  async unary(
    call: GatewayCall,
    handle: UnaryHandler,
    { response }: MethodDescriptor,
    message: Uint8Array,
    delivery: Delivery = "pieces",
  ): Promise<HttpAnswer> {
    try {
      const reply = await beforeDeadline(call, () =>
        this.#unary.get(call, response, handle, message),
      );
      this.#ended(call, grpcStatus.ok);
      if (typeof reply === "string") {
        return { status: 200, headers: [jsonType], body: Buffer.from(reply) };
      }
      return {
        stream: (sink) => {
          const queue = new ReplyQueue(sink, this.#encoding, delivery);
          sink.start(200, [jsonType]);
          queue.write(reply);
          queue.end();
        },
      };
    } catch (error) {
      const failure = failureOf(error);
      this.#ended(call, failure.status);
      return failureReply(failure);
    }
  }

  /** Begins a call of a streaming method. */
  stream(
    call: GatewayCall,
    handle: StreamHandler,
    descriptor: MethodDescriptor,
    sink: HttpSink,
    socket?: RequestSource,
  ): RequestFeed {
    const replies = new ReplyQueue(sink, this.#encoding, "messages");
    const onEnd = (status: GrpcStatus): void => this.#ended(call, status);
    return new RequestFeed(
      this.#encoding.slices,
      socket,
      (source) => new GatewayStream(call, handle, descriptor, [source, sink, replies], onEnd),
    );
  }

  #ended(call: GatewayCall, status: GrpcStatus): void {
    call.ended();
    this.#options.onCallEnd(call.path, status, call.elapsedMs);
  }

  #call(target: GatewayTarget, request: HttpRequest): HttpAnswer | Promise<HttpAnswer> {
    const { path, handler, descriptor } = target;
    const newCall = (): GatewayCall => new GatewayCall(path, request, timeoutOf(request));
    try {
      if (handler.kind === "unary") {
        const message = messageFrom(textOf(request), descriptor);
        return this.unary(newCall(), handler.handle, descriptor, message);
      }
      const unchecked = messagesFrom(textOf(request), descriptor);
      const messages = request.body.length > checkedBytesMax ? unchecked : [...unchecked];
      const call = newCall();
      return {
        stream: (sink) => this.stream(call, handler.handle, descriptor, sink).add(messages),
      };
    } catch (error) {
      return failureReply(failureOf(error));
    }
  }
}

/** Throws JsonError. */
function textOf({ body }: HttpRequest): string {
  try {
    return utf8Text.decode(body);
  } catch {
    throw new JsonError("the request is not UTF-8");
  }
}
