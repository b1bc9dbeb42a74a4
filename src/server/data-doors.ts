// The doors for clients of the data store: Redis and Memcached.

import type { Clock, MetricsRegistry, Rng } from "../base/index.ts";
import { MemcachedData, MemcachedDoor } from "../memcached/index.ts";
import type { QuorateNode } from "../node/index.ts";
import { type BufferedTotal, LargeReplies } from "../port/index.ts";
import { MemberData, RedisDoor } from "../redis/index.ts";
import type { Requests } from "../requests/index.ts";
import type { ServerConfig } from "./config.ts";

export interface DataDoorParts {
  readonly node: QuorateNode;
  readonly requests: Requests;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly registry: MetricsRegistry;
  readonly buffered: BufferedTotal;
  readonly refusedConnections: () => number;
}

/** A door is undefined when no address serves its clients. */
export interface DataDoors {
  readonly redis: RedisDoor | undefined;
  readonly memcached: MemcachedDoor | undefined;
}

export function makeDataDoors(config: ServerConfig, parts: DataDoorParts): DataDoors {
  const { node, requests, clock, rng, registry, buffered } = parts;
  const { requestSizeBytesMax: bytesMax } = config;
  const large = new LargeReplies(buffered, clock);
  const connections = { max: config.connectionsMax, refused: parts.refusedConnections };
  const shared = { requests, clock, registry, connections };
  const servesRedis = config.redisOnClientUrls || config.listenRedisUrls.length > 0;
  const servesMemcached = config.memcachedOnClientUrls || config.listenMemcachedUrls.length > 0;
  return {
    redis: servesRedis
      ? new RedisDoor({
          ...shared,
          data: new MemberData(node, rng, clock, bytesMax, undefined, large),
        })
      : undefined,
    memcached: servesMemcached
      ? new MemcachedDoor({
          ...shared,
          buffered,
          data: new MemcachedData(node, clock, bytesMax, large),
        })
      : undefined,
  };
}
