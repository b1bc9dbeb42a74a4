// Reads the single request of a server-streaming call. Later messages of the client are ignored.

import { grpcStatus } from "../../../base/index.ts";
import { RpcError, type StreamCall } from "../../../net/http2/index.ts";

/**
 * Calls `begin` with the request of a call; ends a call that has none with INTERNAL. Resolves when
 * what `begin` has begun is done, which is what a StreamHandler returns.
 */
export function onRequest(
  call: StreamCall,
  begin: (bytes: Uint8Array) => void | Promise<void>,
): Promise<void> {
  return new Promise((resolve) => {
    let isAsked = false;
    call.onMessage((bytes) => {
      if (!isAsked) {
        isAsked = true;
        try {
          resolve(begin(bytes));
        } catch (error) {
          resolve();
          throw error;
        }
      }
    });
    call.onHalfClose(() => {
      if (!isAsked) {
        call.end(new RpcError(grpcStatus.internal, "the request is missing"));
        resolve();
      }
    });
    call.onCancel(() => {
      if (!isAsked) {
        resolve();
      }
    });
  });
}
