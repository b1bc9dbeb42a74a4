// A gRPC client light enough not to be the bottleneck: HTTP/2 frames written by hand, headers as
// indexes into the dynamic table after the first request, one buffer for what leaves in a tick,
// answers not decoded beyond what tells success. It serves the benchmarks only and trusts its
// server.

import { connect } from "node:net";
import type { Socket } from "node:net";
import { connect as connectTls, type SecureContext, TLSSocket } from "node:tls";

const frameData = 0;
const frameHeaders = 1;
const frameReset = 3;
const frameSettings = 4;
const framePing = 6;
const frameGoAway = 7;
const frameWindowUpdate = 8;

const flagEndStream = 1;
const flagAck = 1;
const flagEndHeaders = 4;

const windowBytes = 0x7fff_0000;
const frameHeaderBytes = 9;
/** What one read of the socket takes at most; one buffer for the life of the connection. */
const readBytes = 256 * 1024;
/** What leaves in a tick, unless it is more. */
const writeBytes = 64 * 1024;
const messagePrefixBytes = 5;
const noBytes = Buffer.alloc(0);
const someReply: readonly Buffer[] = [];
/** Never added to. */
const noPieces: Buffer[] = [];

/**
 * What became of a unary call: its reply behind a prefix of 5 bytes, or undefined when it failed.
 * A connection that was opened without `keepsReplies` says only that there was one: keeping and
 * joining large replies would cost the client more than the server spent.
 */
export type ReplyCallback = (reply: readonly Buffer[] | undefined) => void;

/** Hears that messages of a stream came, not what they say. */
export interface StreamListener {
  onMessage(): void;
  onEnd(): void;
}

/** For a cluster with TLS and users. */
export interface Credentials {
  readonly secureContext: SecureContext;
  readonly token: string;
}

interface OpenCall {
  readonly onReply: ReplyCallback | undefined;
  readonly listener: StreamListener | undefined;
  /** What has come of the message under way, in pieces, if it is kept. */
  pieces: Buffer[];
  hasReply: boolean;
  /** Of a stream's message under way: bytes of its prefix that came, and its bytes to come. */
  prefixBytes: number;
  missing: number;
}

export class LoadConnection {
  readonly #socket: Socket;
  readonly #authority: string;
  readonly #token: string | undefined;
  readonly #calls = new Map<number, OpenCall>();
  /** Header blocks by path, once their fields stand in the server's dynamic table. */
  readonly #blocks = new Map<string, Buffer>();
  #tableSize = 0;
  readonly #tablePositions = new Map<string, number>();
  #nextStream = 1;
  readonly #keepsReplies: boolean;
  /** The header of the frame under way, as far as it has come, and what its payload lacks. */
  readonly #head = Buffer.alloc(frameHeaderBytes);
  #headLength = 0;
  #missing = 0;
  /** What has come of a PING's payload. */
  #ping = noBytes;
  #out = Buffer.allocUnsafeSlow(writeBytes);
  #outLength = 0;
  #flushScheduled = false;
  #receivedSinceUpdate = 0;
  #failed = false;

  static open(
    host: string,
    port: number,
    keepsReplies = false,
    credentials?: Credentials,
  ): Promise<LoadConnection> {
    return new Promise((resolve, reject) => {
      let receive = (_length: number, _bytes: Buffer): void => {};
      const options = {
        host,
        port,
        onread: {
          buffer: Buffer.allocUnsafeSlow(readBytes),
          callback: (length: number, bytes: Uint8Array) => {
            receive(length, bytes as Buffer);
            return true;
          },
        },
      };
      const { secureContext, token } = credentials ?? {};
      const socket =
        secureContext === undefined
          ? connect(options)
          : connectTls({ ...options, secureContext, ALPNProtocols: ["h2"] });
      socket.setNoDelay(true).once("error", reject);
      socket.once(secureContext === undefined ? "connect" : "secureConnect", () => {
        socket.off("error", reject);
        const connection = new LoadConnection(socket, `${host}:${port}`, keepsReplies, token);
        receive = (length, bytes) => connection.#receive(bytes, length);
        resolve(connection);
      });
    });
  }

  private constructor(socket: Socket, authority: string, keepsReplies: boolean, token?: string) {
    this.#token = token;
    this.#socket = socket;
    this.#authority = authority;
    this.#keepsReplies = keepsReplies;
    socket.on("error", () => this.#fail());
    socket.on("close", () => this.#fail());
    const settings = Buffer.alloc(6);
    settings.writeUInt16BE(4, 0);
    settings.writeUInt32BE(windowBytes, 2);
    const update = Buffer.alloc(4);
    update.writeUInt32BE(windowBytes, 0);
    const preface = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    this.#out.set(preface, this.#reserve(preface.length));
    this.#writeFrame(frameSettings, 0, 0, settings);
    this.#writeFrame(frameWindowUpdate, 0, 0, update);
  }

  /** Sends a unary call; `message` is copied. */
  call(path: string, message: Uint8Array, onReply: ReplyCallback): void {
    if (this.#failed) {
      // Not at once: a closed loop would call again from within, until the stack is full.
      setImmediate(onReply, undefined);
      return;
    }
    const stream = this.#begin(path, onReply, undefined);
    this.#sendMessage(stream, message, true);
  }

  /** Opens a stream and returns how to write to it. */
  openStream(path: string, listener: StreamListener): (message: Uint8Array) => void {
    const stream = this.#begin(path, undefined, listener);
    return (message) => this.#sendMessage(stream, message, false);
  }

  close(): void {
    this.#socket.destroy();
  }

  #begin(
    path: string,
    onReply: ReplyCallback | undefined,
    listener: StreamListener | undefined,
  ): number {
    const stream = this.#nextStream;
    this.#nextStream += 2;
    const pieces = this.#keepsReplies ? [] : noPieces;
    const call = { onReply, listener, pieces, hasReply: false, prefixBytes: 0, missing: 0 };
    this.#calls.set(stream, call);
    this.#writeFrame(frameHeaders, flagEndHeaders, stream, this.#headerBlock(path));
    return stream;
  }

  #sendMessage(stream: number, message: Uint8Array, end: boolean): void {
    const length = messagePrefixBytes + message.length;
    const at = this.#frameHead(frameData, end ? flagEndStream : 0, stream, length);
    const out = this.#out;
    out[at] = 0;
    out.writeUInt32BE(message.length, at + 1);
    out.set(message, at + messagePrefixBytes);
  }

  #headerBlock(path: string): Buffer {
    const known = this.#blocks.get(path);
    if (known !== undefined) {
      return known;
    }
    // Adding entries moves those before them: every remembered block is out of date.
    this.#blocks.clear();
    const parts: Buffer[] = [Buffer.from([0x83, 0x86])];
    const fields: [name: string, value: string][] = [
      [":path", path],
      [":authority", this.#authority],
      ["content-type", "application/grpc"],
      ["te", "trailers"],
    ];
    if (this.#token !== undefined) {
      fields.push(["token", this.#token]);
    }
    const nameIndexes: Record<string, number> = { ":path": 4, ":authority": 1, "content-type": 31 };
    const fresh = fields.filter(([name, value]) => !this.#tablePositions.has(name + value));
    for (const [name, value] of fields) {
      const position = this.#tablePositions.get(name + value);
      if (position !== undefined) {
        parts.push(Buffer.from([0x80 | (62 + this.#tableSize - 1 - position)]));
        continue;
      }
      const index = nameIndexes[name];
      parts.push(index === undefined ? Buffer.from([0x40]) : Buffer.from([0x40 | index]));
      if (index === undefined) {
        parts.push(literal(name));
      }
      parts.push(literal(value));
      this.#tablePositions.set(name + value, this.#tableSize++);
    }
    const block = Buffer.concat(parts);
    if (fresh.length === 0) {
      this.#blocks.set(path, block);
    }
    return block;
  }

  #writeFrame(type: number, flags: number, stream: number, payload: Uint8Array): void {
    const at = this.#frameHead(type, flags, stream, payload.length);
    this.#out.set(payload, at);
  }

  /** Begins a frame in what leaves next; returns where its payload goes. */
  #frameHead(type: number, flags: number, stream: number, length: number): number {
    const at = this.#reserve(frameHeaderBytes + length);
    const out = this.#out;
    out.writeUIntBE(length, at, 3);
    out[at + 3] = type;
    out[at + 4] = flags;
    out.writeUInt32BE(stream, at + 5);
    return at + frameHeaderBytes;
  }

  /** Space for that many bytes in what leaves at the end of the tick. */
  #reserve(bytes: number): number {
    const at = this.#outLength;
    this.#outLength += bytes;
    if (this.#outLength > this.#out.length) {
      const larger = Buffer.allocUnsafeSlow(Math.max(this.#outLength, 2 * this.#out.length));
      larger.set(this.#out.subarray(0, at));
      this.#out = larger;
    }
    if (!this.#flushScheduled) {
      this.#flushScheduled = true;
      setImmediate(() => this.#flush());
    }
    return at;
  }

  #flush(): void {
    this.#flushScheduled = false;
    const out = this.#out.subarray(0, this.#outLength);
    this.#outLength = 0;
    if (this.#failed) {
      return;
    }
    if (this.#socket instanceof TLSSocket) {
      // TLS never takes it at once, and a copy costs less than a new buffer.
      this.#socket.write(Buffer.from(out));
      return;
    }
    this.#socket.write(out);
    if (this.#socket.writableLength > 0) {
      // Not taken yet: the buffer is the socket's.
      this.#out = Buffer.allocUnsafeSlow(writeBytes);
    }
  }

  /** `bytes` is the buffer of the next read too: what is kept of it is copied. */
  #receive(bytes: Buffer, length: number): void {
    let at = 0;
    while (at < length) {
      const end = this.#headLength === 0 ? frameEndAt(bytes, at, length) : undefined;
      if (end === undefined) {
        at = this.#readPart(bytes, at, length);
      } else {
        this.#onWholeFrame(bytes, at, end);
        at = end;
      }
    }
  }

  /** The usual frame is looked at where it lies. */
  #onWholeFrame(bytes: Buffer, at: number, end: number): void {
    const type = bytes[at + 3] as number;
    const stream = streamAt(bytes, at);
    const from = at + frameHeaderBytes;
    if (type === frameData) {
      this.#onData(stream, bytes, from, end);
    }
    const payload = type === framePing ? Buffer.from(bytes.subarray(from, end)) : noBytes;
    this.#onFrameEnd(type, bytes[at + 4] as number, stream, payload);
  }

  /** Takes what the buffer has of a frame that is cut; returns where that ends. */
  #readPart(bytes: Buffer, from: number, length: number): number {
    const head = this.#head;
    let at = from;
    if (this.#headLength < frameHeaderBytes) {
      while (this.#headLength < frameHeaderBytes && at < length) {
        head[this.#headLength++] = bytes[at++] as number;
      }
      if (this.#headLength < frameHeaderBytes) {
        return at;
      }
      this.#missing = payloadLengthAt(head, 0);
    }
    const type = head[3] as number;
    const stream = streamAt(head, 0);
    const end = Math.min(length, at + this.#missing);
    this.#missing -= end - at;
    if (type === frameData) {
      this.#onData(stream, bytes, at, end);
    } else if (type === framePing) {
      this.#ping = Buffer.concat([this.#ping, bytes.subarray(at, end)]);
    }
    if (this.#missing === 0) {
      const payload = this.#ping;
      this.#ping = noBytes;
      this.#headLength = 0;
      this.#onFrameEnd(type, head[4] as number, stream, payload);
    }
    return end;
  }

  #onData(stream: number, bytes: Buffer, from: number, to: number): void {
    this.#receivedSinceUpdate += to - from;
    const call = this.#calls.get(stream);
    if (call !== undefined && to > from) {
      call.hasReply = true;
      if (call.listener !== undefined) {
        countMessages(call, call.listener, bytes, from, to);
      } else if (this.#keepsReplies) {
        call.pieces.push(Buffer.from(bytes.subarray(from, to)));
      }
    }
  }

  /** `payload` is that of a PING alone: nothing is asked of the others'. */
  #onFrameEnd(type: number, flags: number, stream: number, payload: Buffer): void {
    switch (type) {
      case frameData:
        this.#widen();
        if ((flags & flagEndStream) !== 0) {
          this.#end(stream);
        }
        break;
      case frameHeaders:
        if ((flags & flagEndStream) !== 0) {
          this.#end(stream);
        }
        break;
      case frameReset:
        this.#end(stream, true);
        break;
      case frameSettings:
        if ((flags & flagAck) === 0) {
          this.#writeFrame(frameSettings, flagAck, 0, noBytes);
        }
        break;
      case framePing:
        if ((flags & flagAck) === 0) {
          this.#writeFrame(framePing, flagAck, 0, payload);
        }
        break;
      case frameGoAway:
        this.#fail();
        break;
      default:
    }
  }

  #widen(): void {
    if (this.#receivedSinceUpdate > 0x1000_0000) {
      const update = Buffer.alloc(4);
      update.writeUInt32BE(this.#receivedSinceUpdate, 0);
      this.#receivedSinceUpdate = 0;
      this.#writeFrame(frameWindowUpdate, 0, 0, update);
    }
  }

  #end(stream: number, failed = false): void {
    const call = this.#calls.get(stream);
    if (call !== undefined) {
      this.#calls.delete(stream);
      call.listener?.onEnd();
      const reply = this.#keepsReplies ? call.pieces : someReply;
      call.onReply?.(failed || !call.hasReply ? undefined : reply);
    }
  }

  #fail(): void {
    this.#failed = true;
    for (const stream of [...this.#calls.keys()]) {
      this.#end(stream, true);
    }
  }
}

/** Tells the listener of each message that ends in a piece of its stream's data. */
function countMessages(
  call: OpenCall,
  listener: StreamListener,
  bytes: Buffer,
  from: number,
  to: number,
): void {
  const isWhole =
    call.prefixBytes === 0 &&
    to - from > messagePrefixBytes &&
    to - from - messagePrefixBytes === bytes.readUInt32BE(from + 1);
  if (isWhole) {
    listener.onMessage();
    return;
  }
  let at = from;
  while (at < to) {
    if (call.prefixBytes < messagePrefixBytes) {
      // The first byte says whether it is compressed, which it is not: zero.
      call.missing = call.missing * 256 + (bytes[at++] as number);
      call.prefixBytes++;
    } else {
      const taken = Math.min(call.missing, to - at);
      call.missing -= taken;
      at += taken;
    }
    if (call.prefixBytes === messagePrefixBytes && call.missing === 0) {
      call.prefixBytes = 0;
      listener.onMessage();
    }
  }
}

function payloadLengthAt(bytes: Buffer, at: number): number {
  return (
    ((bytes[at] as number) << 16) | ((bytes[at + 1] as number) << 8) | (bytes[at + 2] as number)
  );
}

function streamAt(bytes: Buffer, at: number): number {
  return bytes.readUInt32BE(at + 5) & 0x7fff_ffff;
}

/** Where the frame at `at` ends; undefined when it is not whole in the buffer. */
function frameEndAt(bytes: Buffer, at: number, length: number): number | undefined {
  if (at + frameHeaderBytes > length) {
    return undefined;
  }
  const end = at + frameHeaderBytes + payloadLengthAt(bytes, at);
  return end > length ? undefined : end;
}

function literal(text: string): Buffer {
  return Buffer.concat([Buffer.from([text.length]), Buffer.from(text)]);
}
