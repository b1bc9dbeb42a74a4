// tls: certificates for the ports of clients and members.
//
//   settings.ts                what the flags ask for
//   material.ts                reads the files and checks them
//   credentials.ts             holds what is in use, reloads changed files, decides on peers
//   address-check.ts           compares a member's address with its certificate
//   revocation.ts              reads revocation lists
//   self-signed.ts             certificates of --auto-tls
//   certificate-directory.ts   the certificate authority of `quoratectl certs`
//   x509.ts                    issues certificates, which Node.js cannot
//
// Rules:
// - All files are read and checked before the server listens or writes anything.
// - Each refusal is logged with its reason. For that, sockets are accepted with
//   `rejectUnauthorized: false` and must pass `TlsCredentials.refusal` before any data is read.
// - No message contains a private key or OpenSSL's text about a broken file, which may quote it.
//
// Limits: as in etcd, keys with a password cannot be used. Open connections are not checked again
// when a certificate expires or is revoked. There is no OCSP, only revocation lists in files.

export { addressRefusal, type NameResolver, systemResolver } from "./address-check.ts";
export { CertificateDirectory, type CertificateFile } from "./certificate-directory.ts";
export { TlsCredentials } from "./credentials.ts";
export { withSelfSigned } from "./self-signed.ts";
export { isTlsConfigured, readTlsShape, tlsFlag } from "./settings.ts";
export type { TlsRole, TlsSettings, TlsShape } from "./settings.ts";
