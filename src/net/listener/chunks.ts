// Hands on what connections send, chunk by chunk.
//
// By itself Node.js takes 64 KiB from the system for each read, and gives most of it back: a tenth
// of the time that a small request costs. Connections that a program opens can read into a buffer
// of its own instead (`onread` of net.connect). Accepted ones have the same fields and the same
// method below, which are not documented. Where one of them is missing, a socket reads as usual.

import type { Socket } from "node:net";

/**
 * May copy the first bytes of a read, which is the first `length` bytes of `source`, and returns
 * how many. The chunk is the rest, perhaps empty.
 */
export type Fill = (source: Buffer, length: number) => number;

interface ChunkOptions {
  /** For all connections: each read is copied before the next one begins. It bounds a chunk. */
  readonly shared?: Buffer;
  /** For the few connections that are busy all the time: larger chunks share allocations too. */
  readonly isBusy?: boolean;
  readonly fill?: Fill | undefined;
}

const defaultBuffer = Buffer.allocUnsafeSlow(64 * 1024);

/**
 * Small chunks share an allocation. Only those of one connection do, since whoever keeps a piece of
 * one keeps them all.
 */
const smallSlabBytes = 4 * 1024;
const largeSlabBytes = 128 * 1024;

/** As net.Socket keeps what `onread` says. */
const fieldNames = ["kBuffer", "kBufferCb", "kBufferGen"] as const;

interface Handle {
  useUserBuffer?(buffer: Buffer): void;
}

class Slab {
  readonly #sizeBytesMax: number;
  /** For chunks that are too large for this one. */
  readonly #larger: Slab | undefined;
  #memory: ArrayBufferLike = new ArrayBuffer(0);
  #sizeBytes = 0;
  #usedBytes = 0;

  constructor(sizeBytesMax: number, larger?: Slab) {
    this.#sizeBytesMax = sizeBytesMax;
    this.#larger = larger;
  }

  take(length: number): Buffer {
    if (length > this.#sizeBytesMax / 4) {
      return this.#larger?.take(length) ?? Buffer.allocUnsafeSlow(length);
    }
    if (this.#usedBytes + length > this.#sizeBytes) {
      // It grows slowly, since most connections are quiet.
      this.#sizeBytes = Math.min(this.#sizeBytesMax, this.#sizeBytes + length);
      this.#memory = Buffer.allocUnsafeSlow(this.#sizeBytes).buffer;
      this.#usedBytes = 0;
    }
    this.#usedBytes += length;
    return Buffer.from(this.#memory, this.#usedBytes - length, length);
  }
}

/**
 * Calls back with each chunk, which belongs to the listener. The socket is paused, and chunks come
 * once it is resumed. What was decrypted before a pause still comes during it. Returns whether the
 * socket reads into `shared`.
 */
export function onChunk(
  socket: Socket,
  listener: (chunk: Buffer) => void,
  { shared = defaultBuffer, isBusy = false, fill }: ChunkOptions = {},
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
  const slab = new Slab(smallSlabBytes, isBusy ? new Slab(largeSlabBytes) : undefined);
  fields[callback] = (length: number): true => {
    const taken = fill?.(shared, length) ?? 0;
    const chunk = slab.take(length - taken);
    shared.copy(chunk, 0, taken, length);
    listener(chunk);
    return true;
  };
  handle.useUserBuffer(shared);
  return true;
}
