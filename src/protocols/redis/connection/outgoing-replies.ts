// What a client is sent: replies, and messages between them, in one order and in few writes.

import type { WriteCoalescer, PipelinedSocket, Sender } from "../../../net/listener/index.ts";
import { type Answer, Pushes } from "../resp/answer.ts";
import { type ProtocolVersion, ReplyWriter } from "../resp/reply-writer.ts";
import type { Session } from "../session/session.ts";

/** Given to the socket when there are so many bytes, and when all is ready. */
const writtenBytesMax = 64 * 1024;

interface Parts {
  readonly coalescer: WriteCoalescer;
  readonly statistics: { outputBytes: number };
}

/** Those that have got messages in the present run of code. */
let notified: OutgoingReplies[] = [];

export class OutgoingReplies implements Sender {
  readonly #writer = new ReplyWriter();
  readonly #pipeline: PipelinedSocket;
  readonly #parts: Parts;
  /**
   * They follow what the writer has. In the writer each of thousands of subscribers would take a
   * slab for them.
   */
  #messages: Uint8Array[] = [];
  #messagesBytes = 0;
  /** Wait for the reply to a command that may have published them. */
  #held: Uint8Array[] | undefined;
  #heldBytes = 0;
  #isNotified = false;
  /** Replies wait for the end of this turn. */
  #isLeaving = false;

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

  /** Of messages that wait for a reply. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** To a command, as far as its client wants replies. */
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

  /** As in Redis, a client hears its own message behind the reply to the command that sent it. */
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
   * It leaves when the present run of code has ended, with all that is written by then. A client
   * that caches counts on finding the news of its own write right behind the reply.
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

  /** What was written leaves by the end of this turn, and overtakes no message to anybody. */
  depart(): void {
    if (notified.length > 0) {
      OutgoingReplies.#flushNotified();
    }
    if (this.#writer.sizeBytes > 0 && !this.#isLeaving) {
      this.#isLeaving = true;
      this.#parts.coalescer.add(this);
    }
  }

  flush(): void {
    this.#isLeaving = false;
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
