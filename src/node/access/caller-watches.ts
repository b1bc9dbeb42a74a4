// A client's stream of watches. A watch on keys that the caller may not read is refused. If the
// caller loses that permission or its login later, the watch ends before it delivers any newer
// event. (etcd checks only when a watch is created.)

import { type Caller, type ErrorCode, isSystem, permit, QuorateError } from "../../base/index.ts";
import type { WatchHub } from "../../state/watch/index.ts";
import type { WatchOptions, WatchStream, WatchStreamSink } from "../../state/watch/contract.ts";
import type {
  CallerWatchNotice,
  CallerWatchSink,
  CallerWatchStream,
  NodeHandle,
} from "../handle.ts";

type Node = Pick<NodeHandle, "auth" | "accessChanges">;

export class CallerWatches implements CallerWatchStream, WatchStreamSink {
  readonly #node: Node;
  readonly #sink: CallerWatchSink;
  readonly #stream: WatchStream;
  readonly #stopFollowing: () => void;
  /** The open watches, except those of `system`. */
  readonly #watches = new Map<bigint, WatchOptions>();
  #creating: WatchOptions | undefined;
  /** Why the watch that is being cancelled may not continue. */
  #denial: ErrorCode | undefined;

  /** `node` is asked for its users each time: a received snapshot brings others. */
  constructor(node: Node, hub: Pick<WatchHub, "openStream">, sink: CallerWatchSink) {
    this.#node = node;
    this.#sink = sink;
    this.#stream = hub.openStream(this);
    this.#stopFollowing = node.accessChanges.follow(() => this.#checkPermissions());
  }

  get writable(): boolean {
    return this.#sink.writable;
  }

  create(caller: Caller, options: WatchOptions): void {
    permit(this.#node.auth.checkRead(caller, options.key, options.rangeEnd));
    this.#creating = isSystem(caller) ? undefined : options;
    this.#stream.create(options);
    this.#creating = undefined;
  }

  cancel(watchId: bigint): void {
    this.#stream.cancel(watchId);
  }

  requestProgress(): void {
    this.#stream.requestProgress();
  }

  resume(): void {
    this.#stream.resume();
  }

  close(): void {
    this.#stopFollowing();
    this.#watches.clear();
    this.#stream.close();
  }

  notify(notice: CallerWatchNotice): void {
    if (notice.kind === "created" && this.#creating !== undefined) {
      this.#watches.set(notice.watchId, this.#creating);
    } else if (notice.kind === "canceled" || notice.kind === "compacted") {
      this.#watches.delete(notice.watchId);
    }
    if (this.#denial !== undefined && notice.kind === "canceled") {
      this.#sink.notify({ kind: "denied", watchId: notice.watchId, code: this.#denial });
    } else {
      this.#sink.notify(notice);
    }
  }

  #checkPermissions(): void {
    const { auth } = this.#node;
    if (!auth.enabled || this.#watches.size === 0) {
      return;
    }
    const caller = this.#callerOrRefusal();
    for (const [watchId, { key, rangeEnd }] of this.#watches) {
      this.#denial = typeof caller === "string" ? caller : auth.checkRead(caller, key, rangeEnd);
      if (this.#denial !== undefined) {
        this.#stream.cancel(watchId);
      }
    }
    this.#denial = undefined;
  }

  #callerOrRefusal(): Caller | ErrorCode {
    try {
      return this.#sink.callerNow();
    } catch (error) {
      if (error instanceof QuorateError) {
        return error.code;
      }
      throw error;
    }
  }
}
