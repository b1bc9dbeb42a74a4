// admission: decides for every protocol whether a request is served now, later or not at all.
//
// Each rule is here once. A protocol describes its client and its operations, and translates a
// refusal into its own words. This folder knows no wire format of clients.
//
// - Who asks: a token, a login with name and password, an access key, or a certificate (auth/). A
//   protocol whose requests carry credentials calls `Admission.authenticate`. One whose connections
//   log in keeps a `ConnectedClient`, which also applies protected mode.
// - How often: request-rates.ts, as a part of both.
// - Permissions, the feature level that an operation needs, the quota, and waiting for space:
//   operation-admission.ts. etcd's keys have a quota with an alarm instead (key-quota.ts).
// - Memory for buffers and for what connections keep: client-memory.ts.
// - The protocol's words for an error: error-translation.ts. When to send clients away: outage.ts.
//
// What is admitted goes to the node with its caller. Writes that arrive together can share an entry
// of the log (write-batcher.ts), and are proposed again if users change meanwhile
// (auth/reauthorized-writes.ts). Requests are counted (request-metrics.ts) and slow ones logged
// (slow-requests.ts).
//
// Rules: `NodeHandle.read` and `apply` check the permissions on keys, so no protocol can forget
// them; only the rules of ACL users are left to Redis. An invalid token or password is an error and
// never an anonymous caller. No log line contains a key, a value, a token or a password.
//
// Limits: each member counts failed logins, remembered passwords and request rates for itself.

export { AccessKeyLogin } from "./auth/access-key-login.ts";
export { AclLogin } from "./auth/acl-login.ts";
export { Callers } from "./auth/callers.ts";
export type { Client } from "./auth/client.ts";
export {
  WriteBatcher,
  type OnReplies,
  type BatchRules,
  type Separation,
} from "./write-batcher.ts";
export { type JwtOptions, JwtTokens } from "./auth/jwt.ts";
export type { LoginAttempt } from "./auth/logins.ts";
export { outageOf, showsOutage, timeoutMsMin, type WatchedMember } from "./outage.ts";
export { passwordBytesMax, readBcryptFile } from "./auth/password-hasher.ts";
export type { PasswordLogin } from "./auth/password-login.ts";
export type { KeyQuota } from "./key-quota.ts";
export { ReauthorizedWrites } from "./auth/reauthorized-writes.ts";
export { type RequestKind, type RequestMetricNames, RequestMetrics } from "./request-metrics.ts";
export { Admission, type AdmissionOptions } from "./admission.ts";
export { type ClientOrigin, ConnectedClient, protectedModeText } from "./connected-client.ts";
export { type ErrorWords, translateError } from "./error-translation.ts";
export {
  type AdmissionRules,
  type KeyPermissions,
  OperationAdmission,
  permissionsOf,
  type Refusals,
} from "./operation-admission.ts";
export type { SlowRequests } from "./slow-requests.ts";
export { StateBudget } from "./state-budget.ts";
export { expectKind, succeeded } from "./results.ts";
