// Hashes as Redis wrote them before 2.6, and in the release candidates of 7.4.

import { expect, it } from "vitest";
import { release03Level } from "../../../../src/base/index.ts";
import {
  latin1,
  latin1Bytes,
} from "../../../../src/protocols/redis/commands/arguments/arguments.ts";
import { savedKeys } from "../../../../src/protocols/redis/rdb/saved-file.ts";
import { dumpOf } from "../../../../src/protocols/redis/rdb/value.ts";
import { Replica } from "../replicas/replica.ts";

const long = "v".repeat(300);
/** The first value has two unused bytes behind it. */
const zipmap = `\x02\x01a\x01\x021xx\x01b\xfe\x2c\x01\0\0\0${long}\xff`;
/** 2^41, which is in 2039. */
const [deadline, deadlineMs] = ["\0\0\x02\0\0\0\0\0", 2 ** 41];
const listpack = `\x1f\0\0\0\x06\0\x81a\x02\x01\x01\0\x01\x81b\x02\x02\x01\xf4${deadline.split("").reverse().join("")}\x09\xff`;

const forms = [
  {
    name: "zipmap",
    version: 3,
    value: `\x09\x41${String.fromCharCode(zipmap.length - 256)}${zipmap}`,
    b: long,
    expiry: -1,
  },
  {
    name: "table",
    version: 12,
    value: `\x16\x02\0\x01a\x011\x81${deadline}\x01b\x012`,
    b: "2",
    expiry: deadlineMs,
  },
  {
    name: "listpack",
    version: 12,
    value: `\x17${String.fromCharCode(listpack.length)}${listpack}`,
    b: "2",
    expiry: deadlineMs,
  },
];

it.each(forms)(
  "restores a $name, from the level on that knows it",
  ({ version, value, b, expiry }) => {
    const replica = new Replica();
    const restore = ["RESTORE", "h", "0", latin1(dumpOf(latin1Bytes(value), version))];
    replica.level = release03Level - 1;
    expect(replica.apply(restore).reply).toBe("-ERR Bad data format\r\n");
    replica.level = release03Level;
    expect(replica.apply(restore).reply).toBe("+OK\r\n");
    expect(replica.apply(["HMGET", "h", "a", "b"]).reply).toBe(
      `*2\r\n$1\r\n1\r\n$${b.length}\r\n${b}\r\n`,
    );
    expect(replica.apply("HPEXPIRETIME h FIELDS 2 a b".split(" ")).reply).toBe(
      `*2\r\n:-1\r\n:${expiry}\r\n`,
    );
  },
);

it.each(forms)("finds a $name in a file", ({ version, value }) => {
  const head = `REDIS${String(version).padStart(4, "0")}`;
  let rest = latin1Bytes(`${head}${value[0]}\x01h${value.slice(1)}\xff${"\0".repeat(8)}`);
  const read = (into: Uint8Array): number => {
    const piece = rest.subarray(0, into.length);
    into.set(piece);
    rest = rest.subarray(piece.length);
    return piece.length;
  };
  const keys = [...savedKeys(read)];
  expect(keys.map((key) => latin1(key.value as Uint8Array))).toEqual([value]);
});
