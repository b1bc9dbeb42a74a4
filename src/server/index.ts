// server: assembles one member of a cluster and lets it listen.
//
// config.ts describes everything that a server is told. member-server.ts puts disk, node, links,
// services and ports together. The command line makes the configuration from flags. A program that
// embeds a node passes an object (start-node.ts, the package's `quorate/server`). quorate/testing
// runs members whose links can be cut.
//
// Rules:
// - Nothing here ends the process, handles signals, reads the environment or sets the umask; the
//   command line does. A node that stops by itself resolves `failed`.
// - Nothing is written before all settings have been found valid.
//
// Limits: log writes, LevelDB and gzip share libuv's thread pool, whose size belongs to the
// process. The `quorate` command sets 16 threads. An embedding program sets UV_THREADPOOL_SIZE
// before it starts, or has 4 (docs/decisions/memory.md).

export { busyPoll } from "../net/listener/index.ts";
export {
  checkTimes,
  clientListenUrls,
  electionTimeoutMsMax,
  memoryBudgetBytesMin,
  extraStreamsDefault,
  operationSizeBytesDefault,
  quotaBytesDefault,
} from "./config.ts";
export type {
  AuthConfig,
  AutoCompaction,
  ClusterConfig,
  InitialMember,
  SecurityConfig,
  ServerConfig,
} from "./config.ts";
export { featureGates } from "./feature-gates.ts";
export type { FeatureGate } from "./feature-gates.ts";
export { defaultMemoryBudgetBytes } from "./default-sizes.ts";
export { wasFounded } from "../storage/index.ts";
export { checkInitialCluster, parseInitialCluster } from "./initial-cluster.ts";
export { startServer } from "./member-server.ts";
export type { MemberServer, ServerParts } from "./member-server.ts";
export { configOf } from "./node-options.ts";
export type { NodeOptions } from "./node-options.ts";
export { EmbeddedNode, startNode } from "./start-node.ts";
export type { NodeStatus } from "./start-node.ts";
export { checkAdvertisedUrls, isUnixSocket, parseUrls, toListenUrls } from "./urls.ts";
export type { ServerUrl } from "./urls.ts";
export { quorateVersion } from "./version.ts";
