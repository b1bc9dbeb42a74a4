// The connection on which this member sends messages and calls to one peer. It reconnects with
// exponential backoff, which a call from the peer cuts short. Pings measure the round-trip time and
// detect dead connections.

import { DecodeError, idToHex, readU32, writeU32 } from "../base/index.ts";
import type { MemberId, Timer } from "../base/index.ts";
import type { AcceptedLink } from "./busy-signals.ts";
import type {
  IntroductionValidator,
  OutgoingFrame,
  PeerAddress,
  PeerLinkStatus,
} from "./contract.ts";
import { FrameSocket } from "./frame-socket.ts";
import {
  decodeVerdict,
  frameHead,
  frameHeadBytes,
  frameKinds,
  introductionId,
  introductionKind,
  messageHead,
  readMessage,
} from "./framing.ts";
import { RefusedError } from "./handshake.ts";
import type { OpenSocket } from "./handshake.ts";
import { dialMember } from "./link-context.ts";
import type { LinkContext } from "./link-context.ts";
import { PeerError } from "./peer-error.ts";
import { PendingCalls } from "./pending-calls.ts";
import { LivenessTimer } from "./liveness-timer.ts";

const backoffMsMin = 20;
const backoffMsMax = 1000;
const pingIntervalMs = 1000;
/** A link on which nothing came back for this long is dead. */
const silenceMsMax = 4000;
/** Frames that are buffered while the link is dialing. */
const earlyFramesMax = 256;

interface EarlyFrame {
  readonly head: Uint8Array;
  readonly parts: readonly Uint8Array[];
  readonly droppable: boolean;
}

type LinkState =
  | { readonly kind: "dialing"; readonly abort: AbortController; readonly early: EarlyFrame[] }
  | {
      readonly kind: "connected";
      readonly frames: FrameSocket;
      readonly validate: IntroductionValidator;
      /** The peer has introduced itself, and was accepted. */
      isIntroduced: boolean;
      readonly route: AcceptedLink["route"];
    }
  | { readonly kind: "pausing"; readonly timer: Timer }
  | { readonly kind: "closed" };

export class OutgoingLink {
  readonly #context: LinkContext;
  readonly #to: MemberId;
  #urls: readonly string[];
  #nextUrl = 0;
  #state: LinkState;
  #backoffMs = backoffMsMin;
  #lostScheduled = false;
  readonly #calls: PendingCalls;
  #pingTimer: Timer | undefined;
  #pingSentAtMs: number | undefined;
  #pingNumber = 0;
  readonly #liveness = new LivenessTimer(silenceMsMax, pingIntervalMs);
  #roundTripMs: number | undefined;
  /** The failure logged last, so that a peer that stays down does not fill the log. */
  #loggedFailure = "";

  constructor(peer: PeerAddress, context: LinkContext) {
    this.#context = context;
    this.#to = peer.id;
    this.#urls = peer.urls;
    this.#calls = new PendingCalls(context.clock);
    this.#state = this.#dial();
  }

  setUrls(urls: readonly string[]): void {
    this.#urls = urls;
  }

  send(frame: OutgoingFrame): void {
    if (!this.#sendFrame(messageHead(frame.type), frame.parts, frame.droppable)) {
      this.#lost(1);
    }
  }

  flush(): void {
    if (this.#state.kind === "connected") {
      this.#state.frames.flush();
    }
  }

  get accepted(): AcceptedLink | undefined {
    return this.#state.kind === "connected" && this.#state.isIntroduced ? this.#state : undefined;
  }

  /** The peer cannot answer pings for now. */
  onBusy(): void {
    this.#liveness.heard();
  }

  request(kind: number, body: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    if (this.#state.kind === "closed" || this.#state.kind === "pausing") {
      return Promise.reject(unreachable(this.#to));
    }
    return this.#calls.call(timeoutMs, (id) => {
      this.#sendFrame(requestHead(id, kind), [body], false);
    });
  }

  /** Sends this member's introduction, also a repeated one. */
  introduce(): void {
    if (this.#state.kind === "connected") {
      const introduction = this.#context.handlers.introduction();
      const head = requestHead(introductionId, introductionKind);
      this.#state.frames.send(head, [introduction], false);
    }
  }

  /** The peer is there: it has just called us. */
  retryNow(): void {
    if (this.#state.kind === "pausing") {
      this.#state.timer.cancel();
      this.#backoffMs = backoffMsMin;
      this.#state = this.#dial();
    }
  }

  status(lastReceivedAtMs: number | undefined): PeerLinkStatus {
    const { kind } = this.#state;
    return {
      id: this.#to,
      connected: kind === "connected",
      roundTripMs: this.#roundTripMs,
      lastReceivedAtMs,
      queuedBytes: this.#state.kind === "connected" ? this.#state.frames.queuedBytes : 0,
    };
  }

  close(): void {
    const state = this.#state;
    this.#state = { kind: "closed" };
    if (state.kind === "dialing") {
      state.abort.abort();
    } else if (state.kind === "pausing") {
      state.timer.cancel();
    } else if (state.kind === "connected") {
      state.frames.destroy();
      this.#context.metrics.connected(this.#to, false);
    }
    this.#pingTimer?.cancel();
    this.#calls.failAll(new PeerError("aborted", "the link was closed"));
  }

  #sendFrame(head: Uint8Array, parts: readonly Uint8Array[], droppable: boolean): boolean {
    const state = this.#state;
    if (state.kind === "connected") {
      state.frames.send(head, parts, droppable);
      return true;
    }
    if (state.kind === "dialing") {
      state.early.push({ head, parts, droppable });
      if (state.early.length > earlyFramesMax) {
        state.early.shift();
        this.#lost(1);
      }
      return true;
    }
    return false;
  }

  /** Reports lost frames once in a tick, and never from within `send`. */
  #lost(frames: number): void {
    if (frames > 0) {
      this.#context.metrics.sendFailed(this.#to, frames);
    }
    if (!this.#lostScheduled) {
      this.#lostScheduled = true;
      queueMicrotask(() => {
        this.#lostScheduled = false;
        if (this.#state.kind !== "closed") {
          this.#context.handlers.onUnreachable(this.#to);
        }
      });
    }
  }

  #dial(): LinkState {
    const abort = new AbortController();
    const state: LinkState = { kind: "dialing", abort, early: [] };
    const url = this.#urls[this.#nextUrl++ % this.#urls.length];
    const dialed =
      url === undefined
        ? Promise.reject(new PeerError("unreachable", "the peer has no URL"))
        : dialMember(this.#context, this.#to, url, "messages", abort.signal);
    dialed.then(
      (open) => {
        if (this.#state === state) {
          this.#connected(open, url as string, state.early);
        } else {
          open.socket.destroy();
        }
      },
      (error: unknown) => {
        if (this.#state === state) {
          this.#failed(error, state.early.length);
        }
      },
    );
    return state;
  }

  #connected(open: OpenSocket, url: string, early: readonly EarlyFrame[]): void {
    const { metrics, logger, transport } = this.#context;
    const frames = new FrameSocket(open.socket, open.received, {
      onFrame: (kind, body) => this.#onFrame(kind, body),
      onReceived: (bytes) => {
        this.#liveness.heard();
        metrics.received(this.#to, bytes);
        this.#context.heardFrom(this.#to);
      },
      onSent: (bytes) => metrics.sent(this.#to, bytes),
      onDropped: (count) => this.#lost(count),
      onClosed: (error) => {
        if (this.#state.kind === "connected" && this.#state.frames === frames) {
          this.#pingTimer?.cancel();
          metrics.connected(this.#to, false);
          this.#failed(error ?? new Error("the other side closed the link"), 0);
        }
      },
    });
    const validate = this.#context.handlers.expectIntroduction(this.#to);
    const { remoteAddress } = open.socket;
    const route: AcceptedLink["route"] = () =>
      remoteAddress === undefined ? undefined : transport.routeTo?.(url, remoteAddress);
    this.#state = { kind: "connected", frames, validate, isIntroduced: false, route };
    this.#backoffMs = backoffMsMin;
    this.#loggedFailure = "";
    this.#liveness.heard();
    this.#pingSentAtMs = undefined;
    metrics.connected(this.#to, true);
    logger.info({ peer: idToHex(this.#to) }, "link to peer established");
    this.introduce();
    for (const { head, parts, droppable } of early) {
      frames.send(head, parts, droppable);
    }
    frames.begin();
    this.#ping(frames);
  }

  #failed(error: unknown, framesLost: number): void {
    const { clock, rng, handlers, logger, metrics } = this.#context;
    const text = error instanceof Error ? error.message : String(error);
    if (text !== this.#loggedFailure) {
      this.#loggedFailure = text;
      logger.warn({ peer: idToHex(this.#to), reason: text }, "no link to peer");
    }
    if (error instanceof DecodeError) {
      metrics.receiveFailed(this.#to);
    }
    // Half of the backoff is jitter, so that members do not dial each other in lockstep.
    const delayMs = this.#backoffMs / 2 + (this.#backoffMs / 2) * (rng.below(1024) / 1024);
    this.#backoffMs = Math.min(backoffMsMax, this.#backoffMs * 2);
    const timer = clock.after(delayMs, () => {
      this.#state = this.#dial();
    });
    this.#state = { kind: "pausing", timer };
    this.#calls.failAll(unreachable(this.#to, error));
    this.#lost(framesLost);
    if (error instanceof RefusedError) {
      this.#backoffMs = backoffMsMax;
      handlers.onRefused(this.#to, error.refusal);
    }
  }

  #onFrame(kind: number, body: Uint8Array): void {
    const state = this.#state;
    if (state.kind !== "connected") {
      return;
    }
    switch (kind) {
      case frameKinds.response:
      case frameKinds.responseError:
        if (body.length < 4) {
          throw new DecodeError("an answer without a number");
        }
        if (readU32(body, 0) === introductionId) {
          this.#onIntroduced(state, kind === frameKinds.response ? body.subarray(4) : undefined);
          return;
        }
        this.#calls.answer(readU32(body, 0), body.subarray(4), kind === frameKinds.responseError);
        return;
      case frameKinds.pong:
        this.#onPong(body);
        return;
      // From a member that does not know us as one yet, and so has no link of its own.
      case frameKinds.message:
        if (state.isIntroduced) {
          this.#context.handlers.onFrame(this.#to, readMessage(body));
        }
        return;
      default:
        throw new DecodeError(`frame of kind ${kind} where it does not belong`);
    }
  }

  /** Undefined: the peer does not know introductions. */
  #onIntroduced(state: LinkState & { kind: "connected" }, answer: Uint8Array | undefined): void {
    const { frames } = state;
    if (answer === undefined) {
      this.#context.handlers.onUnsupportedPeer(this.#to);
      this.#backoffMs = backoffMsMax;
      frames.destroy(new PeerError("unreachable", "the peer runs Quorate 0.1.0"));
      return;
    }
    const refusal = decodeVerdict(answer);
    if (refusal !== undefined) {
      this.#backoffMs = backoffMsMax;
      frames.destroy(new RefusedError(`member ${idToHex(this.#to)}`, refusal));
      return;
    }
    frames.hold();
    state.validate(answer.subarray(1)).then(
      (reason) => {
        if (reason === undefined) {
          state.isIntroduced = true;
          frames.release();
        } else {
          this.#backoffMs = backoffMsMax;
          frames.destroy(new PeerError("unreachable", `the peer is refused here: ${reason}`));
        }
      },
      (error: Error) => frames.destroy(error),
    );
  }

  #ping(frames: FrameSocket): void {
    const { clock } = this.#context;
    const nowMs = clock.monotonicMs();
    if (this.#liveness.hasExpired()) {
      frames.destroy(new Error(`nothing heard for ${silenceMsMax} ms`));
      return;
    }
    if (this.#pingSentAtMs === undefined) {
      this.#pingSentAtMs = nowMs;
      this.#pingNumber = (this.#pingNumber + 1) >>> 0;
      const head = frameHead(frameKinds.ping, 4);
      writeU32(head, frameHeadBytes, this.#pingNumber);
      frames.send(head, [], false);
    }
    this.#pingTimer = clock.after(pingIntervalMs, () => this.#ping(frames));
  }

  #onPong(body: Uint8Array): void {
    const sentAtMs = this.#pingSentAtMs;
    if (body.length !== 4) {
      throw new DecodeError("a pong has 4 bytes");
    }
    if (sentAtMs !== undefined && readU32(body, 0) === this.#pingNumber) {
      const sampleMs = this.#context.clock.monotonicMs() - sentAtMs;
      this.#pingSentAtMs = undefined;
      this.#roundTripMs =
        this.#roundTripMs === undefined ? sampleMs : this.#roundTripMs * 0.875 + sampleMs * 0.125;
      this.#context.metrics.roundTrip(this.#to, sampleMs);
    }
  }
}

function requestHead(id: number, kind: number): Uint8Array {
  const head = frameHead(frameKinds.request, 5);
  writeU32(head, frameHeadBytes, id);
  head[frameHeadBytes + 4] = kind;
  return head;
}

function unreachable(to: MemberId, cause?: unknown): PeerError {
  return new PeerError("unreachable", `no link to member ${idToHex(to)}`, { cause });
}
