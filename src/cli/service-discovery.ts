// Lets the first members find each other through another etcd or Quorate (--discovery-endpoints and
// --discovery-token), by etcd's v3 discovery protocol (server/etcdserver/api/v3discovery):
//
//   /_etcd/registry/TOKEN/_config/size    the number of members, written by the operator
//   /_etcd/registry/TOKEN/members/ID      "name=url,name=url" of a member, written by itself
//
// The members are those whose keys were created first. Later ones are refused. Failed calls are
// repeated without a limit, as in etcd. Only the first start of a member uses discovery.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { fromUtf8, type Logger, utf8 } from "../base/index.ts";
import type * as Clients from "../client/transport/index.ts";
import { deriveMemberId } from "../node/index.ts";
import { type InitialMember, parseInitialCluster } from "../server/index.ts";
import { ConfigError } from "./config/config-error.ts";
import type { ServiceDiscovery } from "./config/discovery-config.ts";

const registry = "/_etcd/registry";
/** While other members are awaited, milliseconds. */
const pollMs = 500;
const retryMsMin = 1_000;
const retryMsMax = 16_000;

export interface DiscoveredSelf {
  readonly name: string;
  readonly peerUrls: readonly string[];
}

interface Registered {
  readonly key: string;
  readonly value: string;
}

/** Loaded when it is needed, since grpc-js would delay every start. */
function clients(): typeof Clients {
  return createRequire(import.meta.url)("quorate/client") as typeof Clients;
}

/** Registers this member and waits until all are there. Throws ConfigError. */
export async function joinByDiscovery(
  service: ServiceDiscovery,
  self: DiscoveredSelf,
  logger: Logger,
): Promise<InitialMember[]> {
  const client = connectOrRefuse(service);
  try {
    return await new Registry(client, service.token, self, logger).join();
  } finally {
    client.close();
  }
}

class Registry {
  readonly #client: Clients.Client;
  readonly #prefix: string;
  readonly #self: DiscoveredSelf;
  readonly #ownKey: string;
  readonly #logger: Logger;

  constructor(client: Clients.Client, token: string, self: DiscoveredSelf, logger: Logger) {
    this.#client = client;
    this.#prefix = `${registry}/${token}`;
    this.#self = self;
    this.#ownKey = `${this.#prefix}/members/${deriveMemberId(self.peerUrls, token).toString(16)}`;
    this.#logger = logger;
  }

  async join(): Promise<InitialMember[]> {
    const size = await this.#trying("read the cluster's size", () => this.#size());
    this.#checkIsAmongFirst(await this.#trying("read the members", () => this.#members()), size);
    const value = this.#self.peerUrls.map((url) => `${this.#self.name}=${url}`).join(",");
    await this.#trying("register this member", () =>
      this.#client.put({ key: utf8(this.#ownKey), value: utf8(value) }),
    );
    const members = await this.#awaitMembers(size);
    this.#logger.info({ members }, "discovery has found all members");
    return this.#clusterOf(members);
  }

  async #awaitMembers(size: number): Promise<string[]> {
    let known = -1;
    for (;;) {
      const members = await this.#trying("read the members", () => this.#members());
      this.#checkIsAmongFirst(members, size);
      if (members.length >= size) {
        return members.slice(0, size).map(({ value }) => value);
      }
      if (members.length !== known) {
        known = members.length;
        this.#logger.info({ size, found: known }, "discovery waits for the other members");
      }
      await sleep(pollMs);
    }
  }

  async #size(): Promise<number> {
    const { kvs } = await this.#client.range({ key: utf8(`${this.#prefix}/_config/size`) });
    const text = kvs[0] === undefined ? undefined : fromUtf8(kvs[0].value);
    if (text === undefined) {
      throw new ConfigError("discovery: size key not found");
    }
    if (!/^[1-9]\d{0,5}$/.test(text)) {
      throw new ConfigError("discovery: size key is bad");
    }
    return Number(text);
  }

  /** In the order of their creation; what does not say who it is does not count. */
  async #members(): Promise<Registered[]> {
    const range = clients().prefixRange(`${this.#prefix}/members/`);
    const { kvs } = await this.#client.range(range);
    return kvs
      .toSorted((a, b) => a.createRevision - b.createRevision)
      .map(({ key, value }) => ({ key: fromUtf8(key), value: fromUtf8(value).trim() }))
      .filter(({ value }) => value.includes("="));
  }

  #checkIsAmongFirst(members: readonly Registered[], size: number): void {
    const position = members.findIndex(({ key }) => key === this.#ownKey);
    if (position >= size || (position < 0 && members.length >= size)) {
      throw new ConfigError("discovery: cluster is full");
    }
  }

  #clusterOf(values: readonly string[]): InitialMember[] {
    const text = values.join(",");
    let members: InitialMember[];
    try {
      members = parseInitialCluster(text);
    } catch (error) {
      throw new ConfigError(`discovery: invalid peer URL (${(error as Error).message})`);
    }
    const urls = members.flatMap(({ peerUrls }) => peerUrls);
    if (new Set(urls).size < urls.length || members.length < values.length) {
      throw new ConfigError(`discovery cluster ${text} has duplicate url`);
    }
    return members;
  }

  /** Until it succeeds, but for what no attempt can change. */
  async #trying<T>(what: string, attempt: () => Promise<T>): Promise<T> {
    for (let retryMs = retryMsMin; ; retryMs = Math.min(2 * retryMs, retryMsMax)) {
      try {
        return await attempt();
      } catch (error) {
        if (!(error instanceof clients().ClientError)) {
          throw error;
        }
        this.#logger.warn({ reason: error.message, retryMs }, `discovery could not ${what}`);
        await sleep(retryMs);
      }
    }
  }
}

/** A refusal of certificates names the flag. */
function connectOrRefuse(service: ServiceDiscovery): Clients.Client {
  try {
    return clients().connect(clientOptions(service));
  } catch (error) {
    if (error instanceof TypeError) {
      const flags = { ca: "cacert", certificate: "cert", privateKey: "key" } as const;
      const text = error.message.replaceAll(
        /tls\.(ca|certificate|privateKey)\b/g,
        (_, option: keyof typeof flags) => `--discovery-${flags[option]}`,
      );
      throw new ConfigError(text);
    }
    throw error;
  }
}

function clientOptions(service: ServiceDiscovery): Parameters<typeof Clients.connect>[0] {
  const { caFile, certFile, keyFile, insecureTransport, insecureSkipVerify } = service;
  const isSecure = !insecureTransport || insecureSkipVerify || `${caFile}${certFile}` !== "";
  if (isSecure && (certFile === "") !== (keyFile === "")) {
    throw new ConfigError("give both --discovery-cert and --discovery-key, or neither");
  }
  const read = (path: string): Uint8Array | undefined => {
    try {
      return path === "" ? undefined : readFileSync(path);
    } catch (error) {
      throw new ConfigError(`cannot read a file for discovery: ${(error as Error).message}`);
    }
  };
  return {
    endpoints: service.endpoints,
    callTimeoutMs: service.requestTimeoutMs,
    dialTimeoutMs: service.dialTimeoutMs,
    pingIntervalMs: service.keepAliveMs,
    pingTimeoutMs: service.keepAliveTimeoutMs,
    auth: service.user === "" ? undefined : { username: service.user, password: service.password },
    tls: isSecure
      ? {
          ca: read(caFile),
          certificate: read(certFile),
          privateKey: read(keyFile),
          insecureSkipVerify,
        }
      : undefined,
  };
}
