// The HTTP routes of the client port.
//
// Probes, load balancers and Prometheus find health, readiness, version and metrics here, as in
// etcd. POST /v3/... is etcd's JSON gateway, and /dashboard the dashboard. Unknown paths are
// answered with 404 and other methods with 405, in Go's words. Requests with the header
// X-Amz-Target are DynamoDB's, whatever their path.
//
// Rules:
// - Only DynamoDB's API and the gateway change anything. The gateway calls the services, whose
//   checks and errors are those of gRPC.
// - The origin and the host name of a request are checked first.
// - Addresses for monitoring serve only health and /metrics, under any host name.
// - WebSockets work only over HTTP/1.1.

import { setImmediate } from "node:timers/promises";
import type { Server } from "node:http";
import type { Logger, WaitMeter } from "../../base/index.ts";
import type { BodyRule, HttpReply, HttpRequest } from "../../net/http2/contract.ts";
import type { NodeHandle } from "../../node/handle.ts";
import { BufferedTotal, type UnreadLimits } from "../../net/listener/index.ts";
import {
  acceptWebSocket,
  type AccessLists,
  AccessRules,
  createHttpServer,
  type DirectRoute,
  type HttpHandlers,
  type HttpAnswer,
  errorReply,
  type HttpHandler,
  notFound,
  onlyGet,
  pathOf,
  reply,
  type HttpSink,
} from "../../net/http/index.ts";
import { DashboardData, type DashboardOptions, dashboardReply } from "../../dashboard/index.ts";
import { bodyRule, type DynamoDbService } from "../../protocols/dynamodb/index.ts";
import { Gateway, type GatewayOptions, serveWebSocket } from "../../protocols/etcd/index.ts";
import { DynamoDbRoutes } from "./dynamodb-routes.ts";
import { HealthChecks } from "./health.ts";
import type { PrometheusRegistry } from "../metrics/prometheus-registry.ts";
import { variablesReply } from "./variables.ts";
import { type HttpVersions, registerVersions, versionReply } from "./versions.ts";

export interface HttpOptions {
  readonly handle: NodeHandle;
  readonly metrics: PrometheusRegistry;
  readonly logger: Logger;
  readonly versions: HttpVersions;
  /** Largest request body, bytes. */
  readonly bodyBytesMax: number;
  /** What POST /v3/... calls; undefined turns the JSON gateway off. */
  readonly gateway?: GatewayOptions | undefined;
  /** What the dashboard shows. It needs the gateway; undefined turns it off. */
  readonly dashboard?: DashboardOptions | undefined;
  /** `isShared`: the addresses of all paths serve it too. */
  readonly dynamoDb?: { readonly service: DynamoDbService; readonly isShared: boolean } | undefined;
  /** What is shared with the gRPC server. */
  readonly buffered?: BufferedTotal | undefined;
  /** Counts the time for which large requests wait. */
  readonly requestWaits?: WaitMeter | undefined;
  /** Bounds of a connection other than the defaults. */
  readonly limits?: Partial<UnreadLimits> | undefined;
  /** Unless told: no foreign page, and any host name. */
  readonly access?: AccessLists | undefined;
}

/** The same paths over HTTP/2 and HTTP/1.1. */
export interface HttpEndpoint {
  /** For GrpcServerOptions.onHttpRequest: what comes over HTTP/2 without being gRPC. */
  readonly handle: (request: HttpRequest) => Promise<HttpAnswer>;
  /** For an Http1FrontEnd: what comes over HTTP/1.1. */
  readonly server: Server;
  readonly direct: DirectRoute | undefined;
  readonly bodyRule: BodyRule | undefined;
}

export interface HttpFrontEnd extends HttpEndpoint {
  /** Health and metrics alone, for addresses of their own. */
  readonly monitoring: HttpEndpoint;
  /** DynamoDB's API alone, likewise. */
  readonly dynamoDb: HttpEndpoint | undefined;
  /** Stops what it samples; connections are the client port's to close. */
  close(): void;
}

const metricsContentType = "text/plain; version=0.0.4; charset=utf-8";

/** Rendering takes milliseconds, so the requests of one tick share it. */
function metricsHandler(metrics: PrometheusRegistry): HttpHandler {
  let next: Promise<HttpReply> | undefined;
  const render = async (): Promise<HttpReply> => {
    next = undefined;
    return reply(200, metricsContentType, await metrics.render());
  };
  return () => (next ??= setImmediate().then(render));
}

export function createHttpFrontEnd(options: HttpOptions): HttpFrontEnd {
  registerVersions(options.metrics, options.versions);
  const monitoring = new Map<string, HttpHandler>([
    ...new HealthChecks(options.handle, options.metrics, options.logger).routes(),
    ["/metrics", metricsHandler(options.metrics)],
  ]);
  const routes = new Map<string, HttpHandler>([
    ...monitoring,
    ["/version", onlyGet(() => versionReply(options.versions))],
    ["/debug/vars", onlyGet(() => variablesReply(options.handle.status()))],
  ]);
  const dashboard =
    options.gateway && options.dashboard && new DashboardData(options.dashboard, options.metrics);
  const access = new AccessRules(
    options.access ?? { corsOrigins: [], hostNames: ["*"], ownUrls: [] },
  );
  const monitor = (request: HttpRequest): HttpAnswer | Promise<HttpAnswer> =>
    access.pageRefusal(request) ?? monitoring.get(pathOf(request))?.(request) ?? notFound();
  const dynamoDb =
    options.dynamoDb && new DynamoDbRoutes(options.dynamoDb.service, access, options.handle);
  const shared = options.dynamoDb?.isShared === true ? dynamoDb : undefined;
  return {
    ...entrance(clientHandlers(routes, access, options, dashboard), options, shared),
    monitoring: entrance({ handle: monitor }, options),
    dynamoDb: dynamoDb && entrance({ handle: dynamoDb.handle }, options, dynamoDb),
    close: () => dashboard?.close(),
  };
}

/** `dynamoDb` takes its requests before `others` see them. */
function entrance(
  others: HttpHandlers,
  { bodyBytesMax, logger, buffered = new BufferedTotal(), requestWaits, limits }: HttpOptions,
  dynamoDb?: DynamoDbRoutes,
): HttpEndpoint {
  const handlers: HttpHandlers = {
    ...others,
    handle: (request) => (dynamoDb?.takes(request) === true ? dynamoDb : others).handle(request),
    bodyRule: dynamoDb && bodyRule,
  };
  return {
    direct: dynamoDb,
    bodyRule: handlers.bodyRule,
    handle: async (request) => {
      try {
        return await handlers.handle(request);
      } catch (error) {
        logger.error({ err: error, path: request.path }, "an HTTP request failed unexpectedly");
        return errorReply(500, "Internal Server Error");
      }
    },
    server: createHttpServer(handlers, bodyBytesMax, logger, { buffered, requestWaits, limits }),
  };
}

/** Everything, by the rules of access. */
function clientHandlers(
  routes: ReadonlyMap<string, HttpHandler>,
  access: AccessRules,
  options: HttpOptions,
  dashboard: DashboardData | undefined,
): HttpHandlers {
  const gateway = options.gateway && new Gateway(options.gateway, options.logger);
  return {
    handle: async (request) => {
      const refusal = access.hostRefusal(request);
      if (refusal !== undefined) {
        options.logger.warn({ host: request.authority }, "refused an HTTP request for that host");
        return refusal;
      }
      // A foreign page would not see the answer, but a write would be done.
      const pageRefusal = access.pageRefusal(request);
      if (pageRefusal !== undefined) {
        return pageRefusal;
      }
      const cors = access.corsHeaders(request);
      if (request.method === "OPTIONS") {
        return { status: 200, headers: cors, body: new Uint8Array(0) };
      }
      const path = pathOf(request);
      const answer =
        routes.get(path)?.(request) ??
        gateway?.handle(path, request) ??
        (dashboard && (dashboard.reply(path, request) ?? dashboardReply(path, request)));
      return withHeaders(cors, await (answer ?? notFound()));
    },
    openWebSocket: (request, upgrade) => {
      const refusal = access.hostRefusal(request) ?? access.pageRefusal(request);
      if (refusal !== undefined) {
        return refusal;
      }
      const target = gateway?.find(pathOf(request));
      if (gateway === undefined || target === undefined) {
        return notFound();
      }
      acceptWebSocket(upgrade, options.bodyBytesMax, (websocket) =>
        serveWebSocket(gateway, target, request, websocket, (error) =>
          options.logger.error({ err: error }, "a call over a WebSocket failed unexpectedly"),
        ),
      );
      return undefined;
    },
  };
}

function withHeaders(added: HttpReply["headers"], answer: HttpAnswer): HttpAnswer {
  if (!("stream" in answer)) {
    return { ...answer, headers: [...added, ...answer.headers] };
  }
  return { stream: (sink) => answer.stream(sinkWithHeaders(added, sink)) };
}

function sinkWithHeaders(added: HttpReply["headers"], sink: HttpSink): HttpSink {
  return {
    start: (status, headers) => sink.start(status, [...added, ...headers]),
    write: (text) => sink.write(text),
    hasCapacity: () => sink.hasCapacity(),
    hold: (bytes) => sink.hold(bytes),
    end: () => sink.end(),
    abort: () => sink.abort(),
    replyInstead: (answer) =>
      sink.replyInstead({ ...answer, headers: [...added, ...answer.headers] }),
    onDrain: (callback) => sink.onDrain(callback),
    get queuedBytes() {
      return sink.queuedBytes;
    },
  };
}
