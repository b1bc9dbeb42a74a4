// Finds what has changed in a mirror's source between two revisions, without a watch. The keys of
// both revisions are compared, and only changed values are read. This has a definite end, which a
// watch does not: etcd before the fix of its issue 15220 (2023) answers a request for progress with
// a revision whose events may still follow.

import type { Client } from "../../../client/transport/index.ts";
import { type KeyValue, RangeRequest, type RequestOp } from "../../../wire/index.ts";
import { orFail } from "../../command-line/failure.ts";
import { unlessTooMany } from "./mirror-destination.ts";
import { type KeySpan, readPages } from "../pages.ts";

const keysAtOnce = 100;

/** A batch of changes to distinct keys: the pairs at `to`, and the deleted keys. */
export interface ChangedKeys {
  readonly puts: readonly KeyValue[];
  readonly deletes: readonly Uint8Array[];
}

/** `from` must not be compacted. */
export async function* changesBetween(
  client: Client,
  span: KeySpan,
  from: number,
  to: number,
): AsyncGenerator<ChangedKeys, void> {
  // Nothing was there at revision 1, and 0 would be read as the newest.
  const earlierPairs = keysAt(client, span, Math.max(1, from));
  const laterPairs = keysAt(client, span, to);
  let changed: Uint8Array[] = [];
  let deletes: Uint8Array[] = [];
  let [old, young] = [await earlierPairs.next(), await laterPairs.next()];
  while (old.done !== true || young.done !== true) {
    const order = orderOf(old, young);
    if (order < 0 && old.done !== true) {
      deletes.push(old.value.key);
    }
    if (order >= 0 && young.done !== true && young.value.modRevision > from) {
      changed.push(young.value.key);
    }
    if (order <= 0) {
      old = await earlierPairs.next();
    }
    if (order >= 0) {
      young = await laterPairs.next();
    }
    if (changed.length + deletes.length >= keysAtOnce) {
      yield { puts: await pairsAt(client, changed, to), deletes };
      changed = [];
      deletes = [];
    }
  }
  yield { puts: await pairsAt(client, changed, to), deletes };
}

type Step = IteratorResult<KeyValue, undefined>;

function orderOf(old: Step, young: Step): number {
  if (old.done === true) {
    return 1;
  }
  return young.done === true ? -1 : Buffer.compare(old.value.key, young.value.key);
}

async function* keysAt(
  client: Client,
  span: KeySpan,
  revision: number,
): AsyncGenerator<KeyValue, undefined> {
  for await (const { kvs } of readPages(client, { ...span, revision, keysOnly: true })) {
    yield* kvs;
  }
}

async function pairsAt(
  client: Client,
  keys: readonly Uint8Array[],
  revision: number,
): Promise<KeyValue[]> {
  if (keys.length === 0) {
    return [];
  }
  const success = keys.map(
    (key): RequestOp => ({
      request: { kind: "requestRange", value: RangeRequest.create({ key, revision }) },
    }),
  );
  const reply = await orFail(unlessTooMany(client.txn({ success }), keys.length));
  if (reply === undefined) {
    const half = keys.length >> 1;
    const first = await pairsAt(client, keys.slice(0, half), revision);
    return [...first, ...(await pairsAt(client, keys.slice(half), revision))];
  }
  return reply.responses.flatMap(({ response }) =>
    response?.kind === "responseRange" ? response.value.kvs : [],
  );
}
