// Fuzz targets for the Redis import: files that Redis saved, and server replies.

import { isDeepStrictEqual } from "node:util";
import * as fc from "fast-check";
import { RedisReplyError, ReplyReader } from "../../src/ctl/transfer/redis/redis-replies.ts";
import {
  RdbReader,
  RdbFormatError,
  rdbValueBytes,
  readRdbValue,
  savedKeys,
} from "../../src/protocols/redis/rdb/saved-file.ts";
import {
  arrayOfRedis88,
  bitmapOfRedis812,
  fileOfRedis812,
  fileOfValkey92,
  hashOfValkey91,
  streamOfRedis88,
} from "../protocols/redis/rdb/later-dumps.ts";
import { expect } from "./expect.ts";
import { edits, mutate } from "./mutate.ts";
import { bounded, type Target } from "./target.ts";

const text = (value: string): Buffer => Buffer.from(value);
const string = (value: string): Buffer => Buffer.concat([Buffer.of(value.length), text(value)]);
const id = Buffer.alloc(16, 1);
const timeMs = Buffer.alloc(8, 2);

/** As Redis 7.2 writes it: one entry, and a group whose consumer has not acknowledged it. */
const stream = [
  [21, 1, ...string("0123456789abcdef"), ...string("a listpack")],
  [1, 1, 1, 1, 1, 0, 0, 1],
  [1, ...string("group"), 1, 1, 1],
  [1, ...id, ...timeMs, 1],
  [1, ...string("consumer"), ...timeMs, ...timeMs, 1, ...id],
].flat();
/** A number, a float, a double and a string. */
const moduleValue = [7, 0x81, ...timeMs, 2, 9, 3, 1, 1, 1, 1, 4, ...timeMs, 5, ...string("a"), 0];

const values: readonly Uint8Array[] = [
  rdbValueBytes({ type: "string", text: text("value") }),
  Uint8Array.from(stream),
  rdbValueBytes({ type: "list", elements: [text("a"), text("b")] }),
  Uint8Array.from(moduleValue),
  rdbValueBytes({ type: "zset", members: [{ member: text("a"), score: 1.5 }] }),
  rdbValueBytes({
    type: "hash",
    fields: [{ field: text("a"), value: text("b"), deadlineMs: 5_000 }],
  }),
  // Compressed: 20 times the same letter.
  Uint8Array.of(0, 0xc3, 5, 20, 0, 97, 0xe0, 10, 0),
  ...[streamOfRedis88, arrayOfRedis88, bitmapOfRedis812].map((dumped) => dumped.subarray(0, -10)),
];

const deadline = [252, ...timeMs];
const whole = Buffer.concat([
  text("REDIS0012"),
  Buffer.of(250, ...string("redis-ver"), ...string("7.2.0"), 245, ...string("functions")),
  Buffer.of(247, 1, 2, 1, 5, ...string("module data"), 0, 254, 3, 251, 7, 1, 244, 1, 1, 1),
  ...values.map((value, at) => {
    const [kind = 0, ...rest] = value;
    return Buffer.of(
      ...(at === 2 ? deadline : []),
      249,
      9,
      248,
      4,
      kind,
      ...string(`k${at}`),
      ...rest,
    );
  }),
  // Without a checksum, so that changed bytes are read as well.
  Buffer.of(255, ...Buffer.alloc(8)),
]);

const ofValkey = Buffer.concat([
  text("VALKEY080"),
  Buffer.of(22, ...string("k"), ...hashOfValkey91.subarray(1, -10), 255, ...Buffer.alloc(8)),
]);

const ofOthers = [
  ofValkey,
  ...[fileOfRedis812, fileOfValkey92].map((file) => Buffer.from(file).fill(0, file.length - 8)),
];

/** A few bytes may be a bitmap of 512 MiB. */
const meter = {
  unpack(_: number, bytes: number): void {
    if (bytes > 2 ** 26) {
      throw new RdbFormatError("too much work");
    }
  },
};

function readAll(bytes: Uint8Array, pieceBytes: number): unknown[] {
  let at = 0;
  const keys = savedKeys((into) => {
    const piece = bytes.subarray(at, at + Math.min(pieceBytes, into.length));
    into.set(piece);
    at += piece.length;
    return piece.length;
  });
  return Array.from(keys, ({ databaseIndex, deadlineMs, key, value, version }) => {
    bounded([RdbFormatError], () =>
      readRdbValue(new RdbReader(value ?? Buffer.alloc(0), meter), version),
    );
    return [databaseIndex, deadlineMs, Buffer.from(key), value && Buffer.from(value)];
  });
}

const wholeDeadlineMs = Number(timeMs.readBigInt64LE());
const expected = values.map((value, at) => [
  3,
  at === 2 ? wholeDeadlineMs : 0,
  text(`k${at}`),
  Buffer.from(value),
]);

const savedFiles: Target = {
  name: "files that Redis saved",
  runs: 1_500,
  property: fc.property(edits, fc.integer({ min: 1, max: 400 }), (list, pieceBytes) => {
    expect(isDeepStrictEqual(readAll(whole, pieceBytes), expected), "a file is read wrong");
    bounded([RdbFormatError], () => readAll(mutate(whole, list), pieceBytes));
    for (const file of ofOthers) {
      bounded([RdbFormatError], () => readAll(mutate(file, list), pieceBytes));
    }
  }),
};

const answers = text(
  "+OK\r\n-ERR no\r\n:12\r\n$3\r\na\r\n\r\n$-1\r\n*2\r\n$1\r\n0\r\n*1\r\n$2\r\nab\r\n*-1\r\n",
);

function repliesIn(bytes: Uint8Array, pieceBytes: number): unknown[] | undefined {
  const reader = new ReplyReader();
  const replies: unknown[] = [];
  return bounded([RedisReplyError], () => {
    for (let at = 0; at < bytes.length; at += pieceBytes) {
      replies.push(...reader.push(Buffer.from(bytes.slice(at, at + pieceBytes))));
    }
    return replies;
  });
}

const redisReplies: Target = {
  name: "answers of a Redis server in pieces",
  runs: 1_000,
  property: fc.property(edits, fc.integer({ min: 1, max: 40 }), (list, pieceBytes) => {
    expect(repliesIn(answers, pieceBytes)?.length === 7, "answers are missing");
    const bytes = mutate(answers, list);
    expect(
      isDeepStrictEqual(repliesIn(bytes, pieceBytes), repliesIn(bytes, bytes.length + 1)),
      "answers depend on how they arrive",
    );
  }),
};

export const redisImportTargets: readonly Target[] = [savedFiles, redisReplies];
