// Assembles a server from a ServerConfig: disk, node, links, services and client port. No other
// file knows all of them.

import "./check-node-version.ts";
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { type Api, createApi } from "../protocols/etcd/index.ts";
import { QuorateError, requestOverheadBytes, SeededRng, system } from "../base/index.ts";
import { PrometheusRegistry } from "./metrics/prometheus-registry.ts";
import type { Logger, Rng } from "../base/index.ts";
import { createGrpcServer } from "../net/http2/index.ts";
import type { GrpcServer, GrpcServerOptions } from "../net/http2/index.ts";
import { createPeerHttpServer } from "./http/peer-routes.ts";
import { createHttpFrontEnd, type HttpFrontEnd } from "./http/routes.ts";
import type { HttpVersions } from "./http/versions.ts";
import { AutoCompaction, openMember, peerMetrics, QuorateNode } from "../node/index.ts";
import type { NodeConfig, NodeStatus, OpenedMember } from "../node/index.ts";
import { TcpPeerNetwork } from "../peer/index.ts";
import type { PeerTransport } from "../peer/index.ts";
import { Admission } from "../admission/index.ts";
import { diskAt, type MemberDisk, MemoryDisk } from "../storage/index.ts";
import { type HeldPeerPort, holdPeerPort, withBoundPorts } from "./bound-urls.ts";
import { ClientPorts, httpOptionsOf, isSplit } from "./client-ports.ts";
import { makeKeyspaceFrontEnds } from "./keyspace-front-ends.ts";
import { preloadFiles } from "./preload-files.ts";
import type { InitialMember, ServerConfig } from "./config.ts";
import { dashboardOptions } from "./dashboard.ts";
import { dynamoDbOptions } from "./dynamodb.ts";
import { warnOfExposure } from "./exposure.ts";
import { registerGates } from "./feature-gates.ts";
import { drainWrites, drainWritesMs } from "./drain-writes.ts";
import { registeredOperations } from "./operations.ts";
import { PeerProtection } from "./peer-protection.ts";
import { checkPorts } from "./port-check.ts";
import { openSecurity, registerCertificates, type Security } from "./security.ts";
import { StoppableClock } from "./stoppable-clock.ts";
import { quorateVersion } from "./version.ts";
import { defaultQuotaBytes } from "./default-sizes.ts";

/** Streams do not end by themselves: they are ended this long after clients are told to go. */
const streamsMs = 500;
/** How long clients may take to read their last answers, milliseconds. */
const lastRepliesMs = 1_500;

/** What differs between the ways to run a server. */
export interface ServerParts {
  /** The configuration's directory, or new memory if it has none, unless given. */
  readonly disk?: MemberDisk | undefined;
  /** Stands between the member and its transport. */
  readonly wrapTransport?: ((transport: PeerTransport) => PeerTransport) | undefined;
  /** Finds the first members on a first start, when the configuration does not name them. */
  readonly findMembers?: (() => Promise<readonly InitialMember[]>) | undefined;
  /** Gives up starting. */
  readonly signal?: AbortSignal | undefined;
}

/** Resolves once it serves clients. Rejects with ConfigError, StorageError or ListenError. */
export async function startServer(
  given: ServerConfig,
  logger: Logger,
  parts: ServerParts = {},
): Promise<MemberServer> {
  await checkPorts(given);
  preloadFiles();
  const own = given.dataDir === "" ? new MemoryDisk() : diskAt(given.dataDir, given.walDir);
  const disk = parts.disk ?? own;
  const security = await openSecurity(given, disk, logger);
  const wrap = parts.wrapTransport ?? ((transport) => transport);
  const held = await holdPeerPort(given, wrap(security.peerTransport));
  try {
    return await startHeld(held, disk, security, logger, parts);
  } finally {
    await held.release();
  }
}

async function startHeld(
  { config, transport, wasChosen }: HeldPeerPort,
  disk: MemberDisk,
  security: Security,
  logger: Logger,
  { findMembers, signal }: ServerParts,
): Promise<MemberServer> {
  const rng = new SeededRng(randomBytes(6).readUIntBE(0, 6));
  const { isFirstStart } = security;
  // A chosen port says nothing about whose data it is.
  const named = wasChosen && !isFirstStart ? [] : config.initialCluster;
  const found = findMembers !== undefined && isFirstStart ? findMembers() : named;
  const members = await orAborted(found, signal);
  const member = await openMember(
    disk,
    config.name,
    {
      members,
      token: config.initialClusterToken,
      state: config.initialClusterState,
      forceNewCluster: config.forceNewCluster,
      transport,
      logger,
    },
    rng,
    {
      memoryBudgetBytes: config.memoryBudgetBytes,
      progressNotifyIntervalMs: config.watchProgressNotifyIntervalMs,
      rng,
      operations: registeredOperations,
    },
  );
  const own = { ...security, peerTransport: transport };
  const quotaBytes = defaultQuotaBytes(disk.path);
  const { dataQuotaBytes = quotaBytes, tableQuotaBytes = quotaBytes } = config;
  const server = new MemberServer(
    { ...config, dataQuotaBytes, tableQuotaBytes },
    logger,
    member,
    rng,
    own,
  );
  const giveUp = (): void => {
    // Whoever started it hears of a failure below.
    server.stop().catch(() => undefined);
  };
  signal?.addEventListener("abort", giveUp, { once: true });
  try {
    signal?.throwIfAborted();
    await server.start();
    if (wasChosen && !isFirstStart) {
      await server.publishPeerUrls();
    }
  } catch (error) {
    await server.stop();
    signal?.throwIfAborted();
    throw error;
  } finally {
    signal?.removeEventListener("abort", giveUp);
  }
  return server;
}

/** What `work` gives, unless `signal` gives up before; `work` must not leave anything behind. */
async function orAborted<T>(work: T | Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) {
    return work;
  }
  signal.throwIfAborted();
  const aborted = new Promise<never>((_resolve, reject) => {
    signal.addEventListener("abort", () => reject(signal.reason), { once: true });
  });
  aborted.catch(() => undefined);
  return Promise.race([work, aborted]);
}

export class MemberServer {
  /** Resolves when the node has stopped by itself, with the reason. */
  readonly failed: Promise<Error>;
  readonly #config: ServerConfig;
  readonly #logger: Logger;
  readonly #clock = new StoppableClock();
  readonly #node: QuorateNode;
  readonly #network: TcpPeerNetwork;
  readonly #peerProtection: PeerProtection;
  readonly #admission: Admission;
  readonly #api: Api;
  readonly #http: HttpFrontEnd;
  readonly #grpc: GrpcServer;
  readonly #ports: ClientPorts;
  readonly #versions: HttpVersions;
  readonly #compaction: AutoCompaction | undefined;
  #clientUrls: readonly string[];
  #stopping: Promise<void> | undefined;

  constructor(
    config: ServerConfig,
    logger: Logger,
    member: OpenedMember,
    rng: Rng,
    security: Security,
  ) {
    this.#config = config;
    this.#logger = logger;
    this.#clientUrls = config.advertiseClientUrls;
    this.#versions = {
      etcdServer: config.emulatedVersion,
      etcdCluster: storageVersionOf(config.emulatedVersion),
      storage: storageVersionOf(config.emulatedVersion),
      quorate: quorateVersion(),
    };
    const registry = new PrometheusRegistry();
    registerGates(registry, config.featureGates);
    registerCertificates(registry, security);
    const { promise: failed, resolve: fail } = Promise.withResolvers<Error>();
    this.failed = failed;
    this.#peerProtection = this.#makePeerProtection(registry, security);
    this.#network = this.#makeNetwork(member, rng, registry, security);
    this.#node = this.#makeNode(member, rng, registry, fail);
    this.#admission = this.#makeAdmission(security, registry);
    const { buffered, largeReplies, requestWaits } = this.#admission.memory;
    this.#api = this.#makeApi(rng, registry);
    this.#http = createHttpFrontEnd({
      buffered,
      requestWaits,
      handle: this.#node,
      metrics: registry,
      logger,
      versions: this.#versions,
      bodyBytesMax: httpBodyBytesMax(config),
      gateway: config.jsonGateway
        ? { services: this.#api.services, onCallEnd: this.#api.onCallEnd, buffered, largeReplies }
        : undefined,
      dashboard: dashboardOptions(config, this.#admission, () => redisCommands),
      dynamoDb: dynamoDbOptions(config, this.#admission, registry),
      access: {
        corsOrigins: config.corsOrigins,
        hostNames: config.hostNamesAllowed,
        ownUrls: config.advertiseClientUrls,
      },
    });
    const grpcOptions = { ...this.#grpcOptions(), buffered, largeReplies, requestWaits };
    this.#grpc = createGrpcServer(config.grpcServer, grpcOptions);
    this.#api.registerOn(this.#grpc);
    const { clientTls: tls } = security;
    const http = this.#http;
    const { redis, memcached, redisCommands } = makeKeyspaceFrontEnds(config, {
      node: this.#node,
      admission: this.#admission,
      clock: this.#clock,
      rng,
      registry,
      refusedConnections: () => this.#ports.refusedConnections,
    });
    const parts = { grpc: this.#grpc, grpcOptions, http, redis, memcached, tls, buffered, logger };
    this.#ports = new ClientPorts(config, parts);
    this.#compaction =
      config.autoCompaction === undefined
        ? undefined
        : new AutoCompaction(config.autoCompaction, this.#node, this.#clock, logger);
  }

  async start(): Promise<void> {
    this.#peerProtection.start();
    const { advertiseClientUrls, listenClientUrls, featureGates: gates } = this.#config;
    // Clients come only when the check, if one is asked for, is over.
    const isChecked = gates.get("InitialCorruptCheck") === true;
    const early = isChecked ? undefined : await this.#ports.listen();
    if (early !== undefined) {
      this.#clientUrls = withBoundPorts(advertiseClientUrls, listenClientUrls, early);
    }
    // While the member looks for its leader; once more when all of the log is applied.
    this.#admission.expectLogins();
    await this.#node.start();
    this.#compaction?.start();
    await this.#node.untilReady();
    this.#admission.expectLogins();
    if (this.#stopping !== undefined) {
      throw new QuorateError("stopped");
    }
    if (isChecked) {
      await this.#node.checkAgainstOthers();
    }
    const got = early ?? (await this.#ports.listen());
    this.#clientUrls = withBoundPorts(advertiseClientUrls, listenClientUrls, got);
    const listened = listenClientUrls.map((url) => url.text);
    this.#logger.info(
      { clients: withBoundPorts(listened, listenClientUrls, got) },
      "ready to serve client requests",
    );
    if (!this.#node.auth.enabled) {
      warnOfExposure(this.#config, this.#logger);
    }
  }

  /** As advertised, with the ports that were got. */
  get clientUrls(): readonly string[] {
    return this.#clientUrls;
  }

  get dynamoDbUrls(): readonly string[] {
    return this.#ports.dynamoDbUrls;
  }

  get peerUrls(): readonly string[] {
    return this.#config.advertisePeerUrls;
  }

  status(): NodeStatus {
    return this.#node.status();
  }

  /** Hands leadership over, finishes what is under way and closes everything. Idempotent. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  /**
   * Ends at once, as if the process had been killed: nothing is finished, handed over or told. The
   * disk must have been severed (MemoryDisk.sever), or what is under way could still write.
   */
  kill(): Promise<void> {
    this.#stopping ??= this.#kill();
    return this.#stopping;
  }

  /** The member list gets the peer URLs of this start, if this member is alone on it. */
  async publishPeerUrls(): Promise<void> {
    const { memberId } = this.#node.status();
    const members = await this.#node.read(system, true, (state) => state.members());
    const [self] = members;
    const isAlone = members.length === 1 && self?.id === memberId;
    if (isAlone && self.peerUrls.join(",") !== this.peerUrls.join(",")) {
      await this.#node.members.update(memberId, this.peerUrls);
    }
  }

  /**
   * Leadership goes first, while everything still works: clients are sent away only when there is a
   * leader to go to, and what they have asked for by then is answered.
   */
  async #stop(): Promise<void> {
    this.#peerProtection.stop();
    this.#compaction?.stop();
    this.#api.shutdown();
    this.#admission.close();
    await this.#node.handOver();
    this.#http.close();
    const drained = this.#ports.close(streamsMs + drainWritesMs + lastRepliesMs);
    await Promise.race([drained, sleep(streamsMs, undefined, { ref: false })]);
    await drainWrites(() => this.#node.status().pendingProposals, this.failed);
    this.#api.endStreams();
    await this.#node.stop();
    await Promise.race([drained, sleep(lastRepliesMs, undefined, { ref: false })]);
    await this.#ports.abort();
  }

  async #kill(): Promise<void> {
    this.#clock.stop();
    this.#compaction?.stop();
    this.#http.close();
    const closed = Promise.all([this.#network.close(), this.#ports.abort()]);
    this.#api.shutdown();
    this.#admission.close();
    await closed;
  }

  #makeAdmission(security: Security, registry: PrometheusRegistry): Admission {
    const config = this.#config;
    return new Admission({
      handle: this.#node,
      clock: this.#clock,
      logger: this.#logger,
      requestBytesMax: config.requestSizeBytesMax,
      registry,
      slowRequestMs: config.slowRequestMs,
      requestsPerSecondMax: config.requestsPerSecondMax,
      jwt: security.jwt,
      certificateUsers: config.clientTls?.clientCertAuth ?? false,
      protectedMode: config.protectedMode,
      bcryptCost: config.bcryptCost,
    });
  }

  #makeApi(rng: Rng, registry: PrometheusRegistry): Api {
    const config = this.#config;
    return createApi({
      admission: this.#admission,
      clock: this.#clock,
      rng,
      logger: this.#logger,
      metrics: registry,
      etcdVersion: config.emulatedVersion,
      storageVersion: this.#versions.storage,
      txnOpsMax: config.txnOpsMax,
      electionTimeoutMs: config.electionTimeoutMs,
    });
  }

  #grpcOptions(): GrpcServerOptions {
    const config = this.#config;
    return {
      receiveMessageBytesMax: config.requestSizeBytesMax + requestOverheadBytes,
      httpBodyBytesMax: httpBodyBytesMax(config),
      concurrentStreamsMax: config.concurrentStreamsMax,
      extraStreamsMax: config.extraStreamsMax,
      keepAliveMinTimeMs: config.keepAliveMinTimeMs,
      keepAliveIntervalMs: config.keepAliveIntervalMs,
      keepAliveTimeoutMs: config.keepAliveTimeoutMs,
      onCallEnd: this.#api.onCallEnd,
      logger: this.#logger,
      onTraffic: this.#api.onTraffic,
      ...(isSplit(config) ? undefined : httpOptionsOf(this.#http)),
    };
  }

  #makeNode(
    { clusterId, memberId, disk, opened, isNewCluster }: OpenedMember,
    rng: Rng,
    registry: PrometheusRegistry,
    fail: (error: Error) => void,
  ): QuorateNode {
    const config = this.#config;
    const clientUrls = (): readonly string[] => this.#clientUrls;
    const nodeConfig: NodeConfig = {
      name: config.name,
      clusterId,
      memberId,
      // Published once the node starts, when the ports are known.
      get clientUrls() {
        return clientUrls();
      },
      heartbeatIntervalMs: config.heartbeatIntervalMs,
      electionTimeoutMs: config.electionTimeoutMs,
      electionTickAdvance: config.initialElectionTickAdvance,
      leaseReads: config.leaseReads,
      snapshotCount: config.snapshotCountEntries,
      catchUpEntries: config.snapshotCatchUpEntries,
      requestSizeBytesMax: config.requestSizeBytesMax,
      operationSizeBytesMax: config.operationSizeBytesMax,
      quotaBytes: config.quotaBytes,
      quotaCompactionRetentionMs: config.quotaCompactionRetentionMs,
      trashRetentionMs: config.trashRetentionMs,
      dataQuotaBytes: config.dataQuotaBytes,
      tableQuotaBytes: config.tableQuotaBytes,
      evictionPolicy: config.evictionPolicy,
      authTokenTtlMs: config.authTokenTtlMs,
      memoryBudgetBytes: config.memoryBudgetBytes,
      progressNotifyIntervalMs: config.watchProgressNotifyIntervalMs,
      learnersMax: config.learnersMax,
      strictReconfiguration: config.strictReconfiguration,
      corruptionCheck: {
        everyMs: config.corruptCheckMs,
        afterCompactionMs: config.compactHashCheckMs,
      },
      scrub: true,
      isNewCluster,
      promoteLearners: config.featureGates.get("AutoPromoteLearners") === true,
      slowApplyMs: config.slowApplyMs,
    };
    const network = this.#network;
    const devices = { clock: this.#clock, rng, logger: this.#logger, disk, network };
    return new QuorateNode(nodeConfig, devices, opened, registry, (error) =>
      fail(error instanceof Error ? error : new Error(String(error))),
    );
  }

  #makePeerProtection(registry: PrometheusRegistry, security: Security): PeerProtection {
    return new PeerProtection(this.#config, {
      node: () => this.#node,
      network: () => this.#network,
      transport: security.peerTransport,
      clock: this.#clock,
      logger: this.#logger,
      registry,
    });
  }

  #makeNetwork(
    { clusterId, memberId }: OpenedMember,
    rng: Rng,
    registry: PrometheusRegistry,
    security: Security,
  ): TcpPeerNetwork {
    return new TcpPeerNetwork({
      clusterId,
      memberId,
      listenUrls: this.#config.listenPeerUrls.map((url) => url.text),
      clock: this.#clock,
      rng,
      logger: this.#logger,
      metrics: peerMetrics(registry, memberId),
      http: createPeerHttpServer(() => this.#node, this.#versions),
      transport: security.peerTransport,
      dialback: this.#peerProtection,
    });
  }
}

/** "3.6.7" stores as "3.6.0". */
function storageVersionOf(version: string): string {
  return `${version.split(".").slice(0, 2).join(".")}.0`;
}

/** Keys and values come in base64. */
function httpBodyBytesMax({ requestSizeBytesMax }: ServerConfig): number {
  return Math.ceil((requestSizeBytesMax * 4) / 3) + requestOverheadBytes;
}
