// Encodes replies in RESP2 or RESP3.

import { Output } from "../../../net/listener/index.ts";
import { BulkStrings } from "./bulk-strings.ts";
import {
  type BigNumberReply,
  type BooleanReply,
  DoubleReply,
  ErrorReply,
  integerReplyOf,
  isList,
  KeyedReply,
  MapReply,
  NullArray,
  PairsReply,
  type Reply,
  SetReply,
  type VerbatimReply,
  VersionedReply,
} from "./reply.ts";

export type ProtocolVersion = 2 | 3;

const lineEnd = "\r\n";

const markers = {
  simple: 0x2b,
  error: 0x2d,
  integer: 0x3a,
  bulk: 0x24,
  array: 0x2a,
  map: 0x25,
  set: 0x7e,
  push: 0x3e,
  verbatim: 0x3d,
} as const;

/** Encodes a pushed message. */
export function encodePush(version: ProtocolVersion, items: readonly Reply[]): Uint8Array {
  const writer = new ReplyWriter();
  writer.version = version;
  writer.push(items);
  return writer.take();
}

export class ReplyWriter extends Output {
  version: ProtocolVersion = 2;

  write(reply: Reply): void {
    if (reply instanceof Uint8Array) {
      this.#bulk(reply);
    } else if (typeof reply === "number") {
      this.#integer(reply);
    } else if (typeof reply === "string") {
      this.#line(markers.simple, reply);
    } else if (reply === null) {
      this.ascii(this.version === 3 ? "_\r\n" : "$-1\r\n");
    } else if (typeof reply === "bigint") {
      this.#line(markers.integer, reply.toString());
    } else {
      this.#writeObject(reply);
    }
  }

  /** A message that answers no request. */
  push(items: readonly Reply[]): void {
    this.#items(this.version === 3 ? markers.push : markers.array, items.length, items);
  }

  #writeObject(reply: Exclude<Reply, Uint8Array | string | number | bigint | null>): void {
    const isResp3 = this.version === 3;
    if (isList(reply)) {
      this.#items(markers.array, reply.length, reply);
    } else if (reply instanceof ErrorReply) {
      this.#line(markers.error, reply.message.replace(/[\r\n]+/g, " "));
    } else if (reply instanceof NullArray) {
      this.text(isResp3 ? "_\r\n" : "*-1\r\n");
    } else if (reply instanceof DoubleReply) {
      this.#double(reply.text, isResp3);
    } else if (reply instanceof MapReply) {
      const { items } = reply;
      this.#items(isResp3 ? markers.map : markers.array, items.length / (isResp3 ? 2 : 1), items);
    } else if (reply instanceof SetReply) {
      this.#items(isResp3 ? markers.set : markers.array, reply.items.length, reply.items);
    } else if (reply instanceof PairsReply) {
      this.#pairs(reply.items, isResp3);
    } else if (reply instanceof KeyedReply) {
      if (isResp3) {
        this.#items(markers.map, reply.items.length / 2, reply.items);
      } else {
        this.#pairs(reply.items, true);
      }
    } else if (reply instanceof BulkStrings) {
      this.#strings(reply, isResp3);
    } else if (reply instanceof VersionedReply) {
      this.write(isResp3 ? reply.resp3 : reply.resp2);
    } else {
      this.#writeScalar(reply, isResp3);
    }
  }

  #integer(value: number): void {
    if (Number.isSafeInteger(value)) {
      this.decimalLine(markers.integer, value);
    } else {
      // An estimate may be infinite, or beyond what clients can read.
      this.write(integerReplyOf(value));
    }
  }

  /** In pieces: a joined text would be copied once more. */
  #double(text: string, isResp3: boolean): void {
    if (isResp3) {
      this.ascii(",");
    } else {
      this.decimalLine(markers.bulk, text.length);
    }
    this.ascii(text);
    this.ascii(lineEnd);
  }

  #writeScalar(reply: BooleanReply | BigNumberReply | VerbatimReply, isResp3: boolean): void {
    if (reply.kind === "boolean") {
      this.ascii(isResp3 ? `#${reply.value ? "t" : "f"}\r\n` : `:${Number(reply.value)}\r\n`);
    } else if (!isResp3) {
      this.#bulk(Buffer.from(reply.text));
    } else if (reply.kind === "bigNumber") {
      this.text(`(${reply.text}${lineEnd}`);
    } else {
      this.#bulk(Buffer.from(`${reply.format}:${reply.text}`), markers.verbatim);
    }
  }

  #strings(strings: BulkStrings, isResp3: boolean): void {
    const { shape, count } = strings;
    const isNested = isResp3 && shape === "scores";
    const marker = isResp3 && shape !== "scores" ? markers[shape] : markers.array;
    this.decimalLine(marker, isNested || (isResp3 && shape === "map") ? count / 2 : count);
    const chunks = isNested ? strings.nestedChunks : strings.chunks;
    for (const chunk of chunks) {
      this.bytes(chunk);
    }
  }

  #pairs(items: readonly Reply[], isNested: boolean): void {
    if (!isNested) {
      this.#items(markers.array, items.length, items);
      return;
    }
    this.decimalLine(markers.array, items.length / 2);
    for (let i = 0; i < items.length; i += 2) {
      this.#items(markers.array, 2, items.slice(i, i + 2));
    }
  }

  #items(marker: number, count: number, items: readonly Reply[]): void {
    this.decimalLine(marker, count);
    for (const item of items) {
      this.write(item);
    }
  }

  #bulk(bytes: Uint8Array, marker: number = markers.bulk): void {
    this.decimalLine(marker, bytes.length);
    this.bytesLine(bytes);
  }

  #line(marker: number, text: string): void {
    if (text === "OK") {
      this.ascii("+OK\r\n");
    } else {
      this.text(`${String.fromCharCode(marker)}${text}${lineEnd}`);
    }
  }
}
