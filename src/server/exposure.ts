// Warns at the start of a store without users about who can read and change everything: whoever is
// on the network, through etcd's API, and with --cors=* any web page, through somebody's browser.

import type { Logger } from "../base/index.ts";
import { isLoopback } from "../net/listener/index.ts";
import type { TlsSettings } from "../tls/index.ts";
import type { ServerConfig } from "./config.ts";
import { isUnixSocket, type ServerUrl } from "./urls.ts";

export type ExposedConfig = Pick<
  ServerConfig,
  | "listenClientUrls"
  | "listenClientHttpUrls"
  | "listenRedisUrls"
  | "listenMemcachedUrls"
  | "listenDynamoDbUrls"
  | "dynamoDbOnClientUrls"
  | "clientTls"
  | "jsonGateway"
  | "corsOrigins"
>;

/** Logs a warning for each way in, with the flags that close it. */
export function warnOfExposure(config: ExposedConfig, logger: Logger): void {
  const { listenClientUrls, listenClientHttpUrls, listenRedisUrls, listenMemcachedUrls } = config;
  const open = [
    ...listenClientUrls,
    ...listenClientHttpUrls,
    ...listenRedisUrls,
    ...listenMemcachedUrls,
    ...config.listenDynamoDbUrls,
  ].filter((url) => !isUnixSocket(url) && !asksForCertificate(url, config.clientTls));
  const reachable = open.filter(({ host }) => host !== "localhost" && !isLoopback(host));
  if (reachable.length > 0) {
    logger.warn(
      {
        addresses: reachable.map(({ text }) => text),
        "close-with": "etcdctl auth enable, or --client-cert-auth --trusted-ca-file=FILE",
      },
      "there are no users: whoever reaches these addresses can read and change every key",
    );
  }
  // Where HTTP has addresses of its own, the others serve protocols that no page can speak.
  const httpUrls = listenClientHttpUrls.length > 0 ? listenClientHttpUrls : listenClientUrls;
  const forPages = [
    ...(config.jsonGateway || config.dynamoDbOnClientUrls ? httpUrls : []),
    ...config.listenDynamoDbUrls,
  ];
  if (open.some((url) => forPages.includes(url)) && config.corsOrigins.includes("*")) {
    logger.warn(
      { "close-with": "--cors=ORIGIN in place of *" },
      "there are no users: any web page can read and change every key through a browser that " +
        "reaches this member",
    );
  }
}

export function asksForCertificate({ scheme }: ServerUrl, tls: TlsSettings | undefined): boolean {
  return (
    scheme === "https" && tls !== undefined && (tls.clientCertAuth || tls.trustedCaFile !== "")
  );
}
