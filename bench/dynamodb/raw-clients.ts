// A load of DynamoDB clients on keep-alive connections, each with one request in flight. Requests
// are encoded beforehand and replies are not parsed, so the load takes little CPU.

import { once } from "node:events";
import { connect } from "node:net";

/** No server here verifies it, but some want one that parses. */
const authorization =
  "AWS4-HMAC-SHA256 Credential=bench/20270101/us-east-1/dynamodb/aws4_request, " +
  `SignedHeaders=content-type;host;x-amz-date;x-amz-target, Signature=${"0".repeat(64)}`;

/** With the headers that matter of an SDK's request. */
export function encodeRequest(operation: string, input: object): Buffer {
  const body = JSON.stringify(input);
  const head = [
    "POST / HTTP/1.1",
    "host: 127.0.0.1",
    "content-type: application/x-amz-json-1.0",
    `x-amz-target: DynamoDB_20120810.${operation}`,
    "x-amz-date: 20270101T000000Z",
    `authorization: ${authorization}`,
    `content-length: ${Buffer.byteLength(body)}`,
  ];
  return Buffer.from(`${head.join("\r\n")}\r\n\r\n${body}`);
}

/** The length of a reply that begins with `bytes`; undefined while its head is incomplete. */
function replyLength(bytes: Buffer): number | undefined {
  const headEnd = bytes.indexOf("\r\n\r\n");
  if (headEnd < 0) {
    return undefined;
  }
  const head = bytes.toString("latin1", 0, headEnd);
  const bodyBytes = /\r\ncontent-length: *(\d+)/i.exec(head)?.[1];
  if (!head.startsWith("HTTP/1.1 200") || bodyBytes === undefined) {
    throw new Error(`an unexpected reply: ${bytes.toString()}`);
  }
  return headEnd + 4 + Number(bodyBytes);
}

/** Sends what `next` gives until that is undefined. Resolves with the number of replies. */
async function drive(port: number, next: () => Buffer | undefined): Promise<number> {
  const { promise, resolve, reject } = Promise.withResolvers<number>();
  let replies = 0;
  let head: Buffer | undefined;
  let bytesLeft = 0;
  const send = (): void => {
    const request = next();
    if (request === undefined) {
      resolve(replies);
    } else {
      socket.write(request);
    }
  };
  const take = (chunk: Buffer): void => {
    if (bytesLeft === 0) {
      const bytes = head === undefined ? chunk : Buffer.concat([head, chunk]);
      const length = replyLength(bytes);
      head = length === undefined ? Buffer.from(bytes) : undefined;
      if (length === undefined) {
        return;
      }
      bytesLeft = length - bytes.length;
    } else {
      bytesLeft -= chunk.length;
    }
    if (bytesLeft === 0) {
      replies++;
      send();
    }
  };
  // One buffer for all reads spares the stream's events and an allocation for each reply.
  const buffer = Buffer.allocUnsafe(64 * 1024);
  const callback = (length: number): boolean => {
    try {
      take(buffer.subarray(0, length));
    } catch (error) {
      reject(error);
    }
    return true;
  };
  const socket = connect({ port, host: "127.0.0.1", noDelay: true, onread: { buffer, callback } });
  try {
    await once(socket, "connect");
    socket.on("error", reject);
    socket.once("close", () => reject(new Error("the server has closed a connection")));
    send();
    return await promise;
  } finally {
    socket.destroy();
  }
}

/** Requests a second, until `next` gives no more. Rejects if any is refused. */
export async function sendAll(
  port: number,
  clients: number,
  next: () => Buffer | undefined,
): Promise<number> {
  const sinceMs = performance.now();
  const replies = await Promise.all(Array.from({ length: clients }, () => drive(port, next)));
  const elapsedSeconds = (performance.now() - sinceMs) / 1_000;
  return replies.reduce((sum, each) => sum + each, 0) / elapsedSeconds;
}
