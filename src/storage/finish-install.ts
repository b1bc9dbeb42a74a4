// Completes a snapshot installation that a crash interrupted, by recording it in the log.

import type { HardState, SnapshotMeta } from "../base/index.ts";
import type { Wal, WalRecovered } from "./wal/wal-contract.ts";

/** Resolves with `recovered` itself if the log has the record already. */
export async function finishInstall(
  wal: Wal,
  recovered: WalRecovered,
  installed: SnapshotMeta | undefined,
): Promise<WalRecovered> {
  if (installed === undefined || installed.index <= (recovered.snapshot?.index ?? 0)) {
    return recovered;
  }
  const { hardState, entries } = recovered;
  const raised: HardState = {
    term: installed.term > hardState.term ? installed.term : hardState.term,
    vote: installed.term > hardState.term ? (0n as HardState["vote"]) : hardState.vote,
    commit: installed.index > hardState.commit ? installed.index : hardState.commit,
  };
  await wal.append({ hardState: raised, entries: [], snapshot: installed });
  const at = entries.findIndex((entry) => entry.index === installed.index);
  const matches = entries[at]?.term === installed.term;
  return {
    identity: recovered.identity,
    hardState: raised,
    snapshot: installed,
    entries: matches ? entries.slice(at + 1) : [],
  };
}
