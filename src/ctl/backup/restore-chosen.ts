// Restores chosen keys, databases and tables into a running cluster. The backup becomes a member in
// a scratch directory, which only this user can reach, and the code of revert and of make-mirror
// copies from there.

import { join } from "node:path";
import type { Arguments, Context } from "../command-line/context.ts";
import { type ChosenData, copyChosen, memcachedDatabase } from "../transfer/mirror/data-mirror.ts";
import type { KeySpan } from "../transfer/pages.ts";
import { changesOf, confirm, plannedOf, undo } from "../transfer/key-changes.ts";
import type { RestoreSource } from "./restore-source.ts";

export interface Chosen extends ChosenData {
  readonly spans: readonly KeySpan[];
}

/** Of a member that never has peers. */
export const scratchMember = {
  name: "default",
  token: "scratch",
  initialCluster: "default=http://localhost:2380",
  advertisePeerUrls: "http://localhost:2380",
  bumpRevision: 0,
  markCompacted: false,
} as const;

export async function restoreChosen(
  context: Context,
  argv: Arguments,
  source: RestoreSource,
  chosen: Chosen,
  scratch: string,
): Promise<void> {
  const { startScratchMember } = await import("../../server/scratch-member.ts");
  const dataDir = join(scratch, "member");
  using progress = context.progress("restoring");
  const { revision } = await source.restore({
    ...scratchMember,
    dataDirectory: dataDir,
    dropsUsers: true,
    onProgress: (done, all) => progress.bytes(done, all),
  });
  progress.end();
  await using member = await startScratchMember(dataDir, scratch);
  using backup = context.at(member.endpoint);
  const changes = [];
  for (const span of chosen.spans) {
    const before = { client: backup.client, revision };
    for await (const change of changesOf(span, before, { client: context.client, revision: 0 })) {
      changes.push(change);
    }
  }
  // Prefixes may overlap.
  const distinct = [...new Map(changes.map((change) => [change.key.toHex(), change])).values()];
  const { databases, tables } = chosen;
  distinct.forEach((change) => context.io.line(plannedOf(context, change)));
  const parts = [
    ...(chosen.spans.length > 0 ? [`${distinct.length} keys`] : []),
    ...databases.map((index) =>
      index === memcachedDatabase ? "Memcached's items" : `database ${index}`,
    ),
    ...tables.map((name) => `table ${name}`),
  ].join(", ");
  if (!(await confirm(context, argv, `Replace ${parts} by ${source.description}?`))) {
    return;
  }
  if (databases.length + tables.length > 0) {
    await copyChosen(backup, { connection: context.connection, client: context.client }, chosen);
  }
  await undo(context, distinct);
  context.io.line(`Restored ${parts} to ${source.description}`);
}
