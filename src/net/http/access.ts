// Decides which web pages may call over HTTP (CORS) and under which host names. The lists are those
// of etcd's access controller (server/embed/serve.go), but no foreign page is served unless listed.
//
// A page can point its own host name at a server that only the browser can reach (DNS rebinding).
// Its requests then look like those of the server's own page. So in plain HTTP a browser is served
// only under an address or a name that the operator has given, while programs may use any name.
// With TLS the certificate would not fit the page's name.

import { isIP } from "node:net";
import type { HttpReply } from "../http2/contract.ts";
import { type HttpRequest, errorReply } from "./reply.ts";

export interface AccessLists {
  /** Origins whose pages may call; `*` for all. */
  readonly corsOrigins: readonly string[];
  /** Host names that requests may be for; `*` for all. */
  readonly hostNames: readonly string[];
  /** The member's advertised client URLs, under whose names browsers may call. */
  readonly ownUrls: readonly string[];
}

type Headers = HttpReply["headers"];

export class AccessRules {
  readonly #origins: ReadonlySet<string>;
  readonly #hosts: ReadonlySet<string>;
  readonly #ownNames: ReadonlySet<string>;

  constructor({ corsOrigins, hostNames, ownUrls }: AccessLists) {
    const advertised = ownUrls.flatMap((url) => URL.parse(url)?.hostname ?? []);
    this.#ownNames = new Set([
      "localhost",
      ...advertised,
      ...hostNames.filter((name) => name !== "*"),
    ]);
    this.#origins = new Set(corsOrigins);
    this.#hosts = new Set(hostNames);
  }

  /** The error reply for a Host that is not allowed. */
  hostRefusal(request: HttpRequest): HttpReply | undefined {
    const host = hostOf(request.authority);
    if (request.peer.isEncrypted === true || this.#hosts.has("*") || this.#hosts.has(host)) {
      return undefined;
    }
    return errorReply(421, unknownHostText(host));
  }

  /** The error reply for an Origin that is not allowed. */
  pageRefusal(request: HttpRequest): HttpReply | undefined {
    const origin = request.header("origin") ?? this.#doubtfulOrigin(request);
    const isAllowed =
      origin === undefined ||
      this.#origins.has("*") ||
      this.#origins.has(origin) ||
      this.#isOwnPage(origin, request);
    return isAllowed
      ? undefined
      : errorReply(403, `Forbidden: the origin ${JSON.stringify(origin)} is not in --cors`);
  }

  /**
   * A browser names no origin when a page reads from its own. It sends Sec-Fetch-Site only to https
   * and loopback addresses, so never under a rebound name, and a page cannot set that header.
   */
  #doubtfulOrigin(request: HttpRequest): string | undefined {
    const isSafe =
      request.peer.isEncrypted === true || request.header("sec-fetch-site") !== undefined;
    return isBrowser(request.header("user-agent")) && !isSafe
      ? `http://${request.authority}`
      : undefined;
  }

  /** Whether the page came from this server, as the dashboard does, maybe through a proxy. */
  #isOwnPage(origin: string, request: HttpRequest): boolean {
    const { authority, peer } = request;
    if (request.header("sec-fetch-site") === "same-origin") {
      return true;
    }
    // WebSockets and older browsers do not send that.
    const host = hostOf(authority);
    const isNamed = isIP(host) !== 0 || this.#ownNames.has(host);
    const isSecure = peer.isEncrypted === true || request.header("x-forwarded-proto") === "https";
    return origin === `https://${authority}`
      ? isNamed || isSecure
      : origin === `http://${authority}` && isNamed;
  }

  /** The CORS headers for an allowed origin; none for any other. */
  corsHeaders(request: HttpRequest): Headers {
    const origin = this.#origins.has("*") ? "*" : request.header("origin");
    if (origin === undefined || !this.#origins.has(origin)) {
      return [];
    }
    return [
      ["access-control-allow-headers", "accept, content-type, authorization"],
      ["access-control-allow-methods", "POST, GET, OPTIONS, PUT, DELETE"],
      ["access-control-allow-origin", origin],
      ...(origin === "*" ? [] : ([["vary", "origin"]] as const)),
    ];
  }
}

/** Every browser says "Gecko" or "like Gecko"; some programs say "Mozilla" too. */
export function isBrowser(userAgent: string | undefined): boolean {
  return userAgent?.includes("Gecko") === true;
}

/** "host", "host:port" or "[address]:port" without port and brackets. */
function hostOf(authority: string): string {
  const match = /^(?:\[([^\]]*)\]|([^:]*))(?::\d*)?$/.exec(authority);
  return match === null ? authority : (match[1] ?? match[2] ?? "");
}

/** Scripts look for etcd's words; the name is quoted so that it cannot add lines. */
function unknownHostText(host: string): string {
  return `
etcd received your request, but the Host header was unrecognized.

To fix this, choose one of the following options:
- Enable TLS, then any HTTPS request will be allowed.
- Add the hostname you want to use to the whitelist in settings.
  - e.g. etcd --host-whitelist ${JSON.stringify(host)}
`;
}
