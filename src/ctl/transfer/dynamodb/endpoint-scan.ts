// Copies a table from a running endpoint into a file, by a parallel scan.
//
// A scan is no snapshot: it misses an item that moves behind it. So the table is scanned a second
// time, and taken only if both scans have found the same items.

import { hash } from "node:crypto";
import { appendFile } from "node:fs/promises";
import type { Context } from "../../command-line/context.ts";
import { CommandError, exitCodes } from "../../command-line/failure.ts";
import { inParallel, isJsonObject, type Json, type TableApi } from "./api.ts";
import { type Definition, definitionAt } from "./definition.ts";
import { endLine, headLine, itemLines } from "./export-file.ts";

export interface ScanOptions {
  readonly url: URL;
  readonly tableName: string;
  readonly mayChange: boolean;
}

interface ScanPage {
  readonly Items?: readonly Json[];
  readonly LastEvaluatedKey?: Json;
}

type OnItems = (items: readonly Json[]) => Promise<void> | undefined;

const segments = 8;

/** Writes `path` as export --dynamodb would. */
export async function scanToFile(
  context: Context,
  { url, tableName, mayChange }: ScanOptions,
  path: string,
): Promise<void> {
  const { SourceEndpoint } = await import("./source-endpoint.ts").catch(explainMissingSdk);
  using source = new SourceEndpoint(url, context.io.interruption());
  const definition = await definitionAt(source, tableName);
  let written = appendFile(path, headLine(definition));
  await written;
  // One after the other: a long text takes several writes.
  const append: OnItems = (items) =>
    (written = written.then(() => appendFile(path, itemLines(items))));
  const first = await scan(context, "reading", source, definition, append);
  if (!mayChange) {
    const second = await scan(context, "comparing", source, definition, () => undefined);
    if (second.digest !== first.digest) {
      throw new CommandError(
        exitCodes.error,
        `${tableName} at ${url.origin} has changed while it was read`,
        "stop its writers, or import an export of it; " +
          "--allow-stale takes items that may be missing or outdated",
      );
    }
  }
  await appendFile(path, endLine(first.count));
}

function explainMissingSdk(error: NodeJS.ErrnoException): never {
  throw error.code === "ERR_MODULE_NOT_FOUND"
    ? new CommandError(
        exitCodes.error,
        "an import from an endpoint needs AWS's SDK, which is not installed",
        "npm install @aws-sdk/client-dynamodb, beside quorate",
      )
    : error;
}

/** The digest does not depend on the order of the items. */
async function scan(
  context: Context,
  activity: string,
  source: TableApi & Disposable,
  { Table: table }: Definition,
  onItems: OnItems,
): Promise<{ readonly count: number; readonly digest: bigint }> {
  using progress = context.progress(activity);
  let [count, digest] = [0, 0n];
  const input = { TableName: table.TableName, ConsistentRead: true, TotalSegments: segments };
  await inParallel(segments, async (Segment, stop) => {
    stop.addEventListener("abort", () => source[Symbol.dispose]());
    let ExclusiveStartKey: Json | undefined;
    do {
      const page: ScanPage = await source.call("Scan", { ...input, Segment, ExclusiveStartKey });
      if (page.Items === undefined) {
        throw new CommandError(exitCodes.error, "the source has answered a scan without items");
      }
      await onItems(page.Items);
      for (const item of page.Items) {
        digest += BigInt(`0x${hash("sha256", JSON.stringify(item, inOrder))}`);
      }
      count += page.Items.length;
      // AWS counts items every six hours.
      progress.count(count, "items", table.ItemCount);
      ExclusiveStartKey = page.LastEvaluatedKey;
    } while (ExclusiveStartKey !== undefined);
  });
  return { count, digest };
}

/** Attributes and the members of sets come in any order. */
function inOrder(name: string, value: unknown): unknown {
  if (Array.isArray(value)) {
    return name === "L" ? value : (value as string[]).toSorted();
  }
  return isJsonObject(value)
    ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
    : value;
}
