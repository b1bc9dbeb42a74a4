// Release 0.2 counted what a consumer group has read as Redis 7.0 does: without the entries that
// were trimmed or deleted before the group came to them.

import type { GroupPosition, StreamId } from "../../../../state/keyspace/index.ts";
import { ReadCounter } from "../streams/lag.ts";

export class Release02ReadCounter extends ReadCounter {
  override next({ read }: GroupPosition, id: StreamId): GroupPosition {
    const isCounted = read !== undefined && !this.hasGapFrom(id);
    return { lastId: id, read: isCounted ? read + 1 : this.countUpTo(id) };
  }
}
