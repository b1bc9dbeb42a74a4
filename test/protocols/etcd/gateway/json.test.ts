import { randomBytes } from "node:crypto";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { must, utf8 } from "../../../../src/base/index.ts";
import { gatewayRoutes } from "../../../../src/protocols/etcd/gateway/gateway-routes.ts";
import { JsonReply } from "../../../../src/protocols/etcd/gateway/json-reply.ts";
import { jsonToMessage } from "../../../../src/protocols/etcd/gateway/json-request.ts";
import {
  JsonReader,
  type JsonValue,
  wholeNumber,
} from "../../../../src/protocols/etcd/gateway/json-text.ts";
import {
  HashKVResponse,
  LeaseRevokeRequest,
  messageDescriptors,
  KeyValue,
  RangeRequest,
  RangeResponse,
  serviceDescriptors,
  StatusResponse,
  TxnRequest,
  WatchCreateRequest,
} from "../../../../src/wire/index.ts";
import { codecOf, messageArbitrary, reference } from "../../../wire/messages.ts";
import { jsonPieces, messageToJson } from "./gateway-support.ts";

/** The message of JSON text, or of a value as JSON.stringify writes it. */
function toMessage(type: string, json: unknown): Uint8Array {
  const text = typeof json === "string" ? json : JSON.stringify(json);
  return jsonToMessage(type, new JsonReader(text).next() as JsonValue);
}

describe("JSON to protobuf", () => {
  it.for([
    ["YWJj\n", "abc"],
    ["YWJj\r\nYWJj\r\n", "abcabc"],
    ["YWJj\nYWJj\nYWJj\nYQ==\n", "abcabcabca"],
    ["YQ\n", "a"],
  ] as const)("takes base64 with line breaks where etcd does: %j", ([key, text]) => {
    const message = toMessage("etcdserverpb.RangeRequest", { key });
    expect(RangeRequest.decode(message).key).toEqual(utf8(text));
  });

  it("takes both spellings, numbers as text or not, enums by name or number", () => {
    const range = (json: unknown): RangeRequest =>
      RangeRequest.decode(toMessage("etcdserverpb.RangeRequest", json));
    const expected = RangeRequest.create({
      key: utf8("a?>"),
      limit: 7,
      sortTarget: 3,
      keysOnly: true,
      minModRevision: -1,
    });
    expect(
      range({
        key: "YT8+",
        limit: "7",
        sort_target: "MOD",
        keys_only: true,
        min_mod_revision: "-1",
      }),
    ).toEqual(expected);
    expect(
      range({ key: "YT8-", limit: 7, sortTarget: 3, keysOnly: true, minModRevision: -1, nope: {} }),
    ).toEqual(expected);
    expect(range({ key: null })).toEqual(RangeRequest.create());
  });

  it("reads and writes signed numbers of 32 bits", () => {
    const type = "grpc.reflection.v1.ErrorResponse";
    const json = { error_code: -(2 ** 31) };
    expect(messageToJson(type, toMessage(type, json))).toEqual(json);
    expect(() => toMessage(type, { error_code: 2 ** 31 })).toThrow("out of range");
  });

  it("writes nested and repeated messages in order", () => {
    const json = {
      compare: [{ key: "YQ==", target: "VERSION", version: "0", result: "NOT_EQUAL" }],
      success: [
        { request_put: { key: "YQ==", lease: "-5" } },
        { requestTxn: { failure: [{ request_range: { key: "Yg==" } }] } },
      ],
    };
    const { compare, success } = TxnRequest.decode(toMessage("etcdserverpb.TxnRequest", json));
    expect(compare).toMatchObject([
      { result: 3, target: 0, targetUnion: { kind: "version", value: 0 } },
    ]);
    expect(success).toMatchObject([
      { request: { kind: "requestPut", value: { key: utf8("a"), lease: -5n } } },
      { request: { kind: "requestTxn" } },
    ]);
    const filters = toMessage("etcdserverpb.WatchCreateRequest", {
      filters: ["NODELETE", "NOPUT"],
    });
    expect(WatchCreateRequest.decode(filters).filters).toEqual([1, 0]);
  });

  it.each([
    [{ key: 5 }, "key must be base64"],
    [{ key: "!" }, "key must be base64"],
    [{ limit: 1.5 }, "limit must be a whole number"],
    [{ limit: " 1" }, "limit must be a whole number"],
    [{ limit: "0x1" }, "limit must be a whole number"],
    [{ limit: "01" }, "limit must be a whole number"],
    [{ limit: "" }, "limit must be a whole number"],
    ['{"limit":1e-1}', "limit must be a whole number"],
    ['{"limit":1e99}', "limit must be a whole number"],
    [{ key: "YQ==\n" }, "key must be base64"],
    [{ key: "YQ\n\n" }, "key must be base64"],
    [{ key: "YQ=" }, "key must be base64"],
    [{ key: "YWJj+_" }, "key must be base64"],
    [{ key: "YWJjZ" }, "key must be base64"],
    [{ limit: "9223372036854775808" }, "limit is out of range"],
    [{ serializable: "yes" }, "serializable must be true or false"],
    [{ sort_order: 1.5 }, "sort_order: no such value"],
    [{ sort_order: 2 ** 31 }, "sort_order: no such value"],
    ['{"key":"YQ==","key":"Yg=="}', 'duplicate field "key"'],
    [{ sort_order: 1, sortOrder: null }, 'duplicate field "sortOrder"'],
    ['{"key":"\\ud800"}', "half of a character"],
    [[], "the request must be an object"],
  ])("refuses %j", (json, message) => {
    expect(() => toMessage("etcdserverpb.RangeRequest", json)).toThrow(message);
  });

  it("is not led into endless nesting", () => {
    const depth = 5_000;
    const json = `${'{"success":[{"request_txn":'.repeat(depth)}{}${"}]}".repeat(depth)}`;
    expect(() => toMessage("etcdserverpb.TxnRequest", json)).toThrow("nested too deeply");
  });
});

describe("protobuf to JSON", () => {
  it("names fields as the protos do, leaves out zeros, and writes 64 bits as text", () => {
    const status = StatusResponse.create({
      header: { clusterId: 0xf000000000000000n, memberId: 1n, revision: 5, raftTerm: 0 },
      version: "3.6.7",
      dbSize: 20480,
      errors: ["one", "two"],
      downgradeInfo: { enabled: false, targetVersion: "" },
    });
    expect(messageToJson("etcdserverpb.StatusResponse", StatusResponse.encode(status))).toEqual({
      header: { cluster_id: "17293822569102704640", member_id: "1", revision: "5" },
      version: "3.6.7",
      dbSize: "20480",
      errors: ["one", "two"],
      downgradeInfo: {},
    });
    const hash = HashKVResponse.create({ hash: 4_000_000_000, compactRevision: -1 });
    expect(messageToJson("etcdserverpb.HashKVResponse", HashKVResponse.encode(hash))).toEqual({
      hash: 4_000_000_000,
      compact_revision: "-1",
    });
    expect(messageToJson("mvccpb.Event", new Uint8Array([0x08, 1]))).toEqual({ type: "DELETE" });
    expect(messageToJson("mvccpb.Event", new Uint8Array([0x08, 9]))).toEqual({ type: 9 });
  });

  it("never shows two fields that exclude each other", () => {
    // A compare whose target is a value, then a lease.
    const bytes = new Uint8Array([0x3a, 1, 65, 0x40, 7]);
    expect(() => messageToJson("etcdserverpb.Compare", bytes)).toThrow("sets lease anew");
  });

  it("agrees with protobufjs on every reply, wherever its parts end", async () => {
    for (const [service, method] of Object.values(gatewayRoutes)) {
      const name = must(serviceDescriptors[service]?.[method]).response;
      const type = reference.lookupType(name);
      const agrees = fc.property(messageArbitrary(name), fc.nat(50), (message, cut) => {
        const bytes = codecOf(name).encode(message);
        expect(messageToJson(name, [bytes.subarray(0, cut), bytes.subarray(cut)])).toEqual(
          type.toObject(type.decode(bytes), { longs: String, enums: String, bytes: String }),
        );
      });
      await fc.assert(agrees, { numRuns: 20 });
    }
  });

  it("keeps no view of many small parts", () => {
    const part = RangeResponse.encode(RangeResponse.create({ kvs: [KeyValue.create()] }));
    const reply = new JsonReply("etcdserverpb.RangeResponse", Array<Uint8Array>(100).fill(part));
    part.fill(0);
    expect(reply.takePiece()).toBe(`{"kvs":[${"{},".repeat(99)}{}]}`);
  });

  it("writes a long reply in pieces of less than 64 KiB", async () => {
    const sizes = fc.array(fc.oneof(fc.nat(9), fc.nat(200_000)), { maxLength: 8 });
    const isWhole = fc.property(sizes, fc.integer({ min: 7, max: 99_999 }), (some, partBytes) => {
      const values = [...some, ...Array<number>(3_000).fill(1)].map((size) =>
        randomBytes(size + 1),
      );
      const kvs = values.map((value) => KeyValue.create({ value, lease: -1n }));
      const bytes = RangeResponse.encode(RangeResponse.create({ kvs }));
      const parts = Array.from({ length: 1 + bytes.length / partBytes }, (_, i) =>
        bytes.subarray(i * partBytes, (i + 1) * partBytes),
      );
      const pieces = jsonPieces("etcdserverpb.RangeResponse", parts);
      const expected = values.map((value) => ({ value: value.toString("base64"), lease: "-1" }));
      expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(65_536);
      return pieces.join("") === JSON.stringify({ kvs: expected });
    });
    await fc.assert(isWhole, { numRuns: 30 });
  });

  it("reads every message that there is, empty", () => {
    const names = Object.keys(messageDescriptors);
    expect(names.length).toBeGreaterThan(100);
    for (const name of names) {
      expect(messageToJson(name, toMessage(name, {}))).toEqual({});
    }
  });
});

describe("as etcd's gateway", () => {
  it("takes 64-bit ids to the last digit, as numbers or text", () => {
    for (const text of ["6828068489777769322", "-9223372036854775808", "9223372036854775807"]) {
      for (const json of [`{"ID":${text}}`, `{"ID":"${text}"}`]) {
        const message = toMessage("etcdserverpb.LeaseRevokeRequest", json);
        expect(BigInt.asIntN(64, LeaseRevokeRequest.decode(message).id), json).toBe(BigInt(text));
      }
    }
  });

  it("takes whole numbers however they are written", () => {
    const numbers = {
      "1e1": 10n,
      "12.50E1": 125n,
      "1200e-2": 12n,
      "0.0e9": 0n,
      "-0": 0n,
      "-2.0": -2n,
    };
    for (const [text, value] of Object.entries(numbers)) {
      expect(wholeNumber(text), text).toBe(value);
    }
    for (const text of ["1.5", "1e-1", "12e-2", "+1", ".5", "5.", "1e", "NaN", "1e21", "1 "]) {
      expect(wholeNumber(text), text).toBeUndefined();
    }
    expect(wholeNumber(`1${"0".repeat(1_000_000)}1`)).toBeUndefined();
  });

  it("refuses two of a oneof, but for those that are null", () => {
    const put = '"requestPut":{"key":"YQ=="}';
    const txn = (op: string): Uint8Array =>
      toMessage("etcdserverpb.TxnRequest", `{"success":[{${op}}]}`);
    expect(() => txn(`${put},"request_range":{"key":"YQ=="}`)).toThrow("request is already set");
    expect(TxnRequest.decode(txn(`${put},"request_range":null`)).success).toHaveLength(1);
    const compare = { key: "YQ==", version: 1, mod_revision: 1 };
    expect(() => toMessage("etcdserverpb.Compare", compare)).toThrow("already set");
  });

  it("passes over names of enums that it does not know", () => {
    const range = { key: "YQ==", sort_order: "UP", sort_target: "constructor" };
    expect(toMessage("etcdserverpb.RangeRequest", range)).toEqual(
      toMessage("etcdserverpb.RangeRequest", { key: "YQ==" }),
    );
    const filters = toMessage("etcdserverpb.WatchCreateRequest", { filters: ["NODELETE", "SOME"] });
    expect(WatchCreateRequest.decode(filters).filters).toEqual([1]);
  });
});

describe("JSON text", () => {
  const values = (text: string): unknown[] => {
    const reader = new JsonReader(text);
    const found: unknown[] = [];
    for (let value = reader.next(); value !== undefined; value = reader.next()) {
      found.push(value);
    }
    return found;
  };

  it("may hold several values, one after the other", () => {
    expect(values(" \n")).toEqual([]);
    expect(values('{"a":{"b":"}{\\""}}\n{"c":[1]} ')).toHaveLength(2);
    expect(values('"\\u00e9\\n" true null [] {}')).toHaveLength(5);
  });

  it.each([
    '{"a":1',
    '{"a"1}',
    "{a:1}",
    '{"a":1,}',
    "[1,]",
    "[1 2]",
    '"a\nb"',
    '"\\x"',
    '"a',
    "truth",
    "}",
  ])("is refused where it is broken: %j", (text) => {
    expect(() => values(text)).toThrow(/unexpected end|invalid character/);
  });
});
