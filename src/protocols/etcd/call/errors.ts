// Translates the errors that services throw into gRPC statuses.

import { DecodeError, grpcStatus, type Logger, QuorateError } from "../../../base/index.ts";
import { RpcError } from "../../../net/http2/index.ts";

/**
 * The answer for anything that a call threw or rejected with, for streams and for the HTTP
 * gateway (unary handlers throw, and the transport does the same). Codes and texts are those of
 * base/errors.ts; bytes that do not parse are answered as grpc-go answers them. Whatever else
 * comes is no answer: it is logged in full and the client told nothing of it.
 */
export function toRpcError(error: unknown, logger: Logger): RpcError {
  if (error instanceof RpcError) {
    return error;
  }
  if (error instanceof QuorateError) {
    return new RpcError(error.status, error.message);
  }
  if (error instanceof DecodeError) {
    return malformedRequest(error);
  }
  logger.error({ err: error }, "a call failed unexpectedly");
  return new RpcError(grpcStatus.internal, "internal error");
}

function malformedRequest(error: DecodeError): RpcError {
  return new RpcError(grpcStatus.internal, `grpc: error unmarshalling request: ${error.message}`);
}
