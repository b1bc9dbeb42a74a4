// The JSON gateway: POST /v3/... with a request as JSON, answered as JSON, as in etcd.
//
// It calls the services like the gRPC transport does, so checks and errors are the same. A
// streaming method answers with lines of {"result": ...} until it ends; its requests are the JSON
// texts of the body. Over a WebSocket (gateway-socket.ts) a client can send further requests to an
// open stream. Paths that begin with /v3beta/ or /v3alpha/ mean the same, as in older versions of
// etcd.
//
// Limits: the body of a request is read completely before anything is done.

import { grpcStatus, type GrpcStatus, ownValue, utf8 } from "../../base/index.ts";
import type { HttpReply, MethodHandler, Service, UnaryHandler } from "../../grpc/contract.ts";
import { type MethodDescriptor, serviceDescriptors } from "../../wire/index.ts";
import {
  beforeDeadline,
  failureOf,
  failureReply,
  GatewayCall,
  GatewayStream,
  jsonOf,
  jsonType,
  messagesFrom,
  type RequestSource,
  timeoutOf,
} from "./gateway-call.ts";
import { gatewayRoutes } from "./gateway-routes.ts";
import { JsonError } from "./json-text.ts";
import type { DoorReply, DoorRequest } from "../reply.ts";

export interface GatewayOptions {
  /** The services of the API. */
  readonly services: readonly Service[];
  /** Told of each call's end, as the gRPC server tells. */
  readonly onCallEnd: (path: string, status: GrpcStatus, elapsedMs: number) => void;
}

/** What a path of the gateway calls. */
export interface GatewayTarget {
  /** "/package.Service/Method". */
  readonly path: string;
  readonly handler: MethodHandler;
  readonly descriptor: MethodDescriptor;
}

const prefixes = ["/v3/", "/v3beta/", "/v3alpha/"];
const utf8Text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
/** The requests of a body are all here already: there is nothing to hold back. */
const wholeBody: RequestSource = { pause() {}, resume() {} };

export class Gateway {
  readonly #options: GatewayOptions;

  constructor(options: GatewayOptions) {
    this.#options = options;
  }

  /** Answers a path below /v3/, or undefined for any other. */
  handle(path: string, request: DoorRequest): DoorReply | Promise<DoorReply> | undefined {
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
    // Clients name what they like, "constructor" too: only what the table itself has is a route.
    const known = ownValue(gatewayRoutes, route);
    const [service = "", method = ""] = known ?? [];
    const handler = this.#options.services.find(({ name }) => name === service)?.methods[method];
    const descriptor = serviceDescriptors[service]?.[method];
    return handler === undefined || descriptor === undefined
      ? undefined
      : { path: `/${service}/${method}`, handler, descriptor };
  }

  /** Calls a method with one request and one reply; the reply is a failure's when it fails. */
  async unary(
    call: GatewayCall,
    handle: UnaryHandler,
    descriptor: MethodDescriptor,
    message: Uint8Array,
  ): Promise<HttpReply> {
    try {
      const json = JSON.stringify(
        jsonOf(await beforeDeadline(call, () => handle(message, call)), descriptor),
      );
      this.ended(call, grpcStatus.ok);
      return { status: 200, headers: [jsonType], body: utf8(json) };
    } catch (error) {
      const failure = failureOf(error);
      this.ended(call, failure.status);
      return failureReply(failure);
    }
  }

  ended(call: GatewayCall, status: GrpcStatus): void {
    call.ended();
    this.#options.onCallEnd(call.path, status, call.elapsedMs);
  }

  #call(target: GatewayTarget, request: DoorRequest): DoorReply | Promise<DoorReply> {
    const { path, handler, descriptor } = target;
    let messages: Uint8Array[];
    let call: GatewayCall;
    try {
      messages = messagesFrom(textOf(request), descriptor);
      call = new GatewayCall(path, request, timeoutOf(request));
    } catch (error) {
      return failureReply(failureOf(error));
    }
    if (handler.kind === "unary") {
      return this.unary(call, handler.handle, descriptor, messages[0] ?? new Uint8Array(0));
    }
    const { handle } = handler;
    return {
      stream: (sink) => {
        const ends = [wholeBody, sink] as const;
        const stream = new GatewayStream(call, handle, descriptor, ends, (status) =>
          this.ended(call, status),
        );
        stream.begin();
        for (const message of messages) {
          stream.receive(message);
        }
        stream.halfClose();
      },
    };
  }
}

/** Throws JsonError. */
function textOf({ body }: DoorRequest): string {
  try {
    return utf8Text.decode(body);
  } catch {
    throw new JsonError("the request is not UTF-8");
  }
}
