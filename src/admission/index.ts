// requests: what all protocols share between the client and the member.
//
// It determines who makes a request, limits how much a client may ask for, and counts and logs
// requests. It knows no protocol.
//
// A front door parses its protocol, describes the client (client.ts), and asks `Callers` who that
// is. It turns the request into a command or a read and passes the caller on with it. Rights on
// keys are then checked by `NodeHandle.read` and by `apply`, so a door cannot forget them. Only
// the rules of ACL users (acl-login.ts) are left to the Redis door.
//
// - A caller is identified by a token (simple-token.ts, jwt.ts), by a login of the connection with
//   name and password (logins.ts), or by a certificate.
// - A request that would take the store past its quota is refused (quota.ts), and so is one of a
//   client that has sent too many (request-rates.ts).
// - What connections keep between their requests shares one budget (state-budget.ts).
// - Writes that come together share an entry of the log (gathered-writes.ts), for protocols whose
//   clients expect an answer in well under a millisecond.
// - Every protocol counts its requests in the same way, under names of its own
//   (request-metrics.ts). Slow requests are logged (slow-requests.ts).
//
// Rules: an invalid token or password is an error and never an anonymous caller. No log line
// contains a key, a value, a token or a password.
//
// Limits: each member counts failed logins, remembered passwords and request rates for itself.

export { AclLogin } from "./acl-login.ts";
export { Callers } from "./callers.ts";
export type { Client } from "./client.ts";
export {
  GatheredWrites,
  type OnReplies,
  type Gathering,
  type Separation,
} from "./gathered-writes.ts";
export { type JwtOptions, JwtTokens } from "./jwt.ts";
export type { LoginAttempt } from "./logins.ts";
export { outageOf, showsOutage, timeoutMsMin, type WatchedMember } from "./outage.ts";
export { passwordBytesMax, readBcryptFile } from "./password-hasher.ts";
export type { PasswordLogin } from "./password-login.ts";
export { leaseCostBytes, pairOverheadBytes, type QuotaGate } from "./quota.ts";
export { RenewedWrites } from "./renewed-writes.ts";
export { type RequestKind, type RequestMetricNames, RequestMetrics } from "./request-metrics.ts";
export { protectedModeText, Requests, type RequestsOptions } from "./requests.ts";
export type { SlowRequests } from "./slow-requests.ts";
export { StateBudget, type StateOwner } from "./state-budget.ts";
export { expectKind, succeeded } from "./results.ts";
