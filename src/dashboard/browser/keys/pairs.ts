// Reads and writes keys. Each write is a compare-and-swap on the revision that was read, so it
// never overwrites another client's change.

import type { Deletion } from "../../data/replies.ts";
import { type Gateway, isPassing } from "../gateway.ts";

/** Of kv/range; the gateway leaves out what is zero or empty, and writes 64 bits as text. */
export interface KeyValue {
  readonly key?: string;
  readonly value?: string;
  readonly create_revision?: string;
  readonly mod_revision?: string;
  readonly version?: string;
  readonly lease?: string;
}

interface RangeReply {
  readonly kvs?: readonly KeyValue[];
}

interface TxnReply {
  readonly header?: { readonly revision?: string };
  readonly succeeded?: boolean;
  readonly responses?: readonly { readonly response_range?: RangeReply }[];
}

/** Retries cover a leader election, so that the user need not submit again. */
const attemptsMax = 3;

/** The result of a change: success, or the key's current state after a failed compare. */
export type Outcome =
  | { readonly done: true }
  | {
      readonly done: false;
      readonly current: KeyValue | undefined;
      /** An earlier attempt got no reply, and may have been applied. */
      readonly isRepeated: boolean;
    };

/** The pair now or at a revision; undefined where there was none. `key` in base64. */
export async function readPair(
  gateway: Gateway,
  key: string,
  revision?: number,
): Promise<KeyValue | undefined> {
  const at = revision === undefined ? {} : { revision: String(revision) };
  const range = { key, serializable: true, ...at };
  return (await gateway.call<RangeReply>("kv/range", range)).kvs?.[0];
}

export interface DeletedPair {
  readonly deletedAt: number;
  /** What the key was before. */
  readonly last: KeyValue;
}

/** Undefined for a key that exists, never did, or whose deletion is compacted. */
export async function readDeleted(gateway: Gateway, key: string): Promise<DeletedPair | undefined> {
  const { revision } = await gateway.ask<Deletion>("deletion", { key });
  const last = revision === undefined ? undefined : await readPair(gateway, key, revision - 1);
  return last && { deletedAt: revision as number, last };
}

/** When the key was last changed, without its value; undefined where there is none. */
export async function revisionOf(gateway: Gateway, key: string): Promise<string | undefined> {
  const range = { key, keys_only: true, serializable: true };
  return (await gateway.call<RangeReply>("kv/range", range)).kvs?.[0]?.mod_revision;
}

/**
 * Writes a value if the key still is at `expectedRevision`, which is "0" for no key. The lease of
 * the key stays.
 */
export function putPair(
  gateway: Gateway,
  key: string,
  value: string,
  expectedRevision: string,
): Promise<Outcome> {
  const kept = expectedRevision === "0" ? {} : { ignore_lease: true };
  return put(gateway, { key, value, ...kept }, expectedRevision);
}

/** Creates a key that must not exist yet, optionally with a time to live. */
export function createPair(
  gateway: Gateway,
  key: string,
  value: string,
  lifetimeSeconds: number | undefined,
): Promise<Outcome> {
  // A negative lease asks for a time to live.
  const lease = lifetimeSeconds === undefined ? {} : { lease: String(-lifetimeSeconds) };
  return put(gateway, { key, value, ...lease }, "0");
}

async function put(
  gateway: Gateway,
  request: { readonly key: string; readonly value: string },
  expectedRevision: string,
): Promise<Outcome> {
  const outcome = await change(gateway, request.key, expectedRevision, { request_put: request });
  if (outcome.done || !outcome.isRepeated || outcome.current === undefined) {
    return outcome;
  }
  return (outcome.current.value ?? "") === request.value ? { done: true } : outcome;
}

/** Without `expectedRevision` it deletes whatever the key has become. */
export async function deletePair(
  gateway: Gateway,
  key: string,
  expectedRevision: string | undefined,
): Promise<Outcome> {
  if (expectedRevision === undefined) {
    await gateway.call("kv/deleterange", { key });
    return { done: true };
  }
  return change(gateway, key, expectedRevision, { request_delete_range: { key } });
}

async function change(
  gateway: Gateway,
  key: string,
  expectedRevision: string,
  operation: object,
): Promise<Outcome> {
  const request = {
    compare: [{ key, target: "MOD", result: "EQUAL", mod_revision: expectedRevision }],
    success: [operation],
    failure: [{ request_range: { key } }],
  };
  let reply: TxnReply | undefined;
  let attempt = 0;
  while (reply === undefined) {
    attempt++;
    reply = await gateway.call<TxnReply>("kv/txn", request).catch((error: unknown) => {
      if (attempt === attemptsMax || !isPassing(error)) {
        throw error;
      }
      return undefined;
    });
  }
  return reply.succeeded === true
    ? { done: true }
    : {
        done: false,
        current: reply.responses?.[0]?.response_range?.kvs?.[0],
        isRepeated: attempt > 1,
      };
}
