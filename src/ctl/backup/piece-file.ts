// Writes and reads a piece of a continuous backup: messages in frames, compressed with Zstandard,
// and perhaps encrypted.
//
//   file  := frame* frame of no bytes
//   frame := length u32 | crc u32 | bytes
//
// Each crc continues the one before, and the first that of the file's name. So a piece that was
// cut, altered or renamed is noticed.

import { createReadStream, createWriteStream } from "node:fs";
import { compose } from "node:stream";
import { pipeline } from "node:stream/promises";
import { crc32, constants, createZstdCompress, createZstdDecompress } from "node:zlib";
import { CommandError, exitCodes, systemText } from "../command-line/failure.ts";
import type { Cipher } from "./encryption.ts";

type Messages = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

const headBytes = 8;
const chunkSize = 256 * 1024;

/** No message may be empty. Resolves when the file is synced. */
export function writePiece(
  path: string,
  name: string,
  messages: Messages,
  encrypt: Cipher,
): Promise<void> {
  const params = { [constants.ZSTD_c_compressionLevel]: 1 };
  return pipeline(
    framesOf(name, messages),
    createZstdCompress({ chunkSize, params }),
    encrypt,
    createWriteStream(path, { mode: 0o600, flush: true }),
  );
}

/** Whether or not it is encrypted. */
function firstCrcOf(name: string): number {
  return crc32(name.replace(/\.age$/, ""));
}

async function* framesOf(name: string, messages: Messages): AsyncGenerator<Uint8Array> {
  let crc = firstCrcOf(name);
  const headOf = (message: Uint8Array): Buffer => {
    const head = Buffer.alloc(headBytes);
    head.writeUInt32BE(message.length);
    head.writeUInt32BE((crc = crc32(message, crc)), 4);
    return head;
  };
  for await (const message of messages) {
    yield* [headOf(message), message];
  }
  yield headOf(Buffer.alloc(0));
}

/** Fails with a CommandError that names the piece, at its end at last. */
export async function* readPiece(
  path: string,
  name: string,
  decrypt: Cipher,
): AsyncGenerator<Uint8Array> {
  try {
    const file = createReadStream(path, { highWaterMark: chunkSize });
    yield* messagesOf(name, compose(file, decrypt, createZstdDecompress({ chunkSize })));
  } catch (error) {
    throw error instanceof CommandError ? error : damaged(name, error);
  }
}

export function damaged(name: string, cause: unknown): CommandError {
  const text = `${name} is damaged: ${systemText(cause)}`;
  return new CommandError(exitCodes.invalidInput, text, undefined, { cause });
}

async function* messagesOf(
  name: string,
  bytes: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let crc = firstCrcOf(name);
  let [pending, pendingBytes, frameBytes] = [[] as Uint8Array[], 0, headBytes];
  let hasEnded = false;
  for await (const chunk of bytes) {
    pending.push(chunk);
    pendingBytes += chunk.length;
    if (pendingBytes < frameBytes) {
      continue;
    }
    let rest = Buffer.concat(pending);
    while (rest.length >= (frameBytes = headBytes + (rest.length < 4 ? 0 : rest.readUInt32BE()))) {
      const message = rest.subarray(headBytes, frameBytes);
      crc = crc32(message, crc);
      if (crc !== rest.readUInt32BE(4) || hasEnded) {
        throw new Error("its checksum does not match its bytes and its name");
      }
      hasEnded = message.length === 0;
      yield* hasEnded ? [] : [message];
      rest = rest.subarray(frameBytes);
    }
    [pending, pendingBytes] = [[rest], rest.length];
  }
  if (!hasEnded || pendingBytes > 0) {
    throw new Error("it is cut off");
  }
}
