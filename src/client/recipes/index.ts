// recipes: patterns that programs build on a store, such as locks, queues and caches.
//
// Each recipe has a file of its own, which begins with its guarantees and costs:
//
//   locks.ts, elections.ts   one holder at a time, with fencing tokens (both use contender.ts)
//   barriers.ts              gates, and groups that begin and end together
//   cache.ts                 a local copy of a range
//   config.ts, flags.ts      typed configuration and feature flags (both use cache.ts)
//   discovery.ts             a list of the instances of a service
//   sessions.ts              web sessions
//   queue.ts, topic.ts       work for one of many, messages for all (both use once-writer.ts)
//   rate-limiter.ts          limits for all processes together; rate-limit-headers.ts for HTTP
//   leaderboard.ts           members ordered by score
//   adapters/                the store behind other packages' interfaces, such as Keyv's
//
// Rules:
// - Recipes use only etcd's API, so they work with etcd as well. Where etcd's own packages have
//   the same recipe, both use the same keys.
// - Every step is idempotent. So steps can be repeated while members do not answer or the leader
//   changes (retry.ts). Steps that cannot be idempotent, such as adding and pushing, use
//   once-writer.ts.
// - Locks, leaderships and queue items know by the local clock whether they are still held
//   (`held`). `onLost` reports a loss, and `await using` releases them.
// - Every guarantee has a test on three members that are killed and isolated meanwhile
//   (test/client/recipes).
//
// Limits: "one holder at a time" depends on clocks that run at about the same speed. Fencing
// tokens do not.

export { Barrier, enterTogether, Together } from "./barriers.ts";
export {
  Cache,
  type CacheChange,
  type CacheListener,
  type CacheOptions,
  type Freshness,
} from "./cache.ts";
export {
  type ChangeConfigOptions,
  type ConfigChange,
  ConfigDefinition,
  defineConfig,
  LiveConfig,
  type OpenConfigOptions,
} from "./config.ts";
export { type ConfigIssue, InvalidConfigError } from "./config-reading.ts";
export type { AnyStore, ContendOptions } from "./contender.ts";
export {
  follow,
  type Instance,
  Instances,
  register,
  type RegisterOptions,
  Registration,
} from "./discovery.ts";
export { type CampaignOptions, Election, type Leader, Leadership } from "./elections.ts";
export { expressSessionStore } from "./adapters/express-sessions.ts";
export { type FastifySessionStore, fastifySessionStore } from "./adapters/fastify-sessions.ts";
export {
  FeatureFlags,
  type FeatureFlagsOptions,
  type Flag,
  type FlagChange,
  type FlagSource,
  rolloutShare,
} from "./flags.ts";
export { HoldLostError } from "./hold-lost.ts";
export { type GrpcResolverOptions, registerGrpcResolver } from "./adapters/grpc-resolver.ts";
export {
  Leaderboard,
  type LeaderboardCall,
  type LeaderboardOptions,
  type RankedScore,
  type Score,
} from "./leaderboard.ts";
export { acquireLock, Lock, type LockOptions, tryLock, withLock } from "./locks.ts";
export {
  type PushOptions,
  Queue,
  QueueItem,
  type QueueOptions,
  type TakeOptions,
} from "./queue.ts";
export { type Middleware, rateLimit, type RateLimitOptions } from "./rate-limit-headers.ts";
export {
  type RateLimitAnswer,
  RateLimiter,
  type RateLimiterOptions,
  type TakeUnitsOptions,
} from "./rate-limiter.ts";
export { Sessions, type SessionsOptions, type SetSessionOptions } from "./sessions.ts";
export {
  type Message,
  type PublishOptions,
  type SubscribeOptions,
  Topic,
  type TopicOptions,
} from "./topic.ts";
