// Checks the options of an embedder and turns them into a ServerConfig. Defaults are those of the
// `quorate` command, except that addresses are on loopback with free ports.

import { ConfigError, type Logger, suggest } from "../base/index.ts";
import { isTlsConfigured, readTlsShape, type TlsRole, type TlsSettings } from "../tls/index.ts";
import {
  type AutoCompaction,
  checkTimes,
  type ClusterConfig,
  type InitialMember,
  memoryBudgetBytesMin,
  extraStreamsDefault,
  operationSizeBytesDefault,
  quotaBytesDefault,
  quotaCompactionRetentionMsDefault,
  trashRetentionMsDefault,
  type ServerConfig,
} from "./config.ts";
import { featureGates } from "./feature-gates.ts";
import { wasFounded } from "../storage/index.ts";
import { defaultMemoryBudgetBytes } from "./default-sizes.ts";
import { checkAdvertisedUrls, parseUrls, type ServerUrl, toListenUrls } from "./urls.ts";

/** Paths of PEM files. They are read again when they change. */
export interface TlsFiles {
  readonly certFile: string;
  readonly keyFile: string;
  /** Certificate authorities. If given, callers must have a certificate from one of them. */
  readonly trustedCaFile?: string | undefined;
}

/** The first members of a cluster, or all members when one joins. */
export interface ClusterOptions {
  /** Peer URLs by name, including those of this member. */
  readonly members: Readonly<Record<string, string | readonly string[]>>;
  /** "new" by default; "existing" for a member that was added to a running cluster. */
  readonly state?: "new" | "existing" | undefined;
  /** Distinguishes clusters whose members have the same addresses. */
  readonly token?: string | undefined;
}

/** Exactly one of `dataDir` and `memory` must be given. */
export interface NodeOptions {
  /** "default" by default. */
  readonly name?: string | undefined;
  /** The data directory. It is created if it does not exist. */
  readonly dataDir?: string | undefined;
  /** Keeps all data in memory, until the process ends. */
  readonly memory?: boolean | undefined;
  /** Where clients connect; "http://127.0.0.1:0" by default. Port 0 means any free port. */
  readonly clientUrls?: string | readonly string[] | undefined;
  /** The addresses that the member list gives to clients, if they differ from `clientUrls`. */
  readonly advertiseClientUrls?: string | readonly string[] | undefined;
  /** True by default: `clientUrls` serve DynamoDB clients too. */
  readonly dynamoDb?: boolean | undefined;
  /** Further addresses, for DynamoDB clients alone; none by default. */
  readonly dynamoDbUrls?: string | readonly string[] | undefined;
  /**
   * Where members connect; "http://127.0.0.1:0" by default. Members of a cluster need a fixed port.
   */
  readonly peerUrls?: string | readonly string[] | undefined;
  /** The addresses that other members use, if they differ from `peerUrls`. */
  readonly advertisePeerUrls?: string | readonly string[] | undefined;
  /** By default the node is a cluster of its own. */
  readonly cluster?: ClusterOptions | undefined;
  /** Certificates for https URLs, for each kind of port. */
  readonly tls?:
    | { readonly client?: TlsFiles | undefined; readonly peer?: TlsFiles | undefined }
    | undefined;
  /**
   * True by default: without users, Redis, Memcached and DynamoDB clients are served only on
   * loopback or with a trusted certificate. With users, members that have no certificates are
   * verified by dialback.
   */
  readonly protectedMode?: boolean | undefined;
  /** Origins of foreign web pages that may call over HTTP; none by default, `["*"]` for all. */
  readonly corsOrigins?: readonly string[] | undefined;
  /**
   * Size of the data beyond which writes are refused (NOSPACE), bytes; 2 GiB by default, Infinity
   * for no limit.
   */
  readonly quotaBytes?: number | undefined;
  /**
   * When the data nears the quota, revisions older than this are removed, milliseconds; five
   * minutes by default, 0 never removes any.
   */
  readonly quotaCompactionRetentionMs?: number | undefined;
  /** For how long a flush or DeleteTable can be undone; an hour unless given, 0 for not at all. */
  readonly trashRetentionMs?: number | undefined;
  /**
   * Size of the DynamoDB tables beyond which writes that add to them are refused, bytes; by default
   * an eighth of the disk and at least 8 GiB, Infinity for no limit.
   */
  readonly tableQuotaBytes?: number | undefined;
  /** Memory for caches, bytes; by default a sixteenth of the machine's, 256 MiB to 1 GiB. */
  readonly memoryBudgetBytes?: number | undefined;
  /** 100 by default. */
  readonly heartbeatIntervalMs?: number | undefined;
  /** 1,000 by default; at least five heartbeats. */
  readonly electionTimeoutMs?: number | undefined;
  /** How much history is kept; all of it by default. */
  readonly autoCompaction?:
    | { readonly retentionMs: number }
    | { readonly retentionRevisions: number }
    | undefined;
  /** A logger with the interface of pino. By default nothing is logged. */
  readonly logger?: Logger | undefined;
  /** Cancels the start, since a member of a cluster waits for a quorum. It has no effect later. */
  readonly signal?: AbortSignal | undefined;
}

const known: ReadonlySet<string> = new Set<keyof NodeOptions>([
  "name",
  "dataDir",
  "memory",
  "clientUrls",
  "advertiseClientUrls",
  "dynamoDb",
  "dynamoDbUrls",
  "peerUrls",
  "advertisePeerUrls",
  "cluster",
  "tls",
  "protectedMode",
  "corsOrigins",
  "quotaBytes",
  "quotaCompactionRetentionMs",
  "tableQuotaBytes",
  "trashRetentionMs",
  "memoryBudgetBytes",
  "heartbeatIntervalMs",
  "electionTimeoutMs",
  "autoCompaction",
  "logger",
  "signal",
]);

const anyLoopbackPort = "http://127.0.0.1:0";

/** Throws ConfigError, which names the option. */
export function configOf(options: NodeOptions): ServerConfig {
  const unknownOption = Object.keys(options).find((key) => !known.has(key));
  if (unknownOption !== undefined) {
    throw new ConfigError(
      `startNode has no option "${unknownOption}"; it has ${[...known].join(", ")}`,
    );
  }
  const name = options.name ?? "default";
  const heartbeatIntervalMs = whole("heartbeatIntervalMs", options.heartbeatIntervalMs ?? 100);
  const electionTimeoutMs = whole("electionTimeoutMs", options.electionTimeoutMs ?? 1000);
  inWords(() => checkTimes(heartbeatIntervalMs, electionTimeoutMs));
  refuseMisspelt("tls", options.tls, ["client", "peer"], ["certFile", "keyFile"]);
  const clientTls = tlsOf("client", options.tls?.client);
  const peerTls = tlsOf("peer", options.tls?.peer);
  const cluster = clusterOf(options, name);
  checkSchemes("clientUrls", cluster.listenClientUrls, clientTls);
  checkSchemes("dynamoDbUrls", cluster.listenDynamoDbUrls, clientTls);
  checkSchemes("peerUrls", cluster.listenPeerUrls, peerTls);
  return {
    name,
    dataDir: dataDirOf(options),
    ...cluster,
    clientTls,
    peerTls,
    heartbeatIntervalMs,
    electionTimeoutMs,
    quotaBytes: quotaOf("quotaBytes", options.quotaBytes ?? quotaBytesDefault),
    tableQuotaBytes: tableQuotaOf(options.tableQuotaBytes),
    trashRetentionMs: whole(
      "trashRetentionMs",
      options.trashRetentionMs ?? trashRetentionMsDefault,
    ),
    quotaCompactionRetentionMs: whole(
      "quotaCompactionRetentionMs",
      options.quotaCompactionRetentionMs ?? quotaCompactionRetentionMsDefault,
    ),
    memoryBudgetBytes: budgetOf(options.memoryBudgetBytes),
    autoCompaction: compactionOf(options.autoCompaction),
    ...fixed,
    dynamoDbOnClientUrls: options.dynamoDb !== false,
    protectedMode: options.protectedMode !== false,
    corsOrigins: originsOf(options.corsOrigins ?? []),
  };
}

function originsOf(origins: readonly string[]): readonly string[] {
  if (!Array.isArray(origins)) {
    throw new ConfigError('corsOrigins must be a list, such as ["https://console.example"]');
  }
  return origins;
}

/** The defaults of the `quorate` command. A test compares them. */
const fixed = {
  selfSignedValidityYears: 1,
  hostNamesAllowed: ["*"],
  jwt: undefined,
  authTokenTtlMs: 300_000,
  bcryptCost: 10,
  initialElectionTickAdvance: true,
  snapshotCountEntries: 10_000,
  snapshotCatchUpEntries: 5_000,
  txnOpsMax: 128,
  requestSizeBytesMax: 1_572_864,
  operationSizeBytesMax: operationSizeBytesDefault,
  concurrentStreamsMax: 1_024,
  extraStreamsMax: extraStreamsDefault,
  connectionsMax: 16_384,
  connectionsPerAddressMax: 8_192,
  requestsPerSecondMax: 0,
  keepAliveMinTimeMs: 5_000,
  keepAliveIntervalMs: 7_200_000,
  keepAliveTimeoutMs: 20_000,
  watchProgressNotifyIntervalMs: 600_000,
  learnersMax: 1,
  strictReconfiguration: true,
  leaseReads: false,
  corruptCheckMs: 0,
  compactHashCheckMs: 60_000,
  walDir: undefined,
  slowApplyMs: 100,
  slowRequestMs: 300,
  featureGates: new Map(featureGates.map((gate) => [gate.name, gate.default])),
  forceNewCluster: false,
  jsonGateway: true,
  dashboard: "on",
  redisOnClientUrls: true,
  redisTopology: "any",
  dataQuotaBytes: undefined,
  evictionPolicy: "noeviction",
  memcachedOnClientUrls: true,
  grpcServer: "direct",
  emulatedVersion: "3.6.14",
} as const satisfies Partial<ServerConfig>;

function dataDirOf({ dataDir, memory = false }: NodeOptions): string {
  // In plain JavaScript, a "no" must not lead to a store that forgets everything.
  const isDenied = dataDir === undefined && /^(?:false|0|null|)$/.test(String(memory));
  if (memory === (dataDir !== undefined) || isDenied || dataDir === null) {
    throw new ConfigError("startNode needs one of dataDir and memory: true, and not both");
  }
  if (dataDir === "") {
    throw new ConfigError("dataDir must not be empty");
  }
  return dataDir ?? "";
}

function clusterOf(options: NodeOptions, name: string): ClusterConfig {
  const listenClientUrls = listenUrls("clientUrls", options.clientUrls ?? anyLoopbackPort);
  const listenPeerUrls = listenUrls("peerUrls", options.peerUrls ?? anyLoopbackPort);
  const advertisePeerUrls = advertised(
    "advertisePeerUrls",
    options.advertisePeerUrls ?? listenPeerUrls.map((url) => url.text),
  );
  const initialCluster = membersOf(options, name, advertisePeerUrls);
  if (initialCluster.length > 1 && listenPeerUrls.some(({ port }) => port === 0)) {
    throw new ConfigError("peerUrls must name the port of a member that has others beside it");
  }
  return {
    listenClientUrls,
    listenClientHttpUrls: [],
    listenMetricsUrls: [],
    listenRedisUrls: [],
    listenMemcachedUrls: [],
    listenDynamoDbUrls: [options.dynamoDbUrls ?? []]
      .flat()
      .flatMap((url) => listenUrls("dynamoDbUrls", url)),
    listenPeerUrls,
    advertiseClientUrls: advertised(
      "advertiseClientUrls",
      options.advertiseClientUrls ?? listenClientUrls.map((url) => url.text),
    ),
    advertisePeerUrls,
    initialCluster,
    initialClusterState: options.cluster?.state ?? "new",
    initialClusterToken: options.cluster?.token ?? "etcd-cluster",
  };
}

function membersOf(
  { cluster, dataDir }: NodeOptions,
  name: string,
  advertisePeerUrls: readonly string[],
): InitialMember[] {
  if (cluster === undefined) {
    return [{ name, peerUrls: advertisePeerUrls }];
  }
  const members = Object.entries(cluster.members)
    .map(([each, urls]) => ({
      name: each,
      peerUrls: advertised(`cluster.members.${each}`, urls),
    }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  // The data names the members from then on: this one may have moved, or joined later.
  if (dataDir !== undefined && wasFounded(dataDir)) {
    return members;
  }
  const own = members.find((member) => member.name === name);
  if (own === undefined) {
    throw new ConfigError(`cluster.members must hold this member, "${name}"`);
  }
  if (own.peerUrls.join(",") !== advertisePeerUrls.join(",")) {
    throw new ConfigError(
      `cluster.members.${name} (${own.peerUrls.join(",")}) must be the peer URLs that this member ` +
        `advertises (${advertisePeerUrls.join(",")})`,
    );
  }
  const urls = members.flatMap((member) => member.peerUrls);
  if (new Set(urls).size < urls.length) {
    throw new ConfigError("cluster.members must not name an address twice");
  }
  return members;
}

function listenUrls(option: string, given: string | readonly string[]): ServerUrl[] {
  const urls = named(option, () => toListenUrls(parseUrls([given].flat().join(","))));
  const socket = urls.find(({ scheme }) => scheme !== "http" && scheme !== "https");
  if (socket !== undefined) {
    throw new ConfigError(`${option}: cannot listen on ${socket.text}: no unix sockets here`);
  }
  return urls;
}

function advertised(option: string, given: string | readonly string[]): string[] {
  return named(option, () => {
    const urls = parseUrls([given].flat().join(","));
    checkAdvertisedUrls(urls);
    return urls.map((url) => url.text);
  });
}

function named<T>(option: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof ConfigError ? new ConfigError(`${option}: ${error.message}`) : error;
  }
}

function checkSchemes(
  option: string,
  urls: readonly ServerUrl[],
  tls: TlsSettings | undefined,
): void {
  const secure = urls.find(({ scheme }) => scheme === "https");
  if (secure !== undefined && tls === undefined) {
    const role = option === "peerUrls" ? "peer" : "client";
    throw new ConfigError(`${option}: ${secure.text} needs tls.${role}`);
  }
}

/**
 * Where none of `names` is given, one that is nearly the same, or one of `mistaken`, would leave
 * the node unprotected.
 */
function refuseMisspelt(
  option: string,
  given: object | undefined,
  names: readonly string[],
  mistaken: readonly string[],
): void {
  const keys = Object.keys(given ?? {});
  const wrong = keys.find((key) => mistaken.includes(key) || suggest(key, names) !== undefined);
  if (wrong !== undefined && !keys.some((key) => names.includes(key))) {
    throw new ConfigError(`${option} has no option "${wrong}"; use ${names.join(" or ")}`);
  }
}

function tlsOf(role: TlsRole, files: TlsFiles | undefined): TlsSettings | undefined {
  if (files === undefined) {
    return undefined;
  }
  refuseMisspelt(`tls.${role}`, files, ["trustedCaFile"], ["ca", "caFile"]);
  const settings: TlsSettings = {
    role,
    certFile: files.certFile,
    keyFile: files.keyFile,
    clientCertFile: "",
    clientKeyFile: "",
    trustedCaFile: files.trustedCaFile ?? "",
    crlFile: "",
    clientCertAuth: files.trustedCaFile !== undefined,
    allowedCommonNames: [],
    allowedHostNames: [],
    auto: false,
    skipAddressCheck: false,
    serverName: "",
    shape: readTlsShape("", "", []),
  };
  if (!isTlsConfigured(settings)) {
    throw new ConfigError(`tls.${role} needs certFile and keyFile`);
  }
  return settings;
}

function whole(option: string, value: number): number {
  if (!Number.isSafeInteger(value) || value < 0) {
    throw new ConfigError(`${option} must be a whole number that is not negative (is ${value})`);
  }
  return value;
}

function quotaOf(option: string, quotaBytes: number): number {
  if (quotaBytes !== Number.POSITIVE_INFINITY && whole(option, quotaBytes) === 0) {
    throw new ConfigError(`${option} must be above 0; Infinity for no limit`);
  }
  return quotaBytes;
}

function tableQuotaOf(quotaBytes: number | undefined): number | undefined {
  return quotaBytes !== undefined &&
    quotaOf("tableQuotaBytes", quotaBytes) === Number.POSITIVE_INFINITY
    ? 0
    : quotaBytes;
}

function budgetOf(memoryBudgetBytes: number = defaultMemoryBudgetBytes()): number {
  if (whole("memoryBudgetBytes", memoryBudgetBytes) < memoryBudgetBytesMin) {
    throw new ConfigError(
      `memoryBudgetBytes must be at least ${memoryBudgetBytesMin} (is ${memoryBudgetBytes})`,
    );
  }
  return memoryBudgetBytes;
}

function compactionOf(given: NodeOptions["autoCompaction"]): AutoCompaction | undefined {
  if (given === undefined) {
    return undefined;
  }
  return "retentionMs" in given
    ? {
        kind: "periodic",
        retentionMs: whole("autoCompaction.retentionMs", given.retentionMs),
      }
    : {
        kind: "revision",
        retentionRevisions: whole("autoCompaction.retentionRevisions", given.retentionRevisions),
      };
}

/** Names of flags and what they are here. */
const optionOfFlag: readonly (readonly [string, string])[] = [
  ["--heartbeat-interval", "heartbeatIntervalMs"],
  ["--election-timeout", "electionTimeoutMs"],
  ["--peer-cert-file", "tls.peer.certFile"],
  ["--peer-key-file", "tls.peer.keyFile"],
  ["--peer-trusted-ca-file", "tls.peer.trustedCaFile"],
  ["--cert-file", "tls.client.certFile"],
  ["--key-file", "tls.client.keyFile"],
  ["--trusted-ca-file", "tls.client.trustedCaFile"],
  ["--initial-cluster", "cluster.members"],
];

/** Replaces the names of flags in a message by those of an embedder's options. */
export function inEmbeddersWords(error: unknown): unknown {
  return error instanceof ConfigError
    ? new ConfigError(
        optionOfFlag.reduce((text, [flag, option]) => text.replaceAll(flag, option), error.message),
      )
    : error;
}

function inWords(check: () => void): void {
  try {
    check();
  } catch (error) {
    throw inEmbeddersWords(error);
  }
}
