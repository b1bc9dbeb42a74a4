// Operations that are registered from outside of apply.

import { expect, test } from "vitest";
import {
  Alarms,
  Applier,
  encodeCommand,
  encodeOperation,
  FeatureLevel,
  RevisionBumps,
} from "../../../src/state/apply/index.ts";
import type { CommandResult, Operation } from "../../../src/state/apply/index.ts";
import { AuthStore } from "../../../src/state/auth/index.ts";
import {
  DecodeError,
  emptyBytes,
  LaterVersionError,
  newestFeatureLevel,
  noLease,
  system,
  toClusterId,
  toLogIndex,
  toTerm,
  utf8,
} from "../../../src/base/index.ts";
import type { Caller } from "../../../src/base/index.ts";
import { Lessor } from "../../../src/state/lease/index.ts";
import { Membership } from "../../../src/state/membership/index.ts";
import { MissingRecords } from "../../../src/state/mvcc/index.ts";
import {
  AlarmRequestAlarmAction,
  AlarmType,
  FeatureLevelRecord,
  OperationCall,
  PermissionType,
} from "../../../src/wire/index.ts";
import { compareAndAdd } from "./compare-and-add.ts";
import type { CompareAndAddRequest } from "./compare-and-add.ts";
import { ModelStore } from "./model-store.ts";
import { emptyDataStore } from "../mvcc/data-store.ts";

const key = utf8("counter");
const addTwo: CompareAndAddRequest = { key, expected: undefined, delta: 2 };

class World {
  readonly store = new ModelStore();
  readonly alarms = new Alarms();
  readonly features = new FeatureLevel();
  readonly auth = new AuthStore();
  readonly applier: Applier;
  #index = 1;

  constructor(operations: readonly Operation<unknown, unknown>[] = [compareAndAdd]) {
    const membership = Membership.bootstrap(toClusterId(1n), []);
    const { store, alarms, auth, features } = this;
    const parts = {
      store,
      data: emptyDataStore(),
      lessor: new Lessor(),
      membership,
      alarms,
      auth,
      features,
      bumps: new RevisionBumps(),
    };
    this.applier = new Applier(parts, operations);
  }

  apply(data: Uint8Array): CommandResult {
    const index = toLogIndex(this.#index + 1);
    const { result } = this.applier.applyAtOnce({ index, term: toTerm(1), data });
    this.#index++;
    return result;
  }
}

function command(request: CompareAndAddRequest, caller: Caller = system): Uint8Array {
  const body = encodeOperation(compareAndAdd, request);
  return encodeCommand("operation", body, { origin: 1n, sequence: 1, ...caller });
}

test("one is executed in a transaction and returns its own value", () => {
  const world = new World();
  expect(world.apply(command(addTwo))).toEqual({
    kind: "operation",
    revision: 2,
    value: { kind: "added", value: 2 },
  });
  expect(world.apply(command({ ...addTwo, expected: 2 }))).toMatchObject({
    revision: 3,
    value: { kind: "added", value: 4 },
  });
  // What changes nothing takes no revision.
  expect(world.apply(command({ ...addTwo, expected: 2 }))).toMatchObject({
    revision: 3,
    value: { kind: "different", value: 4 },
  });
});

test("an unknown number stops the member, and is refused where another member forwards it", () => {
  const world = new World([]);
  expect(world.applier.faultOf(command(addTwo))).toBeInstanceOf(DecodeError);
  expect(() => world.apply(command(addTwo))).toThrow(LaterVersionError);
  expect(() => world.apply(command(addTwo))).toThrow("unknown operation 7");
});

test("so does a feature level of a later version", () => {
  const world = new World([]);
  const body = FeatureLevelRecord.encode({ level: newestFeatureLevel + 1 });
  const data = encodeCommand("featureLevel", body, { origin: 1n, sequence: 1, ...system });
  expect(world.applier.faultOf(data)).toBeInstanceOf(DecodeError);
  expect(() => world.apply(data)).toThrow(LaterVersionError);
});

test("the request is read before a forwarded command enters the log", () => {
  const { applier } = new World();
  const wrong = OperationCall.encode({ number: compareAndAdd.number, request: utf8("nonsense") });
  const data = encodeCommand("operation", wrong, { origin: 1n, sequence: 1, ...system });
  expect(applier.faultOf(data)).toBeInstanceOf(DecodeError);
  expect(applier.faultOf(command(addTwo))).toBeUndefined();
});

test("alarms stop it as it says", () => {
  const world = new World();
  const alarm = AlarmType.NOSPACE;
  world.alarms.change({ action: AlarmRequestAlarmAction.ACTIVATE, memberId: 1n, alarm });
  expect(world.apply(command(addTwo))).toEqual({ kind: "error", code: "noSpace" });
  world.alarms.change({ action: AlarmRequestAlarmAction.DEACTIVATE, memberId: 1n, alarm });
  expect(world.apply(command(addTwo)).kind).toBe("operation");
});

test("the caller needs the rights that it names", () => {
  const world = new World();
  const { auth } = world;
  auth.addUser("root", emptyBytes, true);
  auth.grantRole("root", "root");
  auth.addUser("ann", emptyBytes, true);
  auth.addRole("writer");
  auth.grantRole("ann", "writer");
  const grant = (permType: PermissionType): void => {
    auth.grantPermission("writer", { permType, key, rangeEnd: emptyBytes });
  };
  grant(PermissionType.WRITE);
  auth.enable();
  const asAnn = (): CommandResult =>
    world.apply(command(addTwo, { user: "ann", authRevision: auth.revision }));
  expect(asAnn()).toEqual({ kind: "error", code: "permissionDenied" });
  grant(PermissionType.READWRITE);
  expect(asAnn().kind).toBe("operation");
});

test("a trial run names all records that it will miss in one go", () => {
  const keys = ["a", "b", "c"].map(utf8);
  const addToAll: Operation<unknown, number> = {
    ...(compareAndAdd as Operation<unknown, unknown>),
    request: { encode: () => emptyBytes, decode: () => undefined },
    execute(transaction) {
      // Reads one after the other, each of which would miss its record alone.
      const found = keys.filter((each) => transaction.meta(each) !== undefined);
      found.forEach((each) => transaction.delete(each, false));
      transaction.put(utf8("d"), emptyBytes, noLease);
      return found.length;
    },
  };
  const world = new World([addToAll]);
  const body = encodeOperation(addToAll, undefined);
  const data = encodeCommand("operation", body, { origin: 1n, sequence: 1, ...system });
  const cold = [...keys, utf8("d")];
  world.store.transact((transaction) => {
    keys.forEach((each) => transaction.put(each, emptyBytes, noLease));
  });
  cold.forEach((each) => world.store.cool(each));
  expect(world.applier.missing(data).keys).toEqual(cold);
  let missing: MissingRecords | undefined;
  try {
    world.apply(data);
  } catch (error) {
    missing = error as MissingRecords;
  }
  expect(missing).toBeInstanceOf(MissingRecords);
  world.store.load((missing?.keys ?? []).map((each) => ({ key: each })));
  expect(world.apply(data)).toMatchObject({ kind: "operation", revision: 3, value: 3 });
});

test("a trial run ends where an operation waits to see its own writes", () => {
  const untilGone: Operation<unknown, void> = {
    ...(compareAndAdd as Operation<unknown, unknown>),
    request: { encode: () => emptyBytes, decode: () => undefined },
    execute(transaction) {
      while (transaction.meta(key) !== undefined) {
        transaction.delete(key, false);
      }
    },
  };
  const world = new World([untilGone]);
  world.store.transact((transaction) => transaction.put(key, emptyBytes, noLease));
  const body = encodeOperation(untilGone, undefined);
  const data = encodeCommand("operation", body, { origin: 1n, sequence: 1, ...system });
  expect(world.applier.missing(data).keys).toEqual([]);
  expect(world.apply(data)).toMatchObject({ kind: "operation", revision: 3 });
});

test("a number is given once", () => {
  expect(() => new World([compareAndAdd, compareAndAdd])).toThrow("operation 7 is taken");
});
