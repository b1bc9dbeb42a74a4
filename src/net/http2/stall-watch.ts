// Times out connections whose clients take too long: for the preface, for the rest of a frame, to
// read their answers, or to answer a keep-alive ping. Each is checked about once a second.

import { closedMessage, isStalled } from "../listener/index.ts";
import type { Call } from "./call.ts";
import type { Connection } from "./connection.ts";
import { ConnectionError, type ErrorCode, errorCode } from "./frame.ts";
import type { FrameHandler } from "./frame-handler.ts";

const keepAlivePing = Uint8Array.of(0x6b, 0x65, 0x65, 0x70, 0, 0, 0, 0);
/** How long all streams of a connection may be taken before the operator is told. */
const fullWarningMs = 3_000;

/** "drop" closes without GOAWAY, for a client that would not read it. */
export type Verdict = ConnectionError | "drop" | undefined;

function late(code: ErrorCode, message: string): ConnectionError {
  return new ConnectionError(code, message);
}

export class StallWatch {
  readonly #connection: Connection;
  readonly #frames: FrameHandler;
  readonly #openedMs: number;
  #heardMs: number;
  /** The frame or header block that was incomplete at the last look, and since when. */
  #partial = 0;
  #partialSinceMs: number;
  /** When bytes last moved while some were waiting, in or out. */
  #progressMs: number;
  /** Streams with something queued: the frames each had sent, and since when. */
  #queues = new Map<Call, { readonly sent: number; readonly sinceMs: number }>();
  /** The newest stream while no further one may be opened, and when that is to be logged. */
  #full: { readonly lastStreamId: number; warnMs: number } | undefined;
  #dataFramesSeen = 0;
  #messagesSeen = 0;
  #pingedMs: number | undefined;

  constructor(connection: Connection, frames: FrameHandler, nowMs: number) {
    this.#connection = connection;
    this.#frames = frames;
    this.#openedMs = nowMs;
    this.#heardMs = nowMs;
    this.#progressMs = nowMs;
    this.#partialSinceMs = nowMs;
  }

  /** Bytes of the client have come. */
  heard(nowMs: number): void {
    this.#heardMs = nowMs;
    this.#pingedMs = undefined;
  }

  /** What has taken too long, if anything. `writing`: the socket holds bytes not taken yet. */
  check(nowMs: number, writing: boolean): Verdict {
    if (this.#connection.closing) {
      return undefined;
    }
    this.#checkStreamLimit(nowMs);
    return (
      this.#checkStart(nowMs) ??
      this.#checkPartial(nowMs) ??
      this.#checkProgress(nowMs, writing) ??
      this.#checkIdle(nowMs) ??
      this.#keepAlive(nowMs)
    );
  }

  /** Clients hold further calls back without an error, so only the log can tell why they hang. */
  #checkStreamLimit(nowMs: number): void {
    const { host, lastStreamId, streamCount, streamLimit } = this.#connection;
    if (streamCount < streamLimit.streamsMax) {
      this.#full = undefined;
    } else if (this.#full?.lastStreamId !== lastStreamId) {
      this.#full = { lastStreamId, warnMs: nowMs + fullWarningMs };
    } else if (nowMs >= this.#full.warnMs) {
      this.#full.warnMs = Number.POSITIVE_INFINITY;
      host.warn(
        `a client keeps ${streamCount} calls open, and further ones wait for them: ` +
          "if they are watches or locks, raise --max-concurrent-streams",
      );
    }
  }

  #checkStart(nowMs: number): Verdict {
    const { limits } = this.#connection.shared;
    const age = nowMs - this.#openedMs;
    if (!this.#frames.settingsSeen) {
      return age > limits.prefaceTimeoutMs ? "drop" : undefined;
    }
    if (!this.#frames.settingsAcknowledged && age > limits.settingsAckTimeoutMs) {
      return late(errorCode.settingsTimeout, "SETTINGS not acknowledged");
    }
    return undefined;
  }

  #checkPartial(nowMs: number): Verdict {
    const { partial } = this.#frames;
    if (partial !== this.#partial) {
      this.#partial = partial;
      this.#partialSinceMs = nowMs;
    }
    const { partialFrameTimeoutMs } = this.#connection.shared.limits;
    return partial !== 0 && nowMs - this.#partialSinceMs > partialFrameTimeoutMs
      ? late(errorCode.enhanceYourCalm, "frame or header block not finished")
      : undefined;
  }

  #checkProgress(nowMs: number, writing: boolean): Verdict {
    const connection = this.#connection;
    const { limits } = connection.shared;
    const queued = connection.sender.queuedBytes + connection.sender.writer.length;
    const { dataFrames } = connection.sender;
    const { messagesAssembled } = connection;
    const waiting = writing || queued > 0 || connection.assemblingBytes > 0;
    // Frames are made only as the socket and the windows take them, so they tell of progress.
    const moved = dataFrames !== this.#dataFramesSeen || messagesAssembled !== this.#messagesSeen;
    this.#dataFramesSeen = dataFrames;
    this.#messagesSeen = messagesAssembled;
    if (!waiting || moved) {
      this.#progressMs = nowMs;
    } else if (isStalled(limits, queued, nowMs - this.#progressMs)) {
      connection.host.warn(closedMessage("it does not read its answers or finish its requests"));
      return "drop";
    }
    this.#checkStreams(nowMs);
    return undefined;
  }

  /** While others move, a stream whose queue does not is reset alone. */
  #checkStreams(nowMs: number): void {
    const connection = this.#connection;
    const before = this.#queues;
    this.#queues = new Map();
    if (connection.sender.queuedBytes === 0) {
      return;
    }
    for (const call of connection.streams) {
      if (call.partsBytes > 0) {
        const { queuedFramesSent: sent } = call;
        const seen = before.get(call);
        const queue = seen?.sent === sent ? seen : { sent, sinceMs: nowMs };
        if (isStalled(connection.shared.limits, call.unreadBytes, nowMs - queue.sinceMs)) {
          connection.host.warn("reset a stream that its client does not read");
          connection.abort(call);
        } else {
          this.#queues.set(call, queue);
        }
      }
    }
  }

  #checkIdle(nowMs: number): Verdict {
    const connection = this.#connection;
    const { idleTimeoutMs } = connection.shared.limits;
    if (connection.streamCount === 0 && nowMs - connection.idleSinceMs > idleTimeoutMs) {
      return late(errorCode.noError, "idle");
    }
    return undefined;
  }

  #keepAlive(nowMs: number): Verdict {
    const { keepAliveIntervalMs, keepAliveTimeoutMs } = this.#connection.shared.options;
    if (this.#pingedMs !== undefined) {
      return nowMs - this.#pingedMs > keepAliveTimeoutMs ? "drop" : undefined;
    }
    if (nowMs - this.#heardMs > keepAliveIntervalMs) {
      this.#pingedMs = nowMs;
      this.#connection.sender.writer.ping(keepAlivePing, false);
      this.#connection.wake();
    }
    return undefined;
  }
}
