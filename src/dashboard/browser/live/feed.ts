// Watches keys, and resumes at the last revision after a disconnect, so that no event is missed
// unless it was compacted.

import { shownPart, toBase64 } from "../bytes.ts";
import { type Gateway, GatewayError } from "../gateway.ts";
import type { Span } from "../permissions.ts";

export interface Change {
  readonly kind: "created" | "changed" | "deleted";
  /** In base64. */
  readonly key: string;
  /** As much of it as a line shows. */
  readonly value: string;
  readonly revision: number;
  readonly atMs: number;
}

interface WatchReply {
  readonly result?: {
    readonly header?: { readonly revision?: string };
    /** Watches of a stream are numbered from 0. */
    readonly watch_id?: string;
    readonly canceled?: boolean;
    readonly compact_revision?: string;
    readonly cancel_reason?: string;
    readonly events?: readonly {
      readonly type?: "DELETE";
      readonly kv?: {
        readonly key?: string;
        readonly value?: string;
        readonly version?: string;
        readonly mod_revision?: string;
      };
    }[];
  };
  readonly error?: { readonly code?: number; readonly message?: string };
}

const pauseMs = 1_000;

export interface FeedListener {
  onChanges(changes: readonly Change[]): void;
  /** Events before this revision were compacted. */
  onCompacted(revision: number): void;
  /** Whether the watch is connected; `reason` tells why not. */
  onState(isLive: boolean, reason?: unknown): void;
}

/** Follows until `signal` is aborted. */
export async function follow(
  gateway: Gateway,
  spans: readonly Span[],
  listener: FeedListener,
  signal: AbortSignal,
): Promise<void> {
  /** For each span, the last revision that was received; 0 before the first reply. */
  const followed = spans.map(() => 0);
  while (!signal.aborted) {
    const requests = spans.map(({ begin, end }, at) => ({
      create_request: {
        key: toBase64(begin.length === 0 ? new Uint8Array(1) : begin),
        range_end: toBase64(end ?? new Uint8Array(1)),
        start_revision: String(followed[at] ? followed[at] + 1 : 0),
      },
    }));
    try {
      await gateway.stream<WatchReply>("watch", requests, signal, ({ result = {}, error }) => {
        const at = Number(result.watch_id ?? 0);
        if (result.compact_revision !== undefined) {
          followed[at] = Number(result.compact_revision) - 1;
          listener.onCompacted(Number(result.compact_revision));
          throw new GatewayError(0, "history was compacted");
        }
        if (error !== undefined || result.canceled === true) {
          throw new GatewayError(
            error?.code ?? 0,
            error?.message ?? result.cancel_reason ?? "the watch has ended",
          );
        }
        listener.onState(true);
        const changes = changesOf(result);
        const last = changes.at(-1)?.revision ?? followed[at];
        followed[at] = last || Number(result.header?.revision);
        if (changes.length > 0) {
          listener.onChanges(changes);
        }
      });
    } catch (error) {
      if (!signal.aborted) {
        listener.onState(false, error);
      }
    }
    await new Promise((resolve) => {
      setTimeout(resolve, pauseMs);
    });
  }
}

function changesOf({ events = [] }: NonNullable<WatchReply["result"]>): Change[] {
  const atMs = Date.now();
  return events.map(({ type, kv = {} }) => ({
    kind: type === "DELETE" ? "deleted" : kv.version === "1" ? "created" : "changed",
    key: kv.key ?? "",
    value: shownPart(kv.value ?? ""),
    revision: Number(kv.mod_revision ?? 0),
    atMs,
  }));
}
