// auth: users, roles, and what they may do.
//
// Users and roles are replicated state and change by commands only. The permissions of a command
// are checked when it is applied (apply/caller-permissions.ts), so a grant or a revocation comes
// before or after it in the log on every member alike. Permissions to read are checked when the
// read is executed. A front end only finds out who the caller is: by a simple token
// (simple-tokens.ts), a signed token or a client certificate.
//
// The auth revision rises with each change. A caller that was identified at an older revision is
// refused access to keys ("revision of auth store is old"), since its user may have changed.
//
// Rules:
// - All keys of a request must be covered by the permissions of the user's roles together
//   (intervals.ts).
// - Everything else is denied: to unknown callers, deleted users and roles, and by permissions of
//   an unknown kind.
// - Password hashes leave this folder only for comparison and are never printed. Those of ACL
//   users are shown by Redis' ACL LIST and GETUSER (docs/architecture/state.md).
// - The secrets of access keys (access-keys.ts) leave it only to verify signatures.
//
// Limits: a put with a lease checks the permissions to every key of that lease. A member that
// restarts or receives a snapshot has forgotten its simple tokens; clients log in again.

export { authKey, roleRange, userRange } from "./auth-records.ts";
export type { Role, User } from "./auth-records.ts";
export { AuthStore } from "./auth-store.ts";
export type { AuthReader, Refusal } from "./auth-reader.ts";
export type { AclFault } from "./acl-changes.ts";
export { rootRole, rootUser } from "./permissions.ts";
