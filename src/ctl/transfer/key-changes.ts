// Compares keys at two revisions, of one cluster or of two, and undoes the differences unless
// somebody changes the keys in the meantime.

import type { Client } from "../../client/transport/index.ts";
import {
  Compare,
  CompareResult,
  CompareTarget,
  DeleteRangeRequest,
  type KeyValue,
  PutRequest,
  type RequestOp,
} from "../../wire/index.ts";
import { type Arguments, type Context, isSet } from "../command-line/context.ts";
import { CommandError, exitCodes, orFail } from "../command-line/failure.ts";
import { sameValue } from "../output/show-diff.ts";
import { visible } from "../output/visible.ts";
import { txnBytesMax, unlessTooMany } from "./mirror/mirror-destination.ts";
import { type KeySpan, readPages } from "./pages.ts";

/** One key that is not the same at both revisions. */
export interface Change {
  readonly key: Uint8Array;
  readonly before: KeyValue | undefined;
  readonly after: KeyValue | undefined;
}

const txnOpsMax = 128;

interface Side {
  readonly client: Client;
  /** 0 for now. */
  readonly revision: number;
}

async function* pairs(
  { client, revision }: Side,
  span: KeySpan,
): AsyncGenerator<KeyValue, undefined> {
  for await (const { kvs } of readPages(client, { ...span, revision })) {
    yield* kvs;
  }
}

/** Both side by side, in the order of keys. */
export async function* changesOf(
  span: KeySpan,
  earlier: Side,
  later: Side,
): AsyncGenerator<Change, void> {
  const [earlierPairs, laterPairs] = [pairs(earlier, span), pairs(later, span)];
  let [old, young] = await Promise.all([earlierPairs.next(), laterPairs.next()]);
  while (old.done !== true || young.done !== true) {
    const order =
      old.done === true
        ? 1
        : young.done === true
          ? -1
          : Buffer.compare(old.value.key, young.value.key);
    const before = order <= 0 ? old.value : undefined;
    const after = order >= 0 ? young.value : undefined;
    if (!isSame(before, after)) {
      const key = before?.key ?? after?.key ?? new Uint8Array(0);
      yield { key, before, after };
    }
    if (order <= 0) {
      old = await earlierPairs.next();
    }
    if (order >= 0) {
      young = await laterPairs.next();
    }
  }
}

/** A key that was rewritten with the same value and lease counts as unchanged. */
function isSame(before: KeyValue | undefined, after: KeyValue | undefined): boolean {
  return before?.lease === after?.lease && sameValue(before?.value, after?.value);
}

export function summaryOf(context: Context, { key, before, after }: Change): string {
  const { paint } = context.io.terminal.output;
  if (before === undefined) {
    return paint("green", `+ ${visible(key)}`);
  }
  return after === undefined
    ? paint("red", `- ${visible(key)}`)
    : paint("yellow", `~ ${visible(key)}`);
}

/** What undoing a change does to its key. */
export function plannedOf(context: Context, { key, before, after }: Change): string {
  return summaryOf(context, { key, before: after, after: before });
}

/** By --yes or at the terminal, and never with --dry-run. */
export async function confirm(
  context: Context,
  argv: Arguments,
  question: string,
): Promise<boolean> {
  const isConfirmed =
    !isSet(argv, "dry-run") && (isSet(argv, "yes") || (await ask(context, question)));
  if (!isConfirmed) {
    context.io.line("nothing was written");
  }
  return isConfirmed;
}

async function ask({ io }: Context, question: string): Promise<boolean> {
  if (!io.terminal.isInteractive) {
    throw new CommandError(
      exitCodes.badArguments,
      "this command asks before it writes, and there is no terminal",
      "give --yes, or --dry-run to see what it would do",
    );
  }
  io.errorWrite(`${question} [y/N] `);
  return /^y(?:es)?$/i.test((await io.readLine()) ?? "");
}

export async function undo(context: Context, changes: readonly Change[]): Promise<void> {
  const living = new LiveLeases(context);
  using progress = context.progress("reverting");
  let partLength = txnOpsMax;
  for (let at = 0; at < changes.length;) {
    const part = firstPart(changes.slice(at, at + partLength));
    const compare = part.map(({ key, after }) => unchanged(key, after));
    const success: RequestOp[] = [];
    for (const change of part) {
      success.push(await undoing(change, living));
    }
    const reply = await orFail(
      unlessTooMany(context.client.txn({ compare, success }), part.length),
    );
    if (reply === undefined) {
      partLength = part.length >> 1;
      continue;
    }
    if (!reply.succeeded) {
      throw new CommandError(
        exitCodes.error,
        `somebody has changed some of the keys meanwhile; ${at} of ${changes.length} keys are ` +
          "reverted, and nothing was overwritten",
        "run the command again",
      );
    }
    at += part.length;
    progress.count(at, "keys", changes.length);
  }
  progress.end();
  const missed = changes.filter(({ before }) => living.hasEnded(before?.lease ?? 0n)).length;
  if (missed > 0) {
    context.io.errorLine(`Warning: ${missed} keys will not expire: their leases have ended`);
  }
}

/** As many as fit into one request. */
function firstPart(changes: readonly Change[]): readonly Change[] {
  let bytes = 0;
  const count = changes.findIndex(({ key, before }) => {
    bytes += 2 * key.length + (before?.value.length ?? 0);
    return bytes > txnBytesMax;
  });
  return count < 0 ? changes : changes.slice(0, Math.max(1, count));
}

/** A compare that the key has not changed since it was read. */
export function unchanged(key: Uint8Array, seen: KeyValue | undefined): Compare {
  return Compare.create({
    key,
    target: CompareTarget.MOD,
    result: CompareResult.EQUAL,
    targetUnion: { kind: "modRevision", value: seen?.modRevision ?? 0 },
  });
}

async function undoing({ key, before }: Change, living: LiveLeases): Promise<RequestOp> {
  if (before === undefined) {
    return { request: { kind: "requestDeleteRange", value: DeleteRangeRequest.create({ key }) } };
  }
  const lease = (await living.has(before.lease)) ? before.lease : 0n;
  const value = PutRequest.create({ key, value: before.value, lease });
  return { request: { kind: "requestPut", value } };
}

/** A key is restored with its lease only if that has not expired meanwhile. */
class LiveLeases {
  readonly #context: Context;
  readonly #known = new Map<bigint, boolean>([[0n, false]]);

  constructor(context: Context) {
    this.#context = context;
  }

  /** Only for leases that `has` has checked. */
  hasEnded(id: bigint): boolean {
    return id !== 0n && this.#known.get(id) === false;
  }

  async has(id: bigint): Promise<boolean> {
    const known = this.#known.get(id);
    if (known !== undefined) {
      return known;
    }
    const { ttl } = await orFail(this.#context.client.leaseTimeToLive({ id }));
    this.#known.set(id, ttl > 0);
    return ttl > 0;
  }
}
