// The output side of a connection: coalesces replies and pushed messages into few writes, in order.

import type { WriteCoalescer, PipelinedSocket, Sender } from "../../../net/listener/index.ts";
import { type Answer, Pushes } from "../resp/answer.ts";
import { type ProtocolVersion, ReplyWriter } from "../resp/reply-writer.ts";
import type { Session } from "../session/session.ts";

/** Output is flushed at this size, and when nothing more is ready. */
const writtenBytesMax = 64 * 1024;

interface Parts {
  readonly coalescer: WriteCoalescer;
  readonly statistics: { outputBytes: number };
}

/** The connections that got messages since the last microtask checkpoint. */
let notified: OutgoingReplies[] = [];

export class OutgoingReplies implements Sender {
  readonly #writer = new ReplyWriter();
  readonly #pipeline: PipelinedSocket;
  readonly #parts: Parts;
  /** They follow the writer's bytes. In the writer they would cost a slab for each subscriber. */
  #messages: Uint8Array[] = [];
  #messagesBytes = 0;
  /** Messages that wait for the reply to a command that may have published them. */
  #held: Uint8Array[] | undefined;
  #heldBytes = 0;
  #isNotified = false;
  /** Replies wait for the end of this tick. */
  #isFlushScheduled = false;

  constructor(pipeline: PipelinedSocket, parts: Parts) {
    this.#pipeline = pipeline;
    this.#parts = parts;
  }

  get version(): ProtocolVersion {
    return this.#writer.version;
  }

  set version(version: ProtocolVersion) {
    this.#writer.version = version;
  }

  /** Enough for a write. */
  get isFull(): boolean {
    return this.#writer.sizeBytes + this.#messagesBytes > writtenBytesMax;
  }

  /** The size of the messages that wait for a reply. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** Writes the answer to a command, unless CLIENT REPLY suppresses it. */
  answer(answer: Answer, session: Pick<Session, "replyMode">): void {
    if (answer instanceof Pushes) {
      this.#writeMessages();
      answer.messages.forEach((items) => this.#writer.push(items));
      // They stand for the reply that was to be skipped.
      session.replyMode = session.replyMode === "off" ? "off" : "on";
    } else if (answer !== undefined && session.replyMode === "on") {
      this.#writeMessages();
      this.#writer.write(answer);
    } else if (answer !== undefined && session.replyMode === "skip") {
      session.replyMode = "on";
    }
  }

  /** As in Redis, a client gets its own message after the reply to the command that sent it. */
  holdMessages(): void {
    this.#held = [];
  }

  releaseMessages(): void {
    const held = this.#held;
    this.#held = undefined;
    this.#heldBytes = 0;
    held?.forEach((encoded) => this.message(encoded, true));
  }

  /**
   * It is flushed in a microtask, with all that is written by then. A caching client relies on
   * finding the invalidation for its own write right after the reply.
   */
  message(encoded: Uint8Array, isInPlace: boolean): void {
    if (this.#held !== undefined && !isInPlace) {
      this.#held.push(encoded);
      this.#heldBytes += encoded.length;
      return;
    }
    this.#messages.push(encoded);
    this.#messagesBytes += encoded.length;
    if (this.isFull) {
      this.flush();
    } else if (!this.#isNotified) {
      this.#isNotified = true;
      if (notified.push(this) === 1) {
        queueMicrotask(OutgoingReplies.#flushNotified);
      }
    }
  }

  static readonly #flushNotified = (): void => {
    const all = notified;
    notified = [];
    for (const each of all) {
      each.#isNotified = false;
      each.flush();
    }
  };

  /** Flushes by the end of this tick, after the pending messages of all connections. */
  flushSoon(): void {
    if (notified.length > 0) {
      OutgoingReplies.#flushNotified();
    }
    if (this.#writer.sizeBytes > 0 && !this.#isFlushScheduled) {
      this.#isFlushScheduled = true;
      this.#parts.coalescer.add(this);
    }
  }

  flush(): void {
    this.#isFlushScheduled = false;
    this.#parts.statistics.outputBytes += this.#writer.sizeBytes + this.#messagesBytes;
    if (this.#messagesBytes > 0 && !this.#pipeline.isBackedUp) {
      this.#writeMessages();
    }
    if (this.#writer.sizeBytes > 0) {
      this.#pipeline.flush(this.#writer);
    }
    if (this.#messagesBytes > 0) {
      this.#pipeline.sendShared(this.#takeMessages());
    }
  }

  #takeMessages(): readonly Uint8Array[] {
    const messages = this.#messages;
    this.#messages = [];
    this.#messagesBytes = 0;
    return messages;
  }

  #writeMessages(): void {
    if (this.#messagesBytes > 0) {
      for (const encoded of this.#takeMessages()) {
        this.#writer.bytes(encoded);
      }
    }
  }
}
