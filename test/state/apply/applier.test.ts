import { describe, expect, test } from "vitest";

import {
  concatBytes,
  CorruptionError,
  StorageError,
  DecodeError,
  toClusterId,
  toLogIndex,
  toMemberId,
  toTerm,
  utf8,
} from "../../../src/base/index.ts";
import {
  Alarms,
  alarmsKey,
  Applier,
  encodeCommand,
  FeatureLevel,
  readTxn,
  RevisionBumps,
  RevisionTimes,
} from "../../../src/state/apply/index.ts";
import { AuthStore } from "../../../src/state/auth/index.ts";
import { Lessor } from "../../../src/state/lease/index.ts";
import { Membership } from "../../../src/state/membership/index.ts";
import {
  AlarmRequestAlarmAction,
  AlarmType,
  PutRequest,
  RangeRequest,
  TxnRequest,
  withLastTerm,
} from "../../../src/wire/index.ts";
import { plain } from "./commands.ts";
import { ModelStore } from "./model-store.ts";
import { emptyDataStore } from "../records/cold-records.ts";

const envelope = { origin: 0xffff_ffff_ffff_fff0n, sequence: 77, user: "", authRevision: 0 };

function world(): { readonly store: ModelStore; readonly applier: Applier } {
  const store = new ModelStore();
  const membership = Membership.bootstrap(toClusterId(1n), []);
  const alarms = new Alarms();
  const auth = new AuthStore();
  const features = new FeatureLevel();
  const parts = {
    store,
    data: emptyDataStore(),
    lessor: new Lessor(),
    membership,
    alarms,
    auth,
    features,
    bumps: new RevisionBumps(),
    times: new RevisionTimes(),
  };
  return { store, applier: new Applier(parts) };
}

function put(key: string, value: string): Uint8Array {
  const body = PutRequest.encode(PutRequest.create({ key: utf8(key), value: utf8(value) }));
  return encodeCommand("put", body, envelope);
}

test("an outcome names who waits for it", () => {
  const { origin, sequence, result } = world().applier.applyAtOnce({
    index: toLogIndex(1),
    term: toTerm(1),
    data: put("k", "v"),
  });
  expect({ origin, sequence, kind: result.kind }).toEqual({
    origin: envelope.origin,
    sequence: 77,
    kind: "put",
  });
});

test("a command of an earlier term is void, and nobody is told that it was executed", () => {
  const { applier, store } = world();
  const index = toLogIndex(1);
  const data = withLastTerm(put("k", "v"), 2);
  const { origin, result } = applier.applyAtOnce({ index, term: toTerm(3), data });
  expect([origin, result.kind, store.revision]).toEqual([0n, "error", 1]);
  applier.applyAtOnce({ index, term: toTerm(2), data });
  expect(store.revision).toBe(2);
});

describe("what other members might execute stops this one", () => {
  const unknown = concatBytes([put("k", "v").subarray(0, 11), Uint8Array.of(0xa2, 0x06, 0)]);
  const cases: readonly [string, Uint8Array][] = [
    ["a command of an unknown kind", unknown],
    ["an envelope cut short", put("k", "v").subarray(0, 14)],
    ["a body that does not parse", encodeCommand("put", Uint8Array.of(0x0a, 9), envelope)],
    ["an empty entry", new Uint8Array(0)],
  ];
  test.each(cases)("%s", (_name, data) => {
    const { applier, store } = world();
    expect(() => applier.applyAtOnce({ index: toLogIndex(4), term: toTerm(1), data })).toThrow(
      StorageError,
    );
    expect(() => applier.applyAtOnce({ index: toLogIndex(4), term: toTerm(1), data })).toThrow(
      /log entry 4/,
    );
    expect(store.revision).toBe(1);
  });
});

test("a read-only txn is read as it is applied", () => {
  const { applier, store } = world();
  for (const [i, key] of ["a", "b", "a"].entries()) {
    applier.applyAtOnce({ index: toLogIndex(i + 1), term: toTerm(1), data: put(key, `${i}`) });
  }
  const range = RangeRequest.create({ key: utf8("a"), rangeEnd: Uint8Array.of(0) });
  for (const [version, revision] of [
    [1, 0],
    [2, 3],
    [2, 9],
  ] as const) {
    const body = TxnRequest.encode({
      compare: [
        {
          result: 0,
          target: 0,
          key: utf8("a"),
          rangeEnd: new Uint8Array(0),
          targetUnion: { kind: "version", value: version },
        },
      ],
      success: [{ request: { kind: "requestRange", value: { ...range, revision } } }],
      failure: [{ request: { kind: "requestRange", value: { ...range, limit: 1 } } }],
    });
    const data = encodeCommand("txn", body, envelope);
    const { result } = applier.applyAtOnce({ index: toLogIndex(9), term: toTerm(1), data });
    expect(plain(readTxn(store, body))).toEqual(plain(result));
  }
  expect(() => readTxn(store, Uint8Array.of(0x0a, 9))).toThrow(DecodeError);
});

test("what a command will miss is told ahead, and nothing when all is there", () => {
  const { applier, store } = world();
  applier.applyAtOnce({ index: toLogIndex(1), term: toTerm(1), data: put("k", "v") });
  expect(applier.missing(put("k", "w")).keys).toEqual([]);
  store.cool(utf8("k"));
  expect(applier.missing(put("k", "w")).keys).toEqual([utf8("k")]);
  expect(applier.missing(put("other", "w")).keys).toEqual([]);
  expect(applier.missing(Uint8Array.of(0xff)).keys).toEqual([]);
});

describe("alarm records", () => {
  test("keep what is raised, and are written only when that changed", () => {
    const alarms = new Alarms();
    expect(alarms.collectDirty()).toEqual([]);
    const raise = {
      action: AlarmRequestAlarmAction.ACTIVATE,
      memberId: 5n,
      alarm: AlarmType.CORRUPT,
    };
    alarms.change(raise);
    alarms.change({ ...raise, memberId: 2n ** 64n - 1n });
    alarms.change({ ...raise, alarm: AlarmType.NOSPACE });
    const [operation] = alarms.collectDirty();
    alarms.change(raise);
    expect(alarms.collectDirty()).toEqual([]);

    const value = operation?.kind === "put" ? operation.value : new Uint8Array(0);
    expect(operation?.key).toEqual(alarmsKey);
    const again = new Alarms();
    again.load(value);
    expect(again.list()).toEqual([
      { memberId: toMemberId(5n), kind: "noSpace" },
      { memberId: toMemberId(5n), kind: "corrupt" },
      { memberId: toMemberId(2n ** 64n - 1n), kind: "corrupt" },
    ]);
    expect(() => {
      new Alarms().load(value.subarray(0, value.length - 1));
    }).toThrow(CorruptionError);
    expect(() => {
      new Alarms().load(Uint8Array.of(0x0a, 2, 0x10, 9));
    }).toThrow(CorruptionError);
  });
});
