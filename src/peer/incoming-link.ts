// The connection on which another member sends us messages and calls.

import type { Socket } from "node:net";
import { DecodeError, idToHex, readU32, utf8, writeU32 } from "../base/index.ts";
import type { MemberId, Timer } from "../base/index.ts";
import type { IntroductionValidator, OutgoingFrame, RefusalReason } from "./contract.ts";
import { FrameSocket } from "./frame-socket.ts";
import {
  encodeVerdict,
  frameHead,
  frameHeadBytes,
  frameKinds,
  introductionKind,
  messageHead,
  readMessage,
} from "./framing.ts";
import type { OpenSocket } from "./handshake.ts";
import type { LinkContext } from "./link-context.ts";
import { LivenessTimer } from "./liveness-timer.ts";

/** The peer pings each second; one that is silent for this long is gone. */
const silenceMsMax = 10_000;
const silenceCheckMs = 2_000;
const unaskedPongIntervalMs = 1_000;
/** Pings are numbered from 1. */
const noPingNumber = new Uint8Array(4);
/** Calls of one peer answered at the same time. */
const callsMax = 1024;

export class IncomingLink {
  readonly #context: LinkContext;
  readonly #from: MemberId;
  readonly #frames: FrameSocket;
  readonly #validate: IntroductionValidator;
  #callsUnderWay = 0;
  #isIntroduced = false;
  readonly #liveness = new LivenessTimer(silenceMsMax, silenceCheckMs);
  #unaskedPongAtMs = Number.NEGATIVE_INFINITY;
  #silenceTimer: Timer | undefined;
  #busySignals: Socket | undefined;

  constructor(from: MemberId, open: OpenSocket, context: LinkContext, onClosed: () => void) {
    this.#context = context;
    this.#from = from;
    this.#validate = context.handlers.expectIntroduction(from);
    this.#frames = new FrameSocket(open.socket, open.received, {
      onFrame: (kind, body) => this.#onFrame(kind, body),
      onPartOfFrame: () => this.#onPartOfFrame(),
      onReceived: (bytes) => {
        this.#liveness.heard();
        context.metrics.received(from, bytes);
        context.heardFrom(from);
      },
      onSent: (bytes) => context.metrics.sent(from, bytes),
      onDropped: (frames) => context.metrics.sendFailed(from, frames),
      onClosed: (error) => {
        this.#silenceTimer?.cancel();
        this.#busySignals?.destroy();
        if (error instanceof DecodeError) {
          context.metrics.receiveFailed(from);
          context.logger.warn(
            { peer: idToHex(from), reason: error.message },
            "dropped a link for what came over it",
          );
        }
        onClosed();
      },
    });
    this.#watchSilence();
  }

  begin(): void {
    this.#frames.begin();
  }

  /** Sends back on the caller's own link: the way to a member that has no link of ours. */
  send(frame: OutgoingFrame): void {
    this.#frames.send(messageHead(frame.type), frame.parts, frame.droppable);
  }

  /** Takes the peer's connection for busy signals. They count as long as this link does. */
  hearBusySignals(socket: Socket, onBusy: () => void): void {
    this.#busySignals?.destroy();
    this.#busySignals = socket;
    socket.on("error", () => socket.destroy());
    socket.on("data", () => {
      if (this.#isIntroduced) {
        this.#liveness.heard();
        onBusy();
      }
    });
    socket.resume();
  }

  close(): void {
    this.#frames.destroy();
  }

  #watchSilence(): void {
    this.#silenceTimer = this.#context.clock.after(silenceCheckMs, () => {
      if (this.#liveness.hasExpired()) {
        this.#frames.destroy(new Error(`nothing heard for ${silenceMsMax} ms`));
      } else {
        this.#watchSilence();
      }
    });
  }

  /** Pings wait behind a large frame, and its sender would give up the link before the end. */
  #onPartOfFrame(): void {
    const nowMs = this.#context.clock.monotonicMs();
    if (nowMs - this.#unaskedPongAtMs >= unaskedPongIntervalMs) {
      this.#unaskedPongAtMs = nowMs;
      this.#frames.send(frameHead(frameKinds.pong), [noPingNumber], false);
    }
    this.#context.handlers.onPartOfFrame(this.#from);
  }

  #onFrame(kind: number, body: Uint8Array): void {
    switch (kind) {
      case frameKinds.message:
        this.#checkIntroduced();
        this.#context.handlers.onFrame(this.#from, readMessage(body));
        return;
      case frameKinds.request:
        this.#onRequest(body);
        return;
      case frameKinds.ping:
        this.#onPing(body);
        return;
      default:
        throw new DecodeError(`frame of kind ${kind} where it does not belong`);
    }
  }

  /** A link must not outlive the reason to accept it. The peer learns why when it calls again. */
  #onPing(body: Uint8Array): void {
    const { handlers } = this.#context;
    if (handlers.isRemoved(this.#from) || handlers.isOutdated(this.#from)) {
      this.#frames.destroy();
    } else {
      this.#frames.send(frameHead(frameKinds.pong), [body.subarray(0, 4)], false);
    }
  }

  #checkIntroduced(): void {
    if (!this.#isIntroduced) {
      throw new DecodeError("no introduction came first: the peer may run Quorate 0.1.0");
    }
  }

  #onRequest(body: Uint8Array): void {
    if (body.length < 5) {
      throw new DecodeError("a call without number and kind");
    }
    const id = readU32(body, 0);
    if (body[4] === introductionKind) {
      this.#onIntroduction(id, body.subarray(5));
      return;
    }
    this.#checkIntroduced();
    if (this.#callsUnderWay >= callsMax) {
      this.#answer(frameKinds.responseError, id, [utf8("too many calls at once")]);
      return;
    }
    this.#callsUnderWay++;
    this.#context.handlers.onRequest(this.#from, body[4] as number, body.subarray(5)).then(
      (answer) => this.#answered(frameKinds.response, id, answer),
      (error: unknown) => {
        const text = error instanceof Error ? error.message : String(error);
        this.#answered(frameKinds.responseError, id, utf8(text));
      },
    );
  }

  /** What follows a first introduction waits for the verdict on it. */
  #onIntroduction(id: number, introduction: Uint8Array): void {
    const { handlers } = this.#context;
    if (!this.#isIntroduced) {
      this.#frames.hold();
    }
    this.#validate(introduction).then(
      (refusal) => {
        const own = refusal === undefined ? [handlers.introduction()] : [];
        this.#answer(frameKinds.response, id, [encodeVerdict(refusal), ...own]);
        if (refusal !== undefined) {
          this.#refuse(refusal);
        } else if (!this.#isIntroduced) {
          this.#isIntroduced = true;
          this.#frames.release();
        }
      },
      (error: Error) => this.#frames.destroy(error),
    );
  }

  #refuse(reason: RefusalReason): void {
    const { metrics, logger } = this.#context;
    metrics.refused(reason);
    logger.warn({ from: idToHex(this.#from), reason }, "refused a link");
    this.#frames.hold();
    this.#frames.end();
  }

  #answered(
    kind: typeof frameKinds.response | typeof frameKinds.responseError,
    id: number,
    body: Uint8Array,
  ): void {
    this.#callsUnderWay--;
    this.#answer(kind, id, [body]);
  }

  #answer(
    kind: typeof frameKinds.response | typeof frameKinds.responseError,
    id: number,
    body: readonly Uint8Array[],
  ): void {
    const head = frameHead(kind, 4);
    writeU32(head, frameHeadBytes, id);
    this.#frames.send(head, body, false);
  }
}
