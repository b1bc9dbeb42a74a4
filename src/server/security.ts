// Opens the certificates and keys of a server. Nothing is written before all given files have been
// found valid.

import { mkdirSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { type JwtOptions, JwtTokens } from "../admission/index.ts";
import { ConfigError, type Logger, type MetricsRegistry } from "../base/index.ts";
import { type PeerTransport, tcpTransport, tlsTransport, withStaleAnswers } from "../peer/index.ts";
import type { ClientTls } from "../net/listener/index.ts";
import type { MemberDisk } from "../storage/index.ts";
import {
  addressRefusal,
  systemResolver,
  TlsCredentials,
  type TlsSettings,
  withSelfSigned,
} from "../tls/index.ts";
import { clientListenUrls, type ServerConfig } from "./config.ts";
import { isUnixSocket } from "./urls.ts";

const peerResolver = {
  addressesOf: withStaleAnswers((name) => systemResolver.addressesOf(name)),
  namesOf: withStaleAnswers((address) => systemResolver.namesOf(address)),
};

export interface Security {
  /** Of the ports of clients; undefined where there is no TLS. */
  readonly clientTls: ClientTls | undefined;
  readonly peerTransport: PeerTransport;
  /** By role, without those that the member makes itself. */
  readonly certificates: Readonly<Record<string, TlsCredentials | undefined>>;
  /** Signs and verifies tokens; undefined for simple ones. */
  readonly jwt: JwtTokens | undefined;
  /** There is no data of this member yet. */
  readonly isFirstStart: boolean;
}

/** Throws ConfigError or StorageError, in words for the operator. */
export async function openSecurity(
  config: ServerConfig,
  disk: MemberDisk,
  logger: Logger,
): Promise<Security> {
  const jwt = config.jwt && (await openJwt(config.jwt));
  const given = [config.clientTls, config.peerTls].map((settings) =>
    settings === undefined || settings.auto ? undefined : new TlsCredentials(settings, logger),
  );
  const isFirstStart = !(await disk.hasData());
  if (config.dataDir !== "") {
    makeParent(config.dataDir);
  }
  const client =
    given[0] ?? (await selfSigned(config, config.clientTls, clientHosts(config), logger));
  const peer = given[1] ?? (await selfSigned(config, config.peerTls, peerHosts(config), logger));
  return {
    clientTls: client && toClientTls(client, logger),
    peerTransport:
      peer === undefined
        ? tcpTransport
        : peerTransport(peer, config.peerTls?.skipAddressCheck ?? false, logger),
    certificates: { client: given[0], peer: given[1] },
    jwt,
    isFirstStart,
  };
}

/** Links between members outlive their certificates, so a cluster seems well until a restart. */
export function registerCertificates(registry: MetricsRegistry, { certificates }: Security): void {
  const ends = registry.gaugeFamily(
    "quorate_certificate_expiry_timestamp_seconds",
    "The Unix time at which a given certificate expires, or one of its issuers; 0 without one.",
    ["role"],
  );
  registry.onCollect(() => {
    for (const [role, credentials] of Object.entries(certificates)) {
      ends.with(role).set((credentials?.notAfter().getTime() ?? 0) / 1_000);
    }
  });
}

async function openJwt(options: JwtOptions): Promise<JwtTokens> {
  try {
    return await JwtTokens.open(options, () => Date.now());
  } catch (error) {
    throw new ConfigError(`--auth-token: ${(error as Error).message}`);
  }
}

/** The folders above the data directory; the directory itself is made, and owned, by storage. */
function makeParent(dataDir: string): void {
  try {
    mkdirSync(dirname(resolve(dataDir)), { recursive: true });
  } catch (error) {
    throw new ConfigError(`cannot make the data directory: ${(error as Error).message}`);
  }
}

async function selfSigned(
  { dataDir, selfSignedValidityYears }: ServerConfig,
  settings: TlsSettings | undefined,
  hosts: readonly string[],
  logger: Logger,
): Promise<TlsCredentials | undefined> {
  if (settings === undefined) {
    return undefined;
  }
  const options = { dataDir, hosts, validityYears: selfSignedValidityYears };
  return new TlsCredentials(await withSelfSigned(settings, options, logger), logger);
}

function clientHosts(config: ServerConfig): string[] {
  const listened = clientListenUrls(config).filter((url) => !isUnixSocket(url));
  return hostsOf(listened, config.advertiseClientUrls);
}

function peerHosts({ listenPeerUrls, advertisePeerUrls }: ServerConfig): string[] {
  return hostsOf(listenPeerUrls, advertisePeerUrls);
}

function hostsOf(
  listened: readonly { readonly host: string }[],
  advertised: readonly string[],
): string[] {
  const reachable = advertised.filter((url) => !url.startsWith("unix"));
  const names = reachable.map((url) => new URL(url).hostname.replace(/^\[(.*)\]$/, "$1"));
  return [...new Set([...listened.map(({ host }) => host), ...names])].sort();
}

/** How a port of clients uses its certificates. */
export function toClientTls(credentials: TlsCredentials, logger: Logger): ClientTls {
  return {
    serverOptions: () => credentials.serverOptions(),
    refusal: (socket) => {
      credentials.closeWhenRevoked(socket);
      return credentials.refusal(socket);
    },
    onRefused: refusalLog(logger, "rejected connection on client endpoint"),
  };
}

/** How members reach each other with these certificates. */
export function peerTransport(
  credentials: TlsCredentials,
  skipAddressCheck: boolean,
  logger: Logger,
): PeerTransport {
  return tlsTransport({
    serverOptions: () => credentials.serverOptions(),
    clientOptions: (host) => credentials.clientOptions(host),
    plainClientOptions: (host) => credentials.plainClientOptions(host),
    onSecured: (socket) => credentials.closeWhenRevoked(socket),
    refusal: async (socket) => {
      const certificate = socket.getPeerX509Certificate();
      return certificate === undefined || skipAddressCheck
        ? credentials.refusal(socket)
        : (credentials.refusal(socket) ??
            addressRefusal(certificate, socket.remoteAddress ?? "", peerResolver));
    },
    onRefused: refusalLog(logger, "rejected connection on peer endpoint"),
  });
}

/** Lines a second that unauthenticated clients can put into the log. */
const refusalLinesMax = 10;

function refusalLog(logger: Logger, message: string): (from: string, reason: string) => void {
  let second = 0;
  let lines = 0;
  return (from, reason) => {
    const now = Math.floor(performance.now() / 1000);
    lines = now === second ? lines + 1 : 1;
    second = now;
    if (lines <= refusalLinesMax) {
      logger.warn({ "remote-addr": from, error: reason }, message);
    }
  };
}
