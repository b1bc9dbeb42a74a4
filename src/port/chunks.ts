// Hands on what connections send, chunk by chunk.
//
// By itself Node.js takes 64 KiB from the system for each read, and gives most of it back: a tenth
// of the time that a small request costs. Connections that a program opens can read into a buffer
// of its own instead (`onread` of net.connect). Accepted ones have the same fields and the same
// method below, which are not documented. Where one of them is missing, a socket reads as usual.

import type { Socket } from "node:net";

/** For all connections: each read is copied before the next one begins. */
const sharedByDefault = Buffer.allocUnsafeSlow(64 * 1024);

/**
 * Small chunks share an allocation. Only those of one connection do, since whoever keeps a piece of
 * one keeps them all.
 */
const slabBytesMax = 4 * 1024;

/** As net.Socket keeps what `onread` says. */
const fieldNames = ["kBuffer", "kBufferCb", "kBufferGen"] as const;

interface Handle {
  useUserBuffer?(buffer: Buffer): void;
}

class Slab {
  #memory = new ArrayBuffer(0);
  #sizeBytes = 0;
  #usedBytes = 0;

  take(length: number): Buffer {
    if (length > slabBytesMax / 4) {
      return Buffer.allocUnsafeSlow(length);
    }
    if (this.#usedBytes + length > this.#sizeBytes) {
      // It grows slowly, since most connections are quiet.
      this.#sizeBytes = Math.min(slabBytesMax, this.#sizeBytes + length);
      this.#memory = new ArrayBuffer(this.#sizeBytes);
      this.#usedBytes = 0;
    }
    this.#usedBytes += length;
    return Buffer.from(this.#memory, this.#usedBytes - length, length);
  }
}

/**
 * Calls back with each chunk, which belongs to the listener. The socket is paused, and chunks come
 * once it is resumed. What was decrypted before a pause still comes during it. Returns whether the
 * socket reads into `shared`, whose length bounds that of a chunk. `takeFirst` may copy the first
 * bytes of each such read from there, and returns how many. The chunk is the rest, perhaps empty.
 */
export function onChunk(
  socket: Socket,
  listener: (chunk: Buffer) => void,
  shared = sharedByDefault,
  takeFirst?: (length: number) => number,
): boolean {
  // What has been read before comes as usual.
  socket.on("data", listener);
  const names = Object.getOwnPropertySymbols(socket);
  const [buffer, callback, next] = fieldNames.map((name) =>
    names.find(({ description }) => description === name),
  );
  const fields = socket as unknown as Record<symbol, unknown>;
  const { _handle: handle } = socket as { readonly _handle?: Handle | null };
  if (
    buffer === undefined ||
    callback === undefined ||
    next === undefined ||
    typeof handle?.useUserBuffer !== "function"
  ) {
    return false;
  }
  fields[buffer] = shared;
  const slab = new Slab();
  fields[callback] = (length: number): true => {
    const taken = takeFirst?.(length) ?? 0;
    const chunk = slab.take(length - taken);
    shared.copy(chunk, 0, taken, length);
    listener(chunk);
    return true;
  };
  handle.useUserBuffer(shared);
  return true;
}
