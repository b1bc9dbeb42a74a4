// gzip for messages of calls whose client asks for it by grpc-encoding.
//
// The work is done in libuv's thread pool, so heartbeats and other calls go on meanwhile. This pool
// also writes the log, so only a few messages are processed at a time, and the others wait.

import { constants, gunzip, gzip } from "node:zlib";
import { grpcStatus } from "../../../base/index.ts";
import { type ReplyBytes, RpcError } from "../contract.ts";

/** The encodings that are understood, for grpc-accept-encoding. */
export const acceptedEncodings = "identity,gzip";

export function isEncodingKnown(encoding: string): boolean {
  return encoding === "identity" || encoding === "gzip" || encoding === "";
}

/** The answer to a call in an encoding that is not known. */
export function unknownEncoding(encoding: string): RpcError {
  const name = JSON.stringify(encoding);
  const text = `grpc: Decompressor is not installed for grpc-encoding ${name}`;
  return new RpcError(grpcStatus.unimplemented, text);
}

const jobsMax = 2;
const chunkSize = 64 * 1024;
/** Replies are made once and read once: a better ratio would cost several times as much. */
const level = constants.Z_BEST_SPEED;

let running = 0;
const waiting: (() => void)[] = [];

async function withConcurrencyLimit<T>(job: () => Promise<T>): Promise<T> {
  if (running === jobsMax) {
    await new Promise<void>((resolve) => waiting.push(resolve));
  } else {
    running++;
  }
  try {
    return await job();
  } finally {
    const next = waiting.shift();
    if (next === undefined) {
      running--;
    } else {
      next();
    }
  }
}

/** Rejects with RpcError, in grpc-go's words: also when the message would be above `bytesMax`. */
export function unpack(message: Uint8Array, bytesMax: number): Promise<Uint8Array> {
  const job = (): Promise<Uint8Array> =>
    new Promise((resolve, reject) => {
      gunzip(message, { chunkSize, maxOutputLength: bytesMax }, (error, whole) => {
        if (error === null) {
          resolve(whole);
        } else {
          reject(unpackError(error, bytesMax));
        }
      });
    });
  return withConcurrencyLimit(job);
}

function unpackError(error: NodeJS.ErrnoException, bytesMax: number): RpcError {
  return error.code === "ERR_BUFFER_TOO_LARGE"
    ? new RpcError(
        grpcStatus.resourceExhausted,
        `grpc: received message after decompression larger than max ${bytesMax}`,
      )
    : new RpcError(grpcStatus.internal, `grpc: failed to decompress the message: ${error.message}`);
}

export function pack(reply: ReplyBytes): Promise<Uint8Array> {
  const whole = reply instanceof Uint8Array ? reply : Buffer.concat(reply);
  const job = (): Promise<Uint8Array> =>
    new Promise((resolve, reject) => {
      gzip(whole, { chunkSize, level }, (error, packed) => {
        if (error === null) {
          resolve(packed);
        } else {
          reject(error);
        }
      });
    });
  return withConcurrencyLimit(job);
}
