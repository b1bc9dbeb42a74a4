// The list of all verbs.
//
// A file in verbs/ exports a list of Verb (verb.ts) for a verb or a family of verbs, and the list
// is added to `verbs` below. A verb's `run(context, argv)` uses:
//
//   positionals(), textFlag(), wholeFlag()   its arguments and flags (context.ts)
//   context.client, context.connectTo()      the cluster, or other endpoints
//   context.printer()                        replies that etcdctl prints too
//   context.report()                         rows of its own, in every form of -w
//   context.io                               standard streams, and what the terminal can show
//   context.progress()                       a line about something that takes long
//   context.io.interruption()                the signal that ends what takes long
//
// It fails with CommandError (failure.ts), which carries the exit code.

import { authVerbs } from "../verbs/access/auth.ts";
import { checkVerbs } from "../verbs/check.ts";
import { clusterVerbs } from "../verbs/cluster.ts";
import { completionVerb } from "../verbs/completion.ts";
import { downgradeVerbs } from "../verbs/downgrade.ts";
import { electVerbs } from "../verbs/keys/elect.ts";
import { keyVerbs } from "../verbs/keys/keys.ts";
import { leaseVerbs } from "../verbs/keys/lease.ts";
import { lockVerbs } from "../verbs/keys/lock.ts";
import { memberVerbs } from "../verbs/members.ts";
import { ownVerbs } from "../verbs/own-verbs.ts";
import { roleVerbs } from "../verbs/access/roles.ts";
import { snapshotVerbs } from "../verbs/snapshot.ts";
import { txnVerbs } from "../verbs/keys/txn.ts";
import { userVerbs } from "../verbs/access/users.ts";
import type { Verb } from "./verb.ts";
import { versionVerbs } from "../verbs/version.ts";
import { watchVerbs } from "../verbs/keys/watch.ts";

export const verbs: readonly Verb[] = [
  ...keyVerbs,
  ...txnVerbs,
  ...watchVerbs,
  ...leaseVerbs,
  ...lockVerbs,
  ...electVerbs,
  ...memberVerbs,
  ...clusterVerbs,
  ...snapshotVerbs,
  ...downgradeVerbs,
  ...authVerbs,
  ...userVerbs,
  ...roleVerbs,
  ...checkVerbs,
  ...versionVerbs,
  ...ownVerbs,
  completionVerb(() => verbs),
];

/** The help titles of command groups, by their first word. */
export const families: Readonly<Record<string, string>> = {
  lease: "Leases",
  member: "Members",
  endpoint: "Endpoints",
  alarm: "Alarms",
  snapshot: "Backups",
  backup: "Scheduled backups",
  downgrade: "Downgrades",
  auth: "Authentication",
  user: "Users",
  role: "Roles",
  "access-key": "Access keys for DynamoDB clients",
  check: "Load tests",
  certs: "Certificates for TLS",
  context: "Named contexts: clusters and how to reach them",
};
