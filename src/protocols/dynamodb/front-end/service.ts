// Answers the HTTP requests of DynamoDB clients: finds the operation and the caller, parses the
// body, and calls the handler. No promise is made for a request that need not wait.
//
// The signature is checked before the body is parsed, so that strangers cannot cause that work.
// During an election requests wait in the node, until its timeout.

import type { Admission } from "../../../admission/index.ts";
import { type MetricsRegistry, QuorateError, release03Level } from "../../../base/index.ts";
import type { BodyRule, HttpReply, HttpRequest } from "../../../net/http2/contract.ts";
import { type Identity, identify } from "../auth/callers.ts";
import { targetHeader, targetOf } from "../auth/signature.ts";
import type { Handler, Reply } from "../context.ts";
import type { DynamoDbExecutor } from "../executor.ts";
import { operationsByTarget } from "../operations/index.ts";
import { auditOperation } from "./audited-operations.ts";
import { parseInput } from "./json-input.ts";
import { OperationMetrics, success } from "./operation-metrics.ts";
import {
  type Attempt,
  noMemoryForReply,
  notUpgraded,
  refusalOf,
  unknownOperation,
} from "./refusals.ts";
import { errorReply, type Refusal, successReply } from "./replies.ts";

/** @limit dynamodb: Size of a request's body. Status 413. */
const bodyBytesMax = 16 * 1024 * 1024;

export const bodyRule: BodyRule = {
  header: targetHeader,
  bytesMax: bodyBytesMax,
  refuse: () =>
    errorReply({
      type: "RequestEntityTooLargeException",
      message: `Request size exceeded ${bodyBytesMax} bytes`,
      extra: undefined,
    }),
};

/** On an address that serves others too. */
export function isForDynamoDb(request: HttpRequest): boolean {
  return targetOf(request) !== undefined;
}

interface ApiOperation {
  readonly name: string;
  readonly handler: Handler;
}

type Eventually<T> = T | Promise<T>;

function andThen<T, U>(value: Eventually<T>, next: (value: T) => Eventually<U>): Eventually<U> {
  return value instanceof Promise ? value.then(next) : next(value);
}

export class DynamoDbService {
  readonly #executor: DynamoDbExecutor;
  readonly #ofMirror: DynamoDbExecutor;
  readonly #admission: Admission;
  readonly #metrics: OperationMetrics;
  readonly #byTarget = new Map<string, ApiOperation>();

  constructor(executor: DynamoDbExecutor, admission: Admission, registry: MetricsRegistry) {
    this.#executor = executor;
    this.#ofMirror = executor.forMirror();
    this.#admission = admission;
    this.#metrics = new OperationMetrics(registry, admission.slow);
    for (const [service, handlers] of Object.entries(operationsByTarget)) {
      for (const [name, handler] of Object.entries(handlers)) {
        this.#byTarget.set(`${service}.${name}`, { name, handler });
      }
    }
  }

  /** Never throws or rejects. */
  handle(request: HttpRequest): Eventually<HttpReply> {
    const { clock, handle, memory } = this.#admission;
    const target = request.method === "POST" ? targetOf(request) : undefined;
    const operation = this.#byTarget.get(target ?? "");
    const name = operation?.name ?? "unknown";
    const attempt: Attempt = { operation: name, user: "", input: undefined };
    const startedMs = clock.monotonicMs();
    const end = (reply: HttpReply, outcome: string): HttpReply => {
      if (memory.buffered.refuses(reply.body.length)) {
        return refuse(noMemoryForReply);
      }
      this.#metrics.ended(name, outcome, clock.monotonicMs() - startedMs);
      auditOperation(handle.audit, attempt, request.peer.address, outcome);
      return reply;
    };
    const refuse = (refusal: Refusal): HttpReply => end(errorReply(refusal), refusal.type);
    const fail = (error: unknown): HttpReply => refuse(refusalOf(error, attempt, handle));
    this.#metrics.started(name);
    if (operation === undefined) {
      return refuse(unknownOperation);
    }
    try {
      const result = andThen(identify(this.#admission, request), (identity) =>
        this.#execute(operation, request, identity, attempt),
      );
      const reply = andThen(result, (value) => end(successReply(value), success));
      return reply instanceof Promise ? reply.catch(fail) : reply;
    } catch (error) {
      return fail(error);
    }
  }

  #execute(
    { handler }: ApiOperation,
    request: HttpRequest,
    { caller, region }: Identity,
    attempt: Attempt,
  ): Eventually<Reply> {
    const { clock, handle } = this.#admission;
    if (handle.isStalled) {
      throw new QuorateError("diskStalled");
    }
    attempt.user = caller.user;
    const { body, authority } = request;
    const executor =
      request.header("x-quorate-mirror") === undefined ? this.#executor : this.#ofMirror;
    const context = { executor, handle, clock, caller, region, authority };
    return andThen(parseInput(body), (input) => {
      attempt.input = input;
      return handle.features.level >= release03Level
        ? handler(input, context)
        : this.#raiseLevel().then(() => handler(input, context));
    });
  }

  /** Rejects while some member does not know tables. */
  async #raiseLevel(): Promise<void> {
    const { features } = this.#admission.handle;
    while (features.level < release03Level) {
      const advancing = features.advance();
      if (advancing === undefined) {
        throw notUpgraded;
      }
      await advancing;
    }
  }
}
