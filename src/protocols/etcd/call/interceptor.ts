// Checks every call before its service sees it, in etcd's order:
//
// - the client's rate limit;
// - whether a learner serves the method (rpc-table.ts);
// - that the client's API version is text;
// - that a leader is known, if the client requires one;
// - that the call would not wait for a disk that hangs;
// - while authentication is on, that the caller is a user, or root, as the table says.
//
// Permissions on keys are checked where the keys are read or written. If this member's state may be
// too old to judge the caller, the call first waits until it is current.

import { type Caller, grpcStatus, noMember, permit, QuorateError } from "../../../base/index.ts";
import type {
  CallContext,
  MethodHandler,
  ReplyBytes,
  StreamHandler,
  UnaryHandler,
} from "../../../net/http2/index.ts";
import { RpcError } from "../../../net/http2/index.ts";
import { RangeRequest } from "../../../wire/index.ts";
import { AuditedCall, auditedCalls } from "./audited-calls.ts";
import { type ApiContext, clientOf } from "./context.ts";
import { toRpcError } from "./errors.ts";
import { InterceptedStream } from "./intercepted-stream.ts";
import { countedWhileWaiting, countStream } from "./long-lived-calls.ts";
import type { LeaderMonitor } from "./leader-monitor.ts";
import type { RpcMetrics } from "./rpc-metrics.ts";
import {
  changesMembers,
  describesMember,
  followsApply,
  isEndless,
  type Rpc,
  waitsForApply,
  waitsForOthers,
} from "./rpc-table.ts";

const replacementCharacter = "\ufffd";

export class Interceptor {
  readonly #api: ApiContext;
  readonly #metrics: RpcMetrics;
  readonly #leader: LeaderMonitor;
  readonly #endless = new Set<InterceptedStream>();

  constructor(api: ApiContext, metrics: RpcMetrics, leader: LeaderMonitor) {
    this.#api = api;
    this.#metrics = metrics;
    this.#leader = leader;
  }

  guard(rpc: Rpc, handler: MethodHandler): MethodHandler {
    const isLongLived = isEndless(rpc) || waitsForOthers(rpc.method);
    return handler.kind === "unary"
      ? {
          kind: "unary",
          isLongLived,
          handle: this.#audited(rpc, this.#guardUnary(rpc, handler.handle)),
        }
      : { kind: "stream", isLongLived, handle: this.#guardStream(rpc, handler.handle) };
  }

  /** As `Api.endStreams`. */
  endStreams(): void {
    const error = toRpcError(new QuorateError("stopped"), this.#api.logger);
    for (const stream of this.#endless) {
      stream.abort(error);
    }
  }

  /** Also what is refused. */
  #audited({ method }: Rpc, handle: UnaryHandler): UnaryHandler {
    const subjectOf = auditedCalls[method];
    if (subjectOf === undefined) {
      return handle;
    }
    return (request, call) => {
      const subject = subjectOf(request);
      const serve = () => handle(request, call);
      return subject === undefined ? serve() : new AuditedCall(this.#api, call).run(subject, serve);
    };
  }

  #guardUnary(rpc: Rpc, written: UnaryHandler): UnaryHandler {
    const { state } = this.#api.admission.memory;
    const handle = waitsForOthers(rpc.method) ? countedWhileWaiting(state, written) : written;
    const { started, messages } = this.#metrics.countersOf(rpc);
    const mustBeCurrent = changesMembers(rpc);
    const serve: UnaryHandler = (request, call) => {
      if (this.#api.handle.auth.enabled) {
        this.#authorize(rpc, call);
      }
      return mustBeCurrent ? this.#onceCurrent(rpc, handle, request, call) : handle(request, call);
    };
    return (request, call) => {
      started.inc();
      messages.received.inc();
      this.#check(rpc, call, "unary", request);
      const pending = this.#admit(rpc, call, request);
      if (pending !== undefined) {
        return pending.then(() => serve(request, call));
      }
      return serve(request, call);
    };
  }

  async #onceCurrent(
    rpc: Rpc,
    handle: UnaryHandler,
    request: Uint8Array,
    call: CallContext,
  ): Promise<ReplyBytes> {
    await this.#api.admission.catchUp();
    this.#checkLearner(rpc, request);
    this.#authorize(rpc, call);
    return handle(request, call);
  }

  /** Throws or rejects beyond the rate limit. Undefined if the caller can be judged at once. */
  #admit(rpc: Rpc, call: CallContext, request?: Uint8Array): Promise<void> | undefined {
    const { admission } = this.#api;
    const counted = admission.rates && admission.checkRate(clientOf(call));
    return counted === undefined
      ? this.#prepareCaller(rpc, call, request)
      : counted.then(() => this.#prepareCaller(rpc, call, request));
  }

  /** As `Admission.prepare`. Meanwhile this member may find out that it is a learner. */
  #prepareCaller(rpc: Rpc, call: CallContext, request?: Uint8Array): Promise<void> | undefined {
    const { handle, admission } = this.#api;
    if (handle.hasJoined && !handle.auth.enabled) {
      return undefined;
    }
    const pending = admission.prepare(clientOf(call), describesMember(rpc));
    return pending?.then(() => this.#checkLearner(rpc, request));
  }

  #checkLearner(rpc: Rpc, request: Uint8Array | undefined): void {
    if (this.#api.handle.standing.isLearner && !servedByLearner(rpc, request)) {
      throw new QuorateError("learnerRpcNotSupported");
    }
  }

  #authorize(rpc: Rpc, call: CallContext): void {
    if (rpc.access !== "open" && rpc.access !== "watch") {
      this.#permit(rpc, this.#api.callerOf(call));
    }
  }

  #permit({ access }: Rpc, caller: Caller): void {
    const { auth } = this.#api.handle;
    permit(access === "root" ? auth.checkRoot(caller) : auth.checkLogin(caller));
  }

  /** Ends the stream when its caller may not make the call any more. */
  #followAccess(rpc: Rpc, stream: InterceptedStream): void {
    const callerNow = this.#api.streamCallerOf(stream);
    // Its token must be valid the first time.
    callerNow();
    const stop = this.#api.handle.accessChanges.follow(() => {
      try {
        this.#permit(rpc, callerNow());
      } catch (error) {
        stream.abort(toRpcError(error, this.#api.logger));
      }
    });
    stream.onOver(stop);
  }

  /** A stream may idle while thousands of newer tokens pass through the cache. */
  #retainToken(stream: InterceptedStream): void {
    const release = !stream.cancelled && this.#api.admission.callers.retain(clientOf(stream));
    if (release) {
      stream.onOver(release);
    }
  }

  #guardStream(rpc: Rpc, handle: StreamHandler): StreamHandler {
    const { started, messages } = this.#metrics.countersOf(rpc);
    return (call) => {
      started.inc();
      const stream = new InterceptedStream(call, messages);
      if (auditedCalls[rpc.method] !== undefined) {
        const audited = new AuditedCall(this.#api, call);
        const cancelled = new RpcError(grpcStatus.cancelled, "cancelled");
        stream.onOver(() => audited.record("", stream.ending ? stream.ending.error : cancelled));
      }
      if (isEndless(rpc) && !stream.cancelled) {
        this.#endless.add(stream);
        stream.onOver(() => this.#endless.delete(stream));
        countStream(this.#api.admission.memory.state, rpc, stream);
        if (stream.cancelled) {
          return undefined;
        }
      }
      const fail = (error: unknown): void => stream.end(toRpcError(error, this.#api.logger));
      const go = (): void | Promise<void> => {
        this.#retainToken(stream);
        try {
          this.#authorize(rpc, call);
          // Watches, also those of recipes, end one by one (access/caller-watches.ts).
          if ((rpc.access === "keys" || rpc.access === "root") && !stream.cancelled) {
            this.#followAccess(rpc, stream);
          }
        } catch (error) {
          fail(error);
          return undefined;
        }
        if (requiresLeader(call)) {
          this.#leader.watch(stream, followsApply(rpc));
        }
        return handle(stream);
      };
      let pending: Promise<void> | undefined;
      try {
        this.#check(rpc, call, "stream", undefined);
        pending = this.#admit(rpc, call);
      } catch (error) {
        fail(error);
        return undefined;
      }
      return pending ? pending.then(() => (stream.cancelled ? undefined : go()), fail) : go();
    };
  }

  #check(
    rpc: Rpc,
    call: CallContext,
    type: "unary" | "stream",
    request: Uint8Array | undefined,
  ): void {
    this.#checkLearner(rpc, request);
    const version = call.metadata("client-api-version");
    if (version !== undefined && !isText(version)) {
      throw new QuorateError("invalidClientApiVersion");
    }
    this.#metrics.clientRequest(type, version ?? "unknown");
    if (this.#api.handle.standing.leader === noMember && requiresLeader(call)) {
      throw new QuorateError("noLeader");
    }
    if (this.#api.handle.isStalled) {
      checkWhileStalled(rpc, call, request);
    }
  }
}

/** Refuses what would wait in vain, so that its client turns to another member. */
function checkWhileStalled(rpc: Rpc, call: CallContext, request: Uint8Array | undefined): void {
  // What a learner serves needs no current state.
  if (waitsForApply(rpc) && !servedByLearner(rpc, request)) {
    throw new QuorateError("diskStalled");
  }
  if (followsApply(rpc) && requiresLeader(call)) {
    throw new QuorateError("noLeader");
  }
}

function servedByLearner(rpc: Rpc, request: Uint8Array | undefined): boolean {
  if (rpc.learner !== "serializable") {
    return rpc.learner === "yes";
  }
  return request !== undefined && RangeRequest.decode(request).serializable;
}

export function requiresLeader(call: CallContext): boolean {
  return call.metadata("hasleader") === "true";
}

/**
 * Whether a header's value was UTF-8. Transports give one character a byte, which must be
 * decodable; what holds more than bytes was decoded already.
 */
function isText(value: string): boolean {
  let ascii = true;
  for (let i = 0; i < value.length; i++) {
    ascii &&= value.charCodeAt(i) < 0x80;
  }
  if (ascii) {
    return true;
  }
  const decoded = isBytes(value) ? Buffer.from(value, "latin1").toString("utf8") : value;
  return !decoded.includes(replacementCharacter);
}

function isBytes(value: string): boolean {
  for (let i = 0; i < value.length; i++) {
    if (value.charCodeAt(i) > 0xff) {
      return false;
    }
  }
  return true;
}
