// The dashboard's own API beside the JSON gateway: POST /dashboard/data/..., JSON in and out.
//
// These are reads that would otherwise take many requests, Redis commands, and the sign-out. All
// run with the permissions of the token's user. Requests of foreign pages do not get here
// (server/http/routes.ts). The API is private to the page and may change with it.

import {
  type Caller,
  grpcStatus,
  type GrpcStatus,
  permit,
  QuorateError,
  utf8,
} from "../../base/index.ts";
import type { HttpReply } from "../../net/http2/contract.ts";
import type { NodeHandle } from "../../node/handle.ts";
import { type HttpRequest, jsonReply, methodNotAllowed } from "../../net/http/index.ts";
import { permissionsOf, usersOf } from "./access.ts";
import type { ClusterEvent, Hour } from "./replies.ts";
import type { MetricsReader } from "./metrics-reader.ts";
import { keyLevel } from "./key-level.ts";
import { searchKeys } from "./key-search.ts";
import { KeysRead } from "./keys-read.ts";
import { FirstLeases, leasesOf } from "./leases.ts";
import { QueueCensus } from "./queue-census.ts";
import { Recorder } from "./recorder.ts";
import { redisCommands, type RedisData, redisReads, type RunRedisCommands } from "./redis.ts";
import { Timeline } from "./timeline.ts";
import { MalformedError, PageRequest } from "./request.ts";

export interface DashboardOptions {
  readonly handle: NodeHandle;
  /** Authenticates a request. Rejects for an invalid token, and beyond the rate limit. */
  readonly callerOf: (client: {
    readonly address: string;
    readonly token?: string;
  }) => Promise<Caller>;
  readonly signOut: (caller: Caller, token: string) => Promise<void>;
  readonly redis: RedisData;
  readonly runRedisCommands: RunRedisCommands;
  /** Whether the page hides its editing controls, and its console takes only reads. */
  readonly isReadOnly: boolean;
}

type Answer = (request: PageRequest, caller: Caller, http: HttpRequest) => unknown;

const pathPrefix = "/dashboard/data/";

export class DashboardData {
  readonly #options: DashboardOptions;
  readonly #recorder: Recorder;
  readonly #timeline: Timeline;
  readonly #answers: ReadonlyMap<string, Answer>;

  constructor(options: DashboardOptions, metrics: MetricsReader) {
    const { handle, redis, isReadOnly } = options;
    this.#options = options;
    this.#recorder = new Recorder(handle, metrics, redis.waitingCommands);
    this.#timeline = new Timeline(handle, metrics);
    const [firstLeases, census] = [new FirstLeases(), new QueueCensus(handle)];
    this.#answers = new Map<string, Answer>([
      ["permissions", (_, caller) => permissionsOf(handle, caller, isReadOnly)],
      ["users", (_, caller) => usersOf(handle, caller)],
      ["keys", (request, caller) => keyLevel(new KeysRead(handle, caller), request)],
      ["search", (request, caller) => searchKeys(new KeysRead(handle, caller), request)],
      [
        "deletion",
        (request, caller) => new KeysRead(handle, caller).deletion(request.bytes("key")),
      ],
      ["leases", (_, caller) => leasesOf(handle, caller, firstLeases, census)],
      ...redisReads(redis),
      ["redis-commands", (request, caller, http) => this.#redisCommands(request, caller, http)],
      ["hour", (request, caller) => this.#hour(request, caller)],
      ["sign-out", (_, caller, http) => this.#signOut(caller, http.header("authorization"))],
      ["timeline", (_, caller) => this.#events(caller)],
    ]);
  }

  /** Stops sampling. */
  close(): void {
    this.#recorder.close();
    this.#timeline.close();
  }

  async #signOut(caller: Caller, token: string | undefined): Promise<object> {
    if (caller.user !== "" && token !== undefined) {
      await this.#options.signOut(caller, token);
    }
    return {};
  }

  #redisCommands(request: PageRequest, caller: Caller, http: HttpRequest): Promise<unknown> {
    const { handle, runRedisCommands, isReadOnly } = this.#options;
    permit(handle.auth.checkLogin(caller));
    return redisCommands(runRedisCommands, request, http, isReadOnly);
  }

  #hour(request: PageRequest, caller: Caller): Hour {
    permit(this.#options.handle.auth.checkLogin(caller));
    return this.#recorder.since(request.count("after", Number.MAX_SAFE_INTEGER));
  }

  async #events(caller: Caller): Promise<{ readonly events: readonly ClusterEvent[] }> {
    const { auth, audit } = this.#options.handle;
    permit(auth.checkLogin(caller));
    // The audit trail has names of users and keys, which others may not know.
    const audited = auth.checkRoot(caller) === undefined ? await audit.recent() : [];
    return { events: this.#timeline.eventsWith(audited) };
  }

  /** Undefined for any other path. */
  reply(path: string, request: HttpRequest): HttpReply | Promise<HttpReply> | undefined {
    const answer = path.startsWith(pathPrefix)
      ? this.#answers.get(path.slice(pathPrefix.length))
      : undefined;
    if (answer === undefined) {
      return undefined;
    }
    return request.method === "POST" ? this.#answer(answer, request) : methodNotAllowed("POST");
  }

  async #answer(answer: Answer, request: HttpRequest): Promise<HttpReply> {
    try {
      const token = request.header("authorization");
      const caller = await this.#options.callerOf({
        address: request.peer.address,
        ...(token === undefined ? {} : { token }),
      });
      return jsonReply(await answer(new PageRequest(request.body), caller, request));
    } catch (error) {
      if (error instanceof MalformedError) {
        return failure(400, grpcStatus.invalidArgument, error.message);
      }
      if (error instanceof QuorateError) {
        return failure(403, error.status, error.message);
      }
      throw error;
    }
  }
}

/** In the form of the gateway's errors. */
function failure(status: number, code: GrpcStatus, message: string): HttpReply {
  const headers = [["content-type", "application/json"]] as const;
  return { status, headers, body: utf8(JSON.stringify({ code, message })) };
}
