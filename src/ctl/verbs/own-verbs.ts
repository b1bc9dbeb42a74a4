// The list of verbs that etcdctl does not have, of those of etcdutl, and of make-mirror.

import { accessKeyVerbs } from "./access/access-keys.ts";
import { backupVerbs } from "./backup.ts";
import { backupRestoreVerbs } from "./backup-restore.ts";
import { certificateVerbs } from "./access/certs.ts";
import { contextVerbs } from "./context-verbs.ts";
import { doctorVerbs } from "./doctor.ts";
import { editVerbs } from "./keys/edit.ts";
import { historyVerbs } from "./keys/history.ts";
import { mirrorVerbs } from "./mirror.ts";
import { offlineVerbs } from "./offline.ts";
import { revisionVerbs } from "./keys/revisions.ts";
import { topVerbs } from "./top.ts";
import { transferVerbs } from "./transfer.ts";
import { trashVerbs } from "./trash.ts";
import { treeVerbs } from "./keys/tree.ts";
import type { Verb } from "../command-line/verb.ts";

export const ownVerbs: readonly Verb[] = [
  ...backupVerbs,
  ...backupRestoreVerbs,
  ...trashVerbs,
  ...offlineVerbs,
  ...mirrorVerbs,
  ...transferVerbs,
  ...treeVerbs,
  ...editVerbs,
  ...revisionVerbs,
  ...historyVerbs,
  ...topVerbs,
  ...doctorVerbs,
  ...contextVerbs,
  ...certificateVerbs,
  ...accessKeyVerbs,
];
