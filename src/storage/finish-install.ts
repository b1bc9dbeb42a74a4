// Brings the log in line with a received state, if a crash came between installing the one and
// telling the other.

import type { HardState, SnapshotMeta } from "../base/index.ts";
import type { Wal, WalRecovered } from "./wal-contract.ts";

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
