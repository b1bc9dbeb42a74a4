// DynamoDB requests as bytes on a connection of the test's own, and over HTTP/2.

import { once } from "node:events";
import { connect as connectHttp2, type SecureClientSessionOptions } from "node:http2";
import { connect, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished } from "vitest";

export function requestText(operation: string, body = "{}", headers = ""): string {
  return (
    `POST / HTTP/1.1\r\nHost: db.example\r\nX-Amz-Target: DynamoDB_20120810.${operation}\r\n` +
    `${headers}Content-Length: ${body.length}\r\n\r\n${body}`
  );
}

export class Wire {
  readonly socket: Socket;
  received = "";

  constructor(url: string) {
    this.socket = connect({ port: Number(new URL(url).port), host: "127.0.0.1", noDelay: true });
    this.socket.setEncoding("latin1").on("data", (chunk: string) => {
      this.received += chunk;
    });
    onTestFinished(() => void this.socket.destroy());
  }

  send(bytes: string): this {
    this.socket.write(bytes, "latin1");
    return this;
  }

  /** Those of all replies, once there are `count`. */
  async statuses(count: number): Promise<number[]> {
    const found = () => [...this.received.matchAll(/HTTP\/1\.1 (\d+)/g)].map(([, s]) => Number(s));
    await expect.poll(() => found().length, { interval: 2, timeout: 10_000 }).toBe(count);
    return found();
  }
}

export async function overHttp2(
  url: string,
  headers: Record<string, string>,
  body: string,
  options: SecureClientSessionOptions = {},
): Promise<{ readonly status: number; readonly body: string }> {
  const session = connectHttp2(url, options);
  onTestFinished(() => session.destroy());
  const stream = session.request({ ":method": "POST", ":path": "/", ...headers }).end(body);
  const [reply] = (await once(stream, "response")) as [Record<string, unknown>];
  return { status: reply[":status"] as number, body: await text(stream) };
}
