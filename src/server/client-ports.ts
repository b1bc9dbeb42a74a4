// The ports for clients: one for all protocols, or separate ones for gRPC and HTTP, and further
// ones for monitoring, and for Redis, Memcached or DynamoDB clients alone.

import { createGrpcServer, type GrpcServer, type GrpcServerOptions } from "../net/http2/index.ts";
import type { Logger } from "../base/index.ts";
import { Http1FrontEnd } from "../net/http/index.ts";
import type { HttpFrontEnd, HttpEndpoint } from "./http/routes.ts";
import {
  type BufferedTotal,
  ClientPort,
  clientPortLimits,
  type ClientTls,
  connectionFilesMax,
  filesLeftFree,
  type ListenAddress,
  openFilesMax,
  type FrontEnd,
} from "../net/listener/index.ts";
import { withBoundPorts } from "./bound-urls.ts";
import type { ServerConfig } from "./config.ts";
import { isUnixSocket, type ServerUrl } from "./urls.ts";

export interface ClientPortParts {
  readonly grpc: GrpcServer;
  /** What `grpc` was made with. */
  readonly grpcOptions: GrpcServerOptions;
  readonly http: HttpFrontEnd;
  /** Undefined when no address serves Redis clients. */
  readonly redis: FrontEnd | undefined;
  readonly memcached: FrontEnd | undefined;
  readonly tls: ClientTls | undefined;
  readonly buffered: BufferedTotal;
  readonly logger: Logger;
}

interface Entry {
  readonly port: ClientPort;
  readonly urls: readonly ServerUrl[];
  /** The one protocol of these addresses. */
  readonly only?: FrontEnd | undefined;
}

export class ClientPorts {
  readonly #entries: Entry[];
  readonly #dynamoDb: Entry | undefined;
  #dynamoDbUrls: readonly string[] = [];

  constructor(config: ServerConfig, parts: ClientPortParts) {
    const { grpc, grpcOptions, http, redis, memcached, logger, tls, buffered } = parts;
    const { connectionsMax, connectionsPerAddressMax } = config;
    warnOfFewFiles(connectionsMax, logger);
    const bounds = { ...clientPortLimits, connectionsMax, connectionsPerAddressMax };
    const entry = (
      urls: readonly ServerUrl[],
      frontEnds: readonly FrontEnd[],
      only?: FrontEnd,
    ): Entry => ({
      port: new ClientPort({ ...bounds, frontEnds, tls, buffered, logger }),
      urls,
      only,
    });
    const httpFrontEnds = (entrance: HttpEndpoint): FrontEnd[] => [
      createGrpcServer("direct", { ...grpcOptions, ...httpOptionsOf(entrance) }),
      new Http1FrontEnd(entrance.server, entrance.direct),
    ];
    const { listenClientUrls, listenClientHttpUrls, listenMetricsUrls } = config;
    const shared = [
      grpc,
      config.redisOnClientUrls ? redis : undefined,
      config.memcachedOnClientUrls ? memcached : undefined,
    ].filter((frontEnd) => frontEnd !== undefined);
    this.#entries = isSplit(config)
      ? [entry(listenClientUrls, shared), entry(listenClientHttpUrls, httpFrontEnds(http))]
      : [entry(listenClientUrls, [...shared, new Http1FrontEnd(http.server, http.direct)])];
    for (const [urls, only] of [
      [config.listenRedisUrls, redis],
      [config.listenMemcachedUrls, memcached],
    ] as const) {
      if (only !== undefined && urls.length > 0) {
        this.#entries.push(entry(urls, [], only));
      }
    }
    if (listenMetricsUrls.length > 0) {
      this.#entries.push(entry(listenMetricsUrls, httpFrontEnds(http.monitoring)));
    }
    if (http.dynamoDb !== undefined && config.listenDynamoDbUrls.length > 0) {
      this.#dynamoDb = entry(config.listenDynamoDbUrls, httpFrontEnds(http.dynamoDb));
      this.#entries.push(this.#dynamoDb);
    }
  }

  /** Those for DynamoDB clients alone, with the ports that were got. */
  get dynamoDbUrls(): readonly string[] {
    return this.#dynamoDbUrls;
  }

  /** As of ClientPort, of all. */
  get refusedConnections(): number {
    return this.#entries.reduce((sum, { port }) => sum + port.refusedConnections, 0);
  }

  /**
   * Rejects with ListenError when an address cannot be had. Resolves with the port that each
   * client URL got, by host and port as they were asked for.
   */
  async listen(): Promise<ReadonlyMap<string, number>> {
    let ofClients: ReadonlyMap<string, number> | undefined;
    for (const entry of this.#entries) {
      const { port, urls, only } = entry;
      const got = new Map<string, number>();
      for (const address of addressesOf(urls)) {
        const bound = await port.listen({ ...address, only });
        got.set(`${address.host} ${address.port}`, bound.port);
      }
      ofClients ??= got;
      if (entry === this.#dynamoDb) {
        this.#dynamoDbUrls = urls.flatMap((url) => withBoundPorts([url.text], [url], got));
      }
    }
    return ofClients ?? new Map();
  }

  /** As ClientPort.abort, of all. */
  async abort(): Promise<void> {
    await Promise.all(this.#entries.map(({ port }) => port.abort()));
  }

  /** As ClientPort.close, of all. */
  async close(graceMs: number): Promise<void> {
    await Promise.all(this.#entries.map(({ port }) => port.close(graceMs)));
  }
}

/** Lets a gRPC server answer the plain requests of `entrance` over HTTP/2. */
export function httpOptionsOf(entrance: HttpEndpoint): Partial<GrpcServerOptions> {
  return { onHttpRequest: entrance.handle, httpBodyRule: entrance.bodyRule };
}

/** Says so when the process may not open as many files as there may be connections. */
function warnOfFewFiles(connectionsMax: number, logger: Logger): void {
  const connections = connectionFilesMax(filesLeftFree.byClients);
  if (connections < connectionsMax) {
    logger.warn(
      { "open-files-max": openFilesMax(), connections, "max-connections": connectionsMax },
      "the limit of open files bounds the connections of clients; raise it (ulimit -n, or " +
        "LimitNOFILE of systemd)",
    );
  }
}

/** Whether HTTP has addresses of its own, so that those of clients do not serve it. */
export function isSplit({ listenClientHttpUrls }: ServerConfig): boolean {
  return listenClientHttpUrls.length > 0;
}

/** One listener for each host and port: http and https URLs may share it. */
function addressesOf(urls: readonly ServerUrl[]): ListenAddress[] {
  const byEndpoint = new Map<string, ListenAddress>();
  for (const url of urls) {
    const { host, port, scheme } = url;
    const endpoint = `${host} ${port}`;
    const known = byEndpoint.get(endpoint);
    byEndpoint.set(endpoint, {
      host,
      port,
      path: isUnixSocket(url) ? host : undefined,
      plaintext: scheme === "http" || scheme === "unix" || known?.plaintext === true,
      tls: scheme === "https" || scheme === "unixs" || known?.tls === true,
    });
  }
  return [...byEndpoint.values()];
}
