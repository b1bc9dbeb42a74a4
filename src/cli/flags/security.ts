// Flags about TLS, about who may call over HTTP, and about authentication.

import { type Flag, type FlagKind, rowsOf } from "./flag.ts";

const row = rowsOf("Security");
const auth = rowsOf("Auth");

function tls(name: string, doc: string, kind: FlagKind = "string", defaultText = ""): Flag {
  return row(name, kind, defaultText, "works", doc);
}

const noCaFile = "No meaning here: gone from etcd too, use --";
const noClient = "No meaning here: the JSON gateway calls the server without a connection.";

export const securityFlags: readonly Flag[] = [
  tls(
    "cert-file",
    "The server's certificate for clients, with its chain, in PEM. Changes need no restart.",
  ),
  tls("key-file", "Its private key."),
  row("client-cert-file", "string", "", "ignored", noClient),
  row("client-key-file", "string", "", "ignored", noClient),
  tls("client-cert-auth", "Require a trusted certificate from clients.", "bool", "false"),
  tls("client-crl-file", "Revocation list for client certificates, DER or PEM."),
  tls(
    "client-cert-allowed-hostname",
    "Accept only client certificates with one of these host names.",
    "list",
  ),
  tls(
    "trusted-ca-file",
    "Certificate authorities for clients; also requires certificates from them.",
  ),
  row("ca-file", "string", "", "ignored", `${noCaFile}trusted-ca-file.`),
  tls("auto-tls", "Make a self-signed certificate for the client port.", "bool", "false"),
  tls("peer-cert-file", "This member's certificate for other members."),
  tls("peer-key-file", "Its private key."),
  tls("peer-client-cert-file", "A separate certificate for connections to other members."),
  tls("peer-client-key-file", "Its private key."),
  tls("peer-client-cert-auth", "Require a trusted certificate from members.", "bool", "false"),
  tls(
    "peer-trusted-ca-file",
    "Certificate authorities for members; also requires certificates from them.",
  ),
  row("peer-ca-file", "string", "", "ignored", `${noCaFile}peer-trusted-ca-file.`),
  tls("peer-auto-tls", "Make a self-signed certificate for the peer port.", "bool", "false"),
  tls("peer-crl-file", "Revocation list for members' certificates, DER or PEM."),
  tls(
    "peer-cert-allowed-cn",
    "Accept only members' certificates with one of these common names.",
    "list",
  ),
  tls(
    "peer-cert-allowed-hostname",
    "Accept only members' certificates with one of these host names.",
    "list",
  ),
  tls(
    "peer-skip-client-san-verification",
    "Do not check that members connect from an address in their certificate.",
    "bool",
    "false",
  ),
  tls("self-signed-cert-validity", "Validity of self-signed certificates in years.", "uint", "1"),
  tls("cipher-suites", "Cipher suites for TLS 1.2, by Go's names, separated by commas.", "list"),
  tls("tls-min-version", "TLS1.2 or TLS1.3.", "string", "TLS1.2"),
  tls("tls-max-version", "TLS1.2 or TLS1.3; empty for the newest."),
  tls("cors", "Origins of the foreign web pages that may call over HTTP; * for all.", "list"),
  tls("host-whitelist", "Host names under which plain HTTP is answered; * for all.", "list", "*"),
  auth(
    "auth-token",
    "string",
    "simple",
    "works",
    "Tokens of users: simple, or jwt,sign-method=RS256,pub-key=...,priv-key=...,ttl=5m.",
  ),
  auth("bcrypt-cost", "uint", "10", "works", "Cost of hashing a password, 4 to 31."),
  auth(
    "auth-token-ttl",
    "uint",
    "300",
    "works",
    "Seconds after which an unused simple token expires.",
  ),
];
