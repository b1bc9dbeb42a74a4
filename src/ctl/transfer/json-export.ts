// export: writes keys as JSON lines (transfer-lines.ts).

import { idToHex } from "../../base/index.ts";
import { prefixRange } from "../../client/transport/index.ts";
import type { RangeResponse } from "../../wire/index.ts";
import type { Context } from "../command-line/context.ts";
import { orFail } from "../command-line/failure.ts";
import type { Progress } from "../output/progress.ts";
import { countKeys, readPages } from "./pages.ts";
import { exportFormat, hexOf, pairLine, textOfBytes } from "./transfer-lines.ts";

/** Keys that begin with `prefix`, at one revision: the newest for 0. Resolves with their number. */
export async function exportJson(
  context: Context,
  prefix: Uint8Array,
  revision: number,
  progress: Progress,
  write: (text: string) => Promise<void>,
): Promise<number> {
  const span = prefixRange(prefix);
  const total = await countKeys(context.client, span, revision);
  const leases = new Set<bigint>();
  let keys = 0;
  let isFirst = true;
  for await (const page of readPages(context.client, { ...span, revision })) {
    const lines: string[] = [];
    if (isFirst) {
      lines.push(headLine(page, revision, prefix));
      isFirst = false;
    }
    for (const pair of page.kvs) {
      if (pair.lease !== 0n && !leases.has(pair.lease)) {
        leases.add(pair.lease);
        lines.push(...(await leaseLines(context, pair.lease)));
      }
      lines.push(pairLine(pair));
    }
    keys += page.kvs.length;
    progress.count(keys, "keys", total);
    await write(lines.map((line) => `${line}\n`).join(""));
  }
  await write(`${JSON.stringify({ end: true, keys })}\n`);
  return keys;
}

function headLine({ header }: RangeResponse, asked: number, prefix: Uint8Array): string {
  return JSON.stringify({
    export: exportFormat,
    cluster: idToHex(header?.clusterId ?? 0n),
    revision: asked || header?.revision,
    prefix: textOfBytes(prefix),
  });
}

/** None for a lease that has expired meanwhile. */
async function leaseLines(context: Context, id: bigint): Promise<string[]> {
  const { grantedTtl, ttl } = await orFail(context.client.leaseTimeToLive({ id }));
  return ttl < 0 ? [] : [JSON.stringify({ lease: hexOf(id), granted_ttl: grantedTtl, ttl })];
}
