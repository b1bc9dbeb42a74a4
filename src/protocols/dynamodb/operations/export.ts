// Gives quoratectl a table as of one moment, page by page. AWS does not have these operations.
//
// An export pins a revision, which holds up compaction. So it ends when its client stops asking,
// and only a few run at a time.

import { randomUUID } from "node:crypto";
import { copyBytes, type Timer } from "../../../base/index.ts";
import type { NodeHandle, OpenRead } from "../../../node/handle.ts";
import {
  findTable,
  prefixOf,
  rangeOfPrefix,
  readTags,
  reportTable,
  StoredItem,
  tableKeyRange,
  type TableReport,
  type Tag,
} from "../../../state/tables/index.ts";
import type { Handlers, Input, Reply, RequestContext } from "../context.ts";
import { DynamoDbError } from "../errors.ts";
import { joinJson, spliceJson } from "../json-splice.ts";
import { resolveTableName } from "../table-names.ts";
import { readString, readTableName } from "../validation/index.ts";
import { describe } from "./tables/description.ts";
import type { PinnedReader, ReadSteps } from "../../../state/records/contract.ts";

/**
 * Each may hold a batch of items, which has up to 64 MiB.
 * @limit dynamodb: Exports that a member runs at once. Further ones wait.
 */
const exportsMax = 2;
/** @limit dynamodb: Time for which nobody reads an export. It fails. */
export const exportIdleMsMax = 60_000;
const pageBytesTarget = 1024 * 1024;
/** After this time a page is sent however short it is: a longer request is logged as slow. */
const pageMsMax = 150;

/** What has been read of the pinned revision, and not sent yet. */
class Content {
  head: { readonly report: TableReport; readonly tags: readonly Tag[] } | undefined;
  items: Uint8Array[] = [];
  itemBytes = 0;

  *steps(pinned: PinnedReader, name: string): ReadSteps<void> {
    yield (reader) => {
      const table = findTable(reader, name);
      this.head =
        table === undefined || table.restore?.isInProgress === true
          ? undefined
          : { report: reportTable(reader, table), tags: readTags(reader, table.id) };
    };
    if (this.head === undefined) {
      return;
    }
    const range = rangeOfPrefix(prefixOf(this.head.report.table));
    const query = { ...range, limit: Number.MAX_SAFE_INTEGER, isReverse: false, wantsValues: true };
    yield* pinned.visitInSteps(query, (_key, _keyStart, _keyEnd, bytes, start, end) => {
      this.items.push(copyBytes(StoredItem.fromRecord(bytes.subarray(start, end)).json));
      this.itemBytes += end - start;
    });
  }

  takeItems(): readonly Uint8Array[] {
    const { items } = this;
    [this.items, this.itemBytes] = [[], 0];
    return items;
  }
}

interface Running {
  readonly id: string;
  readonly user: string;
  readonly tableName: string;
  readonly content: Content;
  readonly read: Promise<OpenRead>;
  /** Undefined while a request is being served. */
  idle?: Timer | undefined;
}

const exportsOfMembers = new WeakMap<NodeHandle, Map<string, Running>>();

function exportsOf({ handle }: RequestContext): Map<string, Running> {
  return exportsOfMembers.getOrInsertComputed(handle, () => new Map());
}

function end(running: Running, context: RequestContext): void {
  exportsOf(context).delete(running.id);
  running.idle?.cancel();
  // The request that has begun it reports a failure to begin.
  running.read.then(
    (read) => read.close(),
    () => undefined,
  );
}

function awaitClient(running: Running, context: RequestContext): void {
  running.idle = context.clock.after(exportIdleMsMax, () => end(running, context));
}

/** Resolves with whether all is read. */
async function step({ read }: Running): Promise<boolean> {
  const outcome = await (await read).step();
  if (outcome === "lost") {
    const text = "the export was cancelled, or the member was sent a snapshot: begin again";
    throw new DynamoDbError("ExportNotFoundException", text);
  }
  return outcome === "done";
}

async function beginExport(input: Input, context: RequestContext): Promise<Reply> {
  const { handle, caller, region } = context;
  const tableName = resolveTableName(readTableName(input, region));
  if (exportsOf(context).size >= exportsMax) {
    const text = `this member runs ${exportsMax} exports already`;
    throw new DynamoDbError("ThrottlingException", text);
  }
  const content = new Content();
  const read = handle.dataReads.openRead(caller, [tableKeyRange(tableName)], (pinned) =>
    content.steps(pinned, tableName),
  );
  const running: Running = { id: randomUUID(), user: caller.user, tableName, content, read };
  exportsOf(context).set(running.id, running);
  try {
    await step(running);
    if (content.head === undefined) {
      const text = `Requested resource not found: Table: ${tableName} not found`;
      throw new DynamoDbError("ResourceNotFoundException", text);
    }
  } catch (error) {
    end(running, context);
    throw error;
  }
  awaitClient(running, context);
  const { report, tags } = content.head;
  const AttributeName = report.table.timeToLive?.attribute;
  const TimeToLiveStatus = AttributeName === undefined ? "DISABLED" : "ENABLED";
  return {
    ExportId: running.id,
    Table: describe(report, region),
    TimeToLiveDescription: { TimeToLiveStatus, AttributeName },
    Tags: tags.map(([Key, Value]) => ({ Key, Value })),
  };
}

function find(input: Input, context: RequestContext): Running | undefined {
  const running = exportsOf(context).get(readString(input, "ExportId") ?? "");
  return running?.user === context.caller.user ? running : undefined;
}

/** A page is given once, so a client that has lost one must begin again. */
async function continueExport(input: Input, context: RequestContext): Promise<Reply> {
  const { executor, caller, clock } = context;
  const running = find(input, context);
  if (running?.idle === undefined) {
    const idle = `its client has not asked for ${exportIdleMsMax / 1_000} seconds`;
    const text = `no such export waits at this member: one ends when ${idle}`;
    throw new DynamoDbError("ExportNotFoundException", text);
  }
  running.idle.cancel();
  running.idle = undefined;
  let isLast = false;
  try {
    // The export ends if the permission is revoked.
    await executor.read(caller, [running.tableName], () => undefined);
    const untilMs = clock.monotonicMs() + pageMsMax;
    do {
      isLast = await step(running);
    } while (
      !isLast &&
      running.content.itemBytes < pageBytesTarget &&
      clock.monotonicMs() < untilMs
    );
  } catch (error) {
    end(running, context);
    throw error;
  }
  (isLast ? end : awaitClient)(running, context);
  return spliceJson([
    '{"Items":[',
    ...joinJson(running.content.takeItems()),
    `],"IsLast":${isLast}}`,
  ]);
}

function cancelExport(input: Input, context: RequestContext): Reply {
  const running = find(input, context);
  if (running !== undefined) {
    end(running, context);
  }
  return {};
}

export const exportOperations: Handlers = {
  BeginExport: beginExport,
  ContinueExport: continueExport,
  CancelExport: cancelExport,
};
