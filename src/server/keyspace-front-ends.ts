// Creates the front ends for clients of the keyspace: Redis and Memcached.

import type { Clock, MetricsRegistry, Rng } from "../base/index.ts";
import { MemcachedExecutor, MemcachedFrontEnd } from "../protocols/memcached/index.ts";
import type { QuorateNode } from "../node/index.ts";
import { deferredFrontEnd, type FrontEnd } from "../net/listener/index.ts";
import { createExecutor, RedisFrontEnd, scriptRuntime } from "../protocols/redis/index.ts";
import type { Admission } from "../admission/index.ts";
import type { ServerConfig } from "./config.ts";
import { isUnixSocket, type ServerUrl } from "./urls.ts";

export interface FrontEndParts {
  readonly node: QuorateNode;
  readonly admission: Admission;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly registry: MetricsRegistry;
  readonly refusedConnections: () => number;
}

/** One is undefined when no address serves its clients. */
export interface KeyspaceFrontEnds {
  readonly redis: FrontEnd | undefined;
  readonly memcached: FrontEnd | undefined;
  /** Runs the commands of the dashboard. */
  readonly redisCommands: Pick<RedisFrontEnd, "run"> | undefined;
}

/** Redis' clients know this error, and try again. */
const loading = "-LOADING the member has not received the data of its cluster yet\r\n";

function redisListenersOf({ redisOnClientUrls, listenClientUrls, listenRedisUrls }: ServerConfig) {
  const listenersOf = (urls: readonly ServerUrl[], isShared: boolean) =>
    urls
      .filter((url) => !isUnixSocket(url))
      .map(({ host, port, scheme }) => ({ host, port, isEncrypted: scheme === "https", isShared }));
  return [
    ...listenersOf(redisOnClientUrls ? listenClientUrls : [], true),
    ...listenersOf(listenRedisUrls, false),
  ];
}

export function makeKeyspaceFrontEnds(
  config: ServerConfig,
  parts: FrontEndParts,
): KeyspaceFrontEnds {
  const { node, admission, clock, rng, registry } = parts;
  const { largeReplies } = admission.memory;
  const { requestSizeBytesMax: bytesMax } = config;
  const connections = { max: config.connectionsMax, refused: parts.refusedConnections };
  const shared = { admission, clock, registry, connections };
  const servesRedis = config.redisOnClientUrls || config.listenRedisUrls.length > 0;
  const servesMemcached = config.memcachedOnClientUrls || config.listenMemcachedUrls.length > 0;
  const redis = servesRedis
    ? new RedisFrontEnd({
        ...shared,
        executor: createExecutor(node, rng, clock, scriptRuntime, {
          requestBytesMax: bytesMax,
          largeReplies,
        }),
        writeBytesMax: config.operationSizeBytesMax,
        topologyMode: config.redisTopology,
        listeners: redisListenersOf(config),
      })
    : undefined;
  const memcached = servesMemcached
    ? new MemcachedFrontEnd({
        ...shared,
        executor: new MemcachedExecutor(node, clock, bytesMax, largeReplies),
      })
    : undefined;
  const joined = () => admission.untilJoined();
  return {
    redis: redis && deferredFrontEnd(redis, joined, loading),
    redisCommands: redis,
    // No text would suit its binary clients.
    memcached: memcached && deferredFrontEnd(memcached, joined, ""),
  };
}
