// The layering table of the design as data: who may import whom, which packages, which doors.

/** One folder of src/ and what it may reach. */
export interface Layer {
  readonly level: number;
  /** Folders whose index.ts it may import. */
  readonly folders: readonly string[];
  /** Packages from outside; "node" stands for every `node:` module. */
  readonly packages: readonly string[];
}

const state = ["base", "wire", "mvcc", "watch", "types", "lease", "auth", "membership"] as const;
const belowNode = [...state, "etcd-snapshot", "raft", "storage", "apply", "peer"] as const;

export const layers: Readonly<Record<string, Layer>> = {
  base: { level: 0, folders: [], packages: [] },
  wire: { level: 1, folders: ["base"], packages: [] },
  raft: { level: 1, folders: ["base"], packages: [] },
  storage: {
    level: 1,
    folders: ["base"],
    packages: ["node", "level", "classic-level", "memory-level", "abstract-level"],
  },
  mvcc: { level: 2, folders: ["base"], packages: [] },
  watch: { level: 2, folders: ["base", "mvcc"], packages: [] },
  lease: { level: 2, folders: ["base", "wire"], packages: [] },
  auth: { level: 2, folders: ["base", "wire"], packages: [] },
  membership: { level: 2, folders: ["base", "wire"], packages: [] },
  types: { level: 2, folders: ["base", "mvcc"], packages: [] },
  port: { level: 1, folders: ["base"], packages: ["node"] },
  peer: { level: 2, folders: ["base", "wire", "port"], packages: ["node"] },
  grpc: { level: 2, folders: ["base", "port"], packages: ["node", "@grpc/grpc-js"] },
  client: { level: 2, folders: ["base", "wire"], packages: ["node", "@grpc/grpc-js"] },
  sdk: { level: 3, folders: ["base", "wire", "client"], packages: ["node"] },
  recipes: {
    level: 4,
    folders: ["base", "wire", "client", "sdk"],
    packages: ["node", "@grpc/grpc-js"],
  },
  "etcd-snapshot": { level: 2, folders: ["base", "wire"], packages: ["node"] },
  apply: { level: 3, folders: state, packages: [] },
  node: { level: 4, folders: belowNode, packages: ["node"] },
  requests: { level: 5, folders: ["base", "wire"], packages: ["node"] },
  api: { level: 6, folders: ["base", "wire", "grpc", "requests"], packages: ["node"] },
  http: { level: 6, folders: ["base", "wire", "port"], packages: ["node"] },
  redis: { level: 6, folders: ["base", "wire", "types", "port", "requests"], packages: ["node"] },
  memcached: {
    level: 6,
    folders: ["base", "wire", "types", "port", "requests"],
    packages: ["node"],
  },
  tls: { level: 2, folders: ["base"], packages: ["node"] },
  server: {
    level: 7,
    folders: [
      "base",
      "etcd-snapshot",
      "port",
      "peer",
      "storage",
      "grpc",
      "tls",
      "node",
      "requests",
      "api",
      "http",
      "redis",
      "memcached",
    ],
    packages: ["node"],
  },
  // A client like any other; its verbs that work on files load the server's code when they run.
  ctl: {
    level: 8,
    folders: ["base", "wire", "client", "tls", "redis", "server"],
    packages: ["node", "yargs", "@aws-sdk/client-s3", "@aws-sdk/lib-storage"],
  },
  testing: { level: 8, folders: ["base", "peer", "storage", "server"], packages: ["node"] },
  cli: {
    level: 8,
    folders: [
      ...belowNode,
      "node",
      "grpc",
      "tls",
      "requests",
      "api",
      "http",
      "client",
      "ctl",
      "server",
    ],
    packages: ["node", "pino", "yaml", "yargs"],
  },
};

/** Folders that must give the same result on every machine. */
export const deterministicZone: readonly string[] = [
  "base",
  "wire",
  "raft",
  "mvcc",
  "watch",
  "lease",
  "auth",
  "membership",
  "types",
  "apply",
  "redis/commands",
  "memcached/commands",
];

/** Contracts that any folder at the same level or above may import types from. */
export const typeDoors: readonly string[] = [
  "storage/engine.ts",
  "storage/wal-contract.ts",
  "mvcc/contract.ts",
  "watch/contract.ts",
  "grpc/contract.ts",
  "node/handle.ts",
  "apply/command.ts",
  "apply/operation.ts",
  "peer/contract.ts",
];

/**
 * Files that are imported by whoever needs them, and not with the index.ts of their folder: what is
 * loaded late, and what the dashboard's script has of base.
 */
export const lazyDoors: readonly string[] = [
  "redis/rdb/saved-file.ts",
  "server/snapshot-files.ts",
  "base/bytes.ts",
  "base/metrics-text.ts",
  "base/text-diff.ts",
];

/** What the deterministic zone may not say; tried on code without comments and strings. */
export const impure: readonly (readonly [RegExp, string])[] = [
  [/\basync\b/, "async"],
  [/\bawait\b/, "await"],
  [/\bPromise\b/, "Promise"],
  [/\bDate\b/, "Date"],
  [/\bMath\s*\.\s*random\b/, "Math.random"],
  [/\b(?:set|clear)(?:Timeout|Interval|Immediate)\b/, "timers"],
  [/\bqueueMicrotask\b/, "queueMicrotask"],
  [/(?<![.\w])process\s*\./, "process"],
  [/(?<![.\w])Buffer\b/, "Buffer"],
  [/(?<![.\w])performance\b/, "performance"],
  [/(?<![.\w])crypto\b/, "crypto"],
  [/(?<![.\w])globalThis\b/, "globalThis"],
];
