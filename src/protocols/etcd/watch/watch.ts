// etcdserverpb.Watch: many watches on one bidirectional stream.
//
// The node delivers notices in order, and this file turns them into responses in the same order.
// Events are sent as they were stored. What several watches receive alike is encoded once: a
// response consists of a shared header, the watch id and a shared body.
//
// Back-pressure: when the connection asks to wait, a bounded number of responses is still queued,
// unless much waits for all clients together. Then the node holds events back, which costs it one
// revision per watcher, and requests of the client stay unread, which bounds control responses too.
// After a client has half-closed the call, its watches continue until it cancels.

import {
  type Caller,
  copyBytes,
  emptyBytes,
  errorTable,
  finish,
  grpcStatus,
  QuorateError,
  requestOverheadBytes,
  type Steps,
  toRevision,
} from "../../../base/index.ts";
import type { Service, StreamCall } from "../../../net/http2/index.ts";
import type {
  CallerWatchNotice,
  CallerWatchSink,
  CallerWatchStream,
  WatchEvent,
  WatchOptions,
} from "../../../node/handle.ts";
import {
  pushWatchEvent,
  sharedWriter as writer,
  WatchCreateRequestFilterType,
  type WatchCreateRequest,
  WatchRequest,
  watchResponseHead,
  type WatchResponseFields,
} from "../../../wire/index.ts";
import type { ApiContext } from "../call/context.ts";
import { toRpcError } from "../call/errors.ts";
import { type Body, BodyEncoder } from "./bodies.ts";
import { type Watch, WatchTable, WatchTotals } from "./watch-table.ts";

/** Responses and bytes that may wait for the connection before events are held back. */
const queuedResponsesMax = 128;
const queuedBytesMax = 4 * 1024 * 1024;
/** Of more than this, each fragment waits until the connection has capacity. */
const fragmentedAtOnceBytesMax = 8 * 1024 * 1024;

/** The names in Go of the codes that a watch can be refused with. */
const goCodes: Readonly<Record<number, string>> = {
  [grpcStatus.invalidArgument]: "InvalidArgument",
  [grpcStatus.permissionDenied]: "PermissionDenied",
  [grpcStatus.unauthenticated]: "Unauthenticated",
};

/** The id of responses that concern no watch, or all of them. */
const noWatch = -1n;
const smallestKey = new Uint8Array(1);
const fragmentField = new Uint8Array([0x38, 0x01]);

export function watchService(api: ApiContext): Service {
  const bodies = new BodyEncoder(api);
  const totals = new WatchTotals(api.admission.memory.state, api.options.watchLimits);
  return {
    name: "etcdserverpb.Watch",
    methods: {
      Watch: {
        kind: "stream",
        handle: (call) =>
          new WatchCall(api, bodies, new WatchTable(totals, call.peer.address), call).start(),
      },
    },
  };
}

class WatchCall implements CallerWatchSink {
  readonly callerNow: () => Caller;
  readonly #api: ApiContext;
  readonly #bodies: BodyEncoder;
  readonly #call: StreamCall;
  readonly #stream: CallerWatchStream;
  readonly #watches: WatchTable;
  /** The watch that is being made. */
  #creating: WatchOptions | undefined;
  /** Responses written since the connection asked to wait; undefined while it does not. */
  #waiting: number | undefined;
  #isFull = false;
  /** Notices that wait behind events that are encoded in chunks. */
  #deferred: CallerWatchNotice[] | undefined;
  /** The first chunk has begun. Until then all watches are still notified of the same events. */
  #isBusy = false;
  #onDrain: (() => void) | undefined;
  #hasCancelled = false;
  #isClosed = false;

  constructor(api: ApiContext, bodies: BodyEncoder, watches: WatchTable, call: StreamCall) {
    this.#api = api;
    this.#bodies = bodies;
    this.#watches = watches;
    this.#call = call;
    this.callerNow = api.streamCallerOf(call);
    this.#stream = api.handle.openWatchStream(this);
  }

  get writable(): boolean {
    this.#isFull ||= this.#isConnectionFull;
    return !this.#isFull && !this.#isBusy;
  }

  /** The connection, which other streams share. It tells by a drain when to ask again. */
  get #isConnectionFull(): boolean {
    return !this.#isClosed && this.#call.hasCapacity?.() === false;
  }

  start(): void {
    this.#call.onCancel(() => this.#close());
    this.#call.onDrain(() => this.#drained());
    this.#call.onMessage((message) => this.#request(message));
    this.#call.onHalfClose(() => this.#halfClosed());
  }

  /**
   * jetcd leaves the stream of each closed watch open, where nothing can be said any more. It
   * ignores an error there, but would tell its listener of an ordinary end a second time.
   */
  #halfClosed(): void {
    if (this.#hasCancelled && this.#watches.isEmpty && this.#deferred === undefined) {
      this.#close();
      this.#call.end(toRpcError(new QuorateError("watchCanceled"), this.#api.logger));
    }
  }

  notify(notice: CallerWatchNotice): void {
    if (this.#isClosed) {
      return;
    }
    if (this.#deferred !== undefined) {
      this.#deferred.push(notice);
      return;
    }
    switch (notice.kind) {
      case "events":
        this.#events(notice.watchId, notice.events, notice.revision);
        break;
      case "created":
        if (this.#creating !== undefined) {
          const idField = watchIdField(notice.watchId);
          this.#watches.set(notice.watchId, { idField, options: this.#creating });
        }
        this.#control(notice.revision, { watchId: notice.watchId, created: true });
        break;
      case "refused":
        this.#refuse(notice.revision, notice.reason);
        break;
      case "progress":
        this.#control(notice.revision, { watchId: notice.watchId });
        break;
      case "canceled":
        if (this.#watches.delete(notice.watchId)) {
          this.#control(notice.revision, { watchId: notice.watchId, canceled: true });
        }
        break;
      case "denied":
        this.#watches.delete(notice.watchId);
        this.#control(this.#api.handle.status().revision, {
          watchId: notice.watchId,
          canceled: true,
          cancelReason: goText(new QuorateError(notice.code)),
        });
        break;
      case "compacted":
        this.#watches.delete(notice.watchId);
        // etcd leaves the header's revision out of this response, and only of this one.
        this.#control(0, {
          watchId: notice.watchId,
          canceled: true,
          compactRevision: notice.compactedRevision,
        });
        break;
    }
  }

  #request(message: Uint8Array): void {
    try {
      const { requestUnion } = WatchRequest.decode(message);
      switch (requestUnion?.kind) {
        case "createRequest":
          this.#create(requestUnion.value);
          break;
        case "cancelRequest":
          this.#hasCancelled = true;
          this.#stream.cancel(requestUnion.value.watchId);
          break;
        case "progressRequest":
          this.#stream.requestProgress();
          break;
        case undefined:
          // etcd ignores a request that it does not know.
          break;
      }
    } catch (error) {
      this.#close();
      this.#api.streamFailures.watch.inc();
      this.#call.end(toRpcError(error, this.#api.logger));
    }
  }

  #create(request: WatchCreateRequest): void {
    if (request.startRevision < 0) {
      this.#refuse(this.#api.handle.status().revision, errorTable.compacted.text);
      return;
    }
    const options = watchOptions(request);
    const refusal = this.#watches.refusal(options);
    if (refusal !== undefined) {
      this.#refuse(this.#api.handle.status().revision, refusal);
      return;
    }
    this.#creating = options;
    try {
      // A new watch needs a token that is still valid.
      this.#api.callerOf(this.#call);
      this.#stream.create(this.callerNow(), options);
    } catch (error) {
      if (!(error instanceof QuorateError)) {
        throw error;
      }
      this.#refuse(this.#api.handle.status().revision, goText(error));
    }
  }

  #refuse(revision: number, cancelReason: string): void {
    this.#control(revision, { watchId: noWatch, created: true, canceled: true, cancelReason });
  }

  #control(revision: number, fields: WatchResponseFields): void {
    this.#write([watchResponseHead(this.#api.headerField(revision), fields)]);
  }

  #events(watchId: bigint, events: readonly WatchEvent[], revision: number): void {
    const watch = this.#watches.get(watchId);
    if (watch === undefined) {
      return;
    }
    const body = this.#bodies.encode(events, revision);
    if (
      body instanceof Promise ||
      (body.sizeBytes > fragmentedAtOnceBytesMax && this.#isFragmented(watch, body))
    ) {
      this.#deferred = [];
      void this.#sendInChunks(watch, body);
    } else if (this.#isFragmented(watch, body)) {
      finish(this.#fragments(watch, body));
    } else {
      this.#write([body.header, watch.idField, ...body.parts]);
    }
  }

  /** Meanwhile no request of the client is read, and nothing overtakes the events. */
  async #sendInChunks(watch: Watch, encoding: Body | Promise<Body>): Promise<void> {
    this.#call.pause();
    await this.#api.yieldToLoop();
    this.#isBusy = true;
    const body = await encoding;
    const responses = this.#responses(watch, body);
    for (let isDone = false; !this.#isClosed;) {
      if (this.#isConnectionFull) {
        await new Promise<void>((resolve) => {
          this.#onDrain = resolve;
        });
      } else if (isDone) {
        // There is capacity for what came meanwhile, too.
        break;
      } else {
        isDone = responses.next().done === true;
        if (!isDone) {
          await this.#api.yieldToLoop();
        }
      }
    }
    this.#isBusy = false;
    const deferred = this.#deferred ?? [];
    this.#deferred = undefined;
    for (const notice of deferred) {
      // Where another long one begins, the others wait behind it.
      this.notify(notice);
    }
    if (this.#deferred === undefined) {
      this.#resume();
    }
  }

  *#responses(watch: Watch, body: Body): Steps<void> {
    if (this.#isFragmented(watch, body)) {
      yield* this.#fragments(watch, body);
    } else {
      this.#write([body.header, watch.idField, ...body.parts]);
    }
  }

  /** Whether the events must be split into several responses. */
  #isFragmented({ idField, options }: Watch, { events, header, sizeBytes }: Body): boolean {
    const responseBytes = header.length + idField.length + sizeBytes;
    return options.fragment && events.length > 1 && responseBytes >= this.#fragmentSizeBytes();
  }

  /** As in etcd: the limit on requests with its overhead, by the size of the whole response. */
  #fragmentSizeBytes(): number {
    return this.#api.admission.requestBytesMax + requestOverheadBytes;
  }

  /** The same events in several responses, each below the limit or with one event. */
  *#fragments(watch: Watch, body: Body): Steps<void> {
    const head = [body.header, watch.idField];
    const emptySizeBytes = body.header.length + watch.idField.length + fragmentField.length;
    let parts: Uint8Array[] = [];
    let sizeBytes = emptySizeBytes;
    for (const { event, previous } of body.events) {
      const eventParts: Uint8Array[] = [];
      const eventSizeBytes = pushWatchEvent(eventParts, event.message, previous);
      if (parts.length > 0 && sizeBytes + eventSizeBytes >= this.#fragmentSizeBytes()) {
        this.#write([...head, fragmentField, ...parts]);
        parts = [];
        sizeBytes = emptySizeBytes;
        yield;
      }
      parts.push(...eventParts);
      sizeBytes += eventSizeBytes;
    }
    this.#write([...head, ...parts]);
  }

  #write(parts: readonly Uint8Array[]): void {
    if (this.#isClosed) {
      return;
    }
    if (this.#call.write(parts) && this.#waiting === undefined) {
      return;
    }
    this.#waiting = (this.#waiting ?? 0) + 1;
    const isEnough =
      this.#waiting >= queuedResponsesMax ||
      this.#call.queuedBytes >= queuedBytesMax ||
      !this.#api.admission.memory.buffered.isAmple;
    if (isEnough) {
      this.#isFull = true;
      this.#call.pause();
    }
  }

  #drained(): void {
    this.#waiting = undefined;
    this.#onDrain?.();
    if (this.#isFull) {
      this.#isFull = false;
      this.#resume();
    }
  }

  /** Takes requests and events again, unless it is still blocked. */
  #resume(): void {
    if (this.writable && this.#deferred === undefined && !this.#isClosed) {
      this.#call.resume();
      this.#stream.resume();
    }
  }

  #close(): void {
    if (!this.#isClosed) {
      this.#isClosed = true;
      this.#onDrain?.();
      this.#watches.clear();
      this.#stream.close();
    }
  }
}

/** An error as Go prints it, since clients read that. */
function goText(error: QuorateError): string {
  return `rpc error: code = ${goCodes[error.status] ?? "Unknown"} desc = ${error.message}`;
}

function watchOptions(request: WatchCreateRequest): WatchOptions {
  return {
    // Copies: the request lies in a buffer that is much larger, and the watch may live long.
    key: request.key.length === 0 ? smallestKey : copyBytes(request.key),
    rangeEnd: copyBytes(request.rangeEnd),
    watchId: request.watchId,
    startRevision: toRevision(request.startRevision),
    previous: request.prevKv,
    progressNotify: request.progressNotify,
    noPut: request.filters.includes(WatchCreateRequestFilterType.NOPUT),
    noDelete: request.filters.includes(WatchCreateRequestFilterType.NODELETE),
    fragment: request.fragment,
  };
}

function watchIdField(watchId: bigint): Uint8Array {
  if (watchId === 0n) {
    return emptyBytes;
  }
  writer.begin();
  writer.big64(watchId);
  writer.tag(0x10);
  // A copy: the writer's view would keep its whole slab for as long as the watch lives.
  return copyBytes(writer.finish());
}
