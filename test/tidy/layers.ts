// The layers of the design as data: which folder may import which, and which packages.

/** One folder of src/ and what it may import. A file belongs to the innermost layer around it. */
export interface Layer {
  readonly level: number;
  /** Layers whose index.ts it may import, beside base. */
  readonly folders: readonly string[];
  /** Packages from outside; "node" stands for every `node:` module. */
  readonly packages: readonly string[];
}

const state = [
  "paging",
  "records",
  "mvcc",
  "watch",
  "keyspace",
  "tables",
  "lease",
  "auth",
  "membership",
].map((name) => `state/${name}`);
const belowNode = [
  "wire",
  ...state,
  "state/apply",
  "raft",
  "storage",
  "storage/etcd-snapshot",
  "peer",
];
const belowKeyspaceProtocols = ["wire", "state/keyspace", "net/listener", "admission"];

export const layers: Readonly<Record<string, Layer>> = {
  base: { level: 0, folders: [], packages: ["@exodus/bytes"] },
  wire: { level: 1, folders: [], packages: [] },
  raft: { level: 1, folders: [], packages: [] },
  storage: { level: 1, folders: [], packages: ["node", "level", "classic-level"] },
  "storage/etcd-snapshot": { level: 2, folders: ["wire"], packages: ["node"] },
  "state/paging": { level: 1, folders: [], packages: [] },
  "state/records": { level: 2, folders: ["state/paging"], packages: [] },
  "state/mvcc": { level: 2, folders: ["state/paging", "state/records"], packages: [] },
  "state/watch": { level: 2, folders: ["state/paging", "state/mvcc"], packages: [] },
  "state/lease": { level: 2, folders: ["wire"], packages: [] },
  "state/auth": { level: 2, folders: ["wire"], packages: [] },
  "state/membership": { level: 2, folders: ["wire"], packages: [] },
  "state/keyspace": { level: 2, folders: ["state/records"], packages: [] },
  "state/tables": {
    level: 2,
    folders: ["wire", "state/keyspace"],
    packages: ["decimal.js", "@noble/hashes", "@exodus/bytes"],
  },
  "state/apply": { level: 3, folders: ["wire", ...state], packages: [] },
  "net/listener": { level: 1, folders: [], packages: ["node"] },
  "net/http2": { level: 2, folders: ["net/listener"], packages: ["node", "@grpc/grpc-js"] },
  "net/http": { level: 3, folders: ["net/listener"], packages: ["node", "ws"] },
  peer: { level: 2, folders: ["wire", "net/listener"], packages: ["node"] },
  tls: { level: 2, folders: [], packages: ["node", "@peculiar/x509", "reflect-metadata"] },
  "client/transport": { level: 2, folders: ["wire"], packages: ["node", "@grpc/grpc-js"] },
  "client/sdk": { level: 3, folders: ["wire", "client/transport"], packages: ["node"] },
  "client/recipes": {
    level: 4,
    folders: ["wire", "client/transport", "client/sdk"],
    packages: ["node", "@grpc/grpc-js"],
  },
  node: { level: 4, folders: belowNode, packages: ["node"] },
  admission: { level: 5, folders: ["wire", "net/listener"], packages: ["node", "jose"] },
  "protocols/etcd": {
    level: 6,
    folders: ["wire", "net/listener", "net/http", "net/http2", "admission"],
    packages: ["node"],
  },
  "protocols/redis": {
    level: 6,
    // Mirrors read the changes of all data through its port.
    folders: [...belowKeyspaceProtocols, "state/tables"],
    packages: ["node", "decimal.js", "re2js"],
  },
  "protocols/memcached": { level: 6, folders: belowKeyspaceProtocols, packages: ["node"] },
  "protocols/dynamodb": {
    level: 6,
    folders: [...belowKeyspaceProtocols, "state/tables", "net/http"],
    packages: ["node", "@smithy/signature-v4"],
  },
  dashboard: {
    level: 6,
    folders: ["wire", "net/listener", "net/http"],
    packages: ["node", "diff"],
  },
  server: {
    level: 7,
    folders: [
      "wire",
      "storage",
      "storage/etcd-snapshot",
      "net/listener",
      "net/http",
      "net/http2",
      "peer",
      "tls",
      "node",
      "admission",
      "protocols/etcd",
      "protocols/redis",
      "protocols/memcached",
      "protocols/dynamodb",
      "dashboard",
    ],
    packages: ["node", "@prometheus-io/client"],
  },
  // A client like any other; its verbs that work on files load the server's code when they run.
  ctl: {
    level: 8,
    folders: ["wire", "client/transport", "tls", "protocols/redis", "protocols/dynamodb", "server"],
    packages: [
      "node",
      "age-encryption",
      "diff",
      "yargs",
      "@aws-sdk/client-s3",
      "@aws-sdk/lib-storage",
      "@aws-sdk/client-dynamodb",
    ],
  },
  testing: { level: 8, folders: ["peer", "storage", "server"], packages: ["node"] },
  cli: {
    level: 8,
    folders: [
      ...belowNode,
      "node",
      "net/http2",
      "tls",
      "admission",
      "client/transport",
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
  "state",
  "protocols/redis/commands",
  "protocols/memcached/commands",
  "protocols/dynamodb/commands",
];

/** Contracts that any folder at the same level or above may import types from. */
export const contracts: readonly string[] = [
  "storage/engine/engine.ts",
  "storage/wal/wal-contract.ts",
  "state/paging/contract.ts",
  "state/records/contract.ts",
  "state/mvcc/contract.ts",
  "state/watch/contract.ts",
  "net/http2/contract.ts",
  "node/handle.ts",
  "protocols/redis/export/change-lines.ts",
  "protocols/redis/inspection/shapes.ts",
  "state/apply/command.ts",
  "state/apply/operation.ts",
  "peer/contract.ts",
];

/**
 * Files that are imported by whoever needs them, and not with the index.ts of their folder: what is
 * loaded late, and what the dashboard's script has of base.
 */
export const directImports: readonly string[] = [
  "protocols/redis/rdb/saved-file.ts",
  "protocols/dynamodb/item-check.ts",
  "server/snapshot-files.ts",
  "server/scratch-member.ts",
  "base/bytes.ts",
  "base/node-version.ts",
  "base/metrics-text.ts",
  "base/text/text-file.ts",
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
