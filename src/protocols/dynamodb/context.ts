// What the front end gives the handler of an API operation, and what it takes back.

import type { Caller, Clock } from "../../base/index.ts";
import type { NodeHandle } from "../../node/handle.ts";
import type { DynamoDbExecutor } from "./executor.ts";

/**
 * The body of a request. Its members are unchecked, but its nesting is bounded and all its text is
 * well-formed Unicode. `__proto__` may be an own property of any object in it.
 */
export type Input = Readonly<Record<string, unknown>>;

/** A value for JSON.stringify, or JSON that is encoded already. */
export type Reply = object | Uint8Array;

export interface RequestContext {
  readonly executor: DynamoDbExecutor;
  readonly handle: NodeHandle;
  readonly clock: Clock;
  /** The user of the request's access key; `nobody` while authentication is off. */
  readonly caller: Caller;
  /** The one that the request was signed for: letters, digits, "-" and "_". For ARNs only. */
  readonly region: string;
  /** Host and port, as the client has named them. */
  readonly authority: string;
}

/**
 * Throws or rejects with DynamoDbError, TableError or QuorateError. It is called only when all
 * members know tables, and once for a request.
 */
export type Handler = (input: Input, context: RequestContext) => Reply | Promise<Reply>;

/** By the operation's name, such as "PutItem". */
export type Handlers = Readonly<Record<string, Handler>>;
