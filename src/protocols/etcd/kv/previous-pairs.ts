// Reads from history what a write has replaced or deleted, for a reply that did not fit into its
// connection's buffer. The write is done, so it cannot be repeated as a read is.

import { type Caller, grpcStatus, QuorateError } from "../../../base/index.ts";
import type { Revision } from "../../../base/index.ts";
import {
  type CallContext,
  type ReplyBytes,
  RpcError,
  unreadRepliesText,
} from "../../../net/http2/index.ts";
import type { StoredKeyValue } from "../../../node/handle.ts";
import { RangeRequest, toRangeQuery } from "../../../wire/index.ts";
import type { ApiContext } from "../call/context.ts";

export interface DoneWrite {
  readonly call: CallContext;
  readonly caller: Caller;
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
  readonly revision: Revision;
}

/** Lets the transport drop the reply. `replyOf` must keep neither the request nor the pairs. */
export function allowRereading(
  api: ApiContext,
  { call, caller, key, rangeEnd, revision }: DoneWrite,
  replyOf: (header: Uint8Array, previous: readonly StoredKeyValue[]) => ReplyBytes,
): void {
  const reread = async (range: Uint8Array): Promise<ReplyBytes> => {
    const query = toRangeQuery(RangeRequest.decode(range));
    call.allowRepeat?.(reread, range);
    try {
      return await api.handle.read<ReplyBytes>(caller, false, ({ store }) =>
        replyOf(api.headerField(revision), store.range(query).kvs),
      );
    } catch (error) {
      // After "compacted" or an error of authentication, clients take a write for not done.
      throw error instanceof QuorateError
        ? new RpcError(grpcStatus.resourceExhausted, unreadRepliesText)
        : error;
    }
  };
  const range = RangeRequest.create({ key, rangeEnd, revision: revision - 1 });
  call.allowRepeat?.(reread, RangeRequest.encode(range));
}
