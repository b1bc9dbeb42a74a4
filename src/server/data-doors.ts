// The doors for clients of the data store: Redis and Memcached.

import { type Clock, type MetricsRegistry, nobody, type Rng } from "../base/index.ts";
import { MemcachedData, MemcachedDoor } from "../protocols/memcached/index.ts";
import type { QuorateNode } from "../node/index.ts";
import {
  type BufferedTotal,
  type LargeReplies,
  type FrontEnd,
  deferredFrontEnd,
} from "../net/listener/index.ts";
import { createExecutor, RedisDoor, scriptRuntime } from "../protocols/redis/index.ts";
import type { Requests } from "../admission/index.ts";
import type { ServerConfig } from "./config.ts";
import { isUnixSocket, type ServerUrl } from "./urls.ts";

export interface DataDoorParts {
  readonly node: QuorateNode;
  readonly requests: Requests;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly registry: MetricsRegistry;
  readonly buffered: BufferedTotal;
  readonly largeReplies: LargeReplies;
  readonly refusedConnections: () => number;
}

/** A door is undefined when no address serves its clients. */
export interface DataDoors {
  readonly redis: FrontEnd | undefined;
  readonly memcached: FrontEnd | undefined;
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

export function makeDataDoors(config: ServerConfig, parts: DataDoorParts): DataDoors {
  const { node, requests, clock, rng, registry, buffered, largeReplies } = parts;
  const { requestSizeBytesMax: bytesMax } = config;
  const connections = { max: config.connectionsMax, refused: parts.refusedConnections };
  const shared = { requests, clock, registry, connections };
  const servesRedis = config.redisOnClientUrls || config.listenRedisUrls.length > 0;
  const servesMemcached = config.memcachedOnClientUrls || config.listenMemcachedUrls.length > 0;
  const redis = servesRedis
    ? new RedisDoor({
        ...shared,
        admission: requests,
        executor: createExecutor(node, rng, clock, scriptRuntime, {
          requestBytesMax: bytesMax,
          largeReplies,
        }),
        writeBytesMax: config.operationSizeBytesMax,
        isStandalone: config.redisStandalone,
        listeners: redisListenersOf(config),
      })
    : undefined;
  const memcached = servesMemcached
    ? new MemcachedDoor({
        ...shared,
        buffered,
        data: new MemcachedData(node, clock, bytesMax, largeReplies),
      })
    : undefined;
  const caughtUp = async (): Promise<void> => node.read(nobody, true, () => undefined);
  const joined = (): Promise<void> | undefined => (node.hasJoined ? undefined : caughtUp());
  return {
    redis: redis && deferredFrontEnd(redis, joined, loading),
    // No text would suit its binary clients.
    memcached: memcached && deferredFrontEnd(memcached, joined, ""),
  };
}
