// A client's stream of watches, each with its caller. A watch on keys that the caller may not read
// is refused. If the caller loses that right later, the watch ends before it delivers any newer
// event. (etcd checks only when a watch is created.)

import { type Caller, isSystem, permit } from "../../base/index.ts";
import type { AuthReader } from "../../auth/index.ts";
import type { WatchHub } from "../../watch/index.ts";
import type { WatchOptions, WatchStream, WatchStreamSink } from "../../watch/contract.ts";
import type { CallerWatchNotice, CallerWatchSink, CallerWatchStream } from "../handle.ts";

/** As in `CatchUp`. */
interface CurrentState {
  isAuthOff(isWanted: () => boolean): Promise<boolean>;
}

const neverChecked = -1;

/**
 * A watch whose rights are checked. An anonymous one is checked until a quorum confirms that
 * authentication is off, since this member may have been down or cut off when it was enabled.
 */
interface UsersWatch {
  readonly user: string;
  readonly options: WatchOptions;
  /** The auth revision at which its user was last found permitted. */
  authRevision: number;
  isDenied: boolean;
}

export class CallerWatches implements CallerWatchStream, WatchStreamSink {
  readonly #node: { readonly auth: AuthReader };
  readonly #sink: CallerWatchSink;
  readonly #current: CurrentState;
  readonly #stream: WatchStream;
  readonly #watches = new Map<bigint, UsersWatch>();
  #creating: UsersWatch | undefined;

  /** `node` is asked for its users anew each time: a received state brings others. */
  constructor(
    node: { readonly auth: AuthReader },
    hub: Pick<WatchHub, "openStream">,
    sink: CallerWatchSink,
    current: CurrentState,
  ) {
    this.#current = current;
    this.#node = node;
    this.#sink = sink;
    this.#stream = hub.openStream(this);
  }

  get writable(): boolean {
    return this.#sink.writable;
  }

  create(caller: Caller, options: WatchOptions): void {
    const { auth } = this.#node;
    permit(auth.checkRead(caller, options.key, options.rangeEnd));
    const { user } = caller;
    const authRevision = user === "" ? neverChecked : auth.revision;
    this.#creating =
      user === "" && isSystem(caller)
        ? undefined
        : { user, options, authRevision, isDenied: false };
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
    this.#watches.clear();
    this.#stream.close();
  }

  notify(notice: CallerWatchNotice): void {
    if (notice.kind === "created") {
      if (this.#creating !== undefined) {
        this.#add(notice.watchId, this.#creating);
      }
    } else if (this.#watches.size > 0 && notice.kind !== "refused") {
      if (!this.#mayHear(notice.kind, notice.watchId)) {
        return;
      }
    }
    this.#sink.notify(notice);
  }

  #add(watchId: bigint, watch: UsersWatch): void {
    this.#watches.set(watchId, watch);
    if (watch.user === "") {
      void this.#confirm(watchId, watch);
    }
  }

  async #confirm(watchId: bigint, watch: UsersWatch): Promise<void> {
    const isOpen = (): boolean => this.#watches.get(watchId) === watch && !watch.isDenied;
    if ((await this.#current.isAuthOff(isOpen)) && isOpen()) {
      this.#watches.delete(watchId);
    }
  }

  #mayHear(kind: CallerWatchNotice["kind"], watchId: bigint): boolean {
    const watch = this.#watches.get(watchId);
    if (watch === undefined) {
      return true;
    }
    if (kind === "canceled" || kind === "compacted") {
      this.#watches.delete(watchId);
      return !watch.isDenied;
    }
    const { auth } = this.#node;
    if (!watch.isDenied && auth.enabled && watch.authRevision !== auth.revision) {
      this.#check(auth, watchId, watch);
    }
    return !watch.isDenied;
  }

  #check(auth: AuthReader, watchId: bigint, watch: UsersWatch): void {
    const { revision } = auth;
    const { key, rangeEnd } = watch.options;
    watch.authRevision = revision;
    const code = auth.checkRead({ user: watch.user, authRevision: revision }, key, rangeEnd);
    if (code !== undefined) {
      watch.isDenied = true;
      this.#sink.notify({ kind: "denied", watchId, code });
      // Not from inside of a notice.
      queueMicrotask(() => this.#stream.cancel(watchId));
    }
  }
}
