// Operations that are registered from outside of apply.

import { expect, test } from "vitest";
import {
  Alarms,
  Applier,
  encodeCommand,
  encodeOperation,
  FeatureLevel,
  RevisionBumps,
  RevisionTimes,
} from "../../../src/state/apply/index.ts";
import type { CommandResult, Operation } from "../../../src/state/apply/index.ts";
import { AuthStore } from "../../../src/state/auth/index.ts";
import {
  DecodeError,
  emptyBytes,
  fromUtf8,
  LaterVersionError,
  newestFeatureLevel,
  system,
  toClusterId,
  toLogIndex,
  toTerm,
  utf8,
} from "../../../src/base/index.ts";
import type { Caller } from "../../../src/base/index.ts";
import { Lessor } from "../../../src/state/lease/index.ts";
import { Membership } from "../../../src/state/membership/index.ts";
import {
  AlarmRequestAlarmAction,
  AlarmType,
  FeatureLevelRecord,
  OperationCall,
  PermissionType,
} from "../../../src/wire/index.ts";
import { ModelStore } from "./model-store.ts";
import { emptyDataStore } from "../records/cold-records.ts";

const key = utf8("counter");

/** Adds its request, a digit, to the number under `key`. */
const add: Operation<number, number> = {
  number: 7,
  name: "Add",
  request: {
    encode: (delta) => utf8(String(delta)),
    decode(bytes) {
      if (bytes.length !== 1) {
        throw new DecodeError("no digit");
      }
      return Number(fromUtf8(bytes));
    },
  },
  stoppedBy: () => true,
  authorize: (caller) => caller.write(key, emptyBytes) ?? caller.read(key, emptyBytes),
  execute(transaction, delta) {
    const sum = Number(fromUtf8(transaction.value(key) ?? emptyBytes)) + delta;
    if (delta > 0) {
      transaction.put(key, utf8(String(sum)));
    }
    return sum;
  },
  failed: () => Number.NaN,
};

class World {
  readonly store = new ModelStore();
  readonly alarms = new Alarms();
  readonly features = new FeatureLevel();
  readonly auth = new AuthStore();
  readonly applier: Applier;
  #index = 1;

  constructor(operations: readonly Operation[] = [add]) {
    const membership = Membership.bootstrap(toClusterId(1n), []);
    const { store, alarms, auth, features } = this;
    features.raise(newestFeatureLevel);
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
    this.applier = new Applier(parts, operations);
  }

  apply(data: Uint8Array): CommandResult {
    const index = toLogIndex(this.#index + 1);
    const { result } = this.applier.applyAtOnce({ index, term: toTerm(1), data });
    this.#index++;
    return result;
  }
}

function command(request: number, caller: Caller = system): Uint8Array {
  const body = encodeOperation(add, request);
  return encodeCommand("operation", body, { origin: 1n, sequence: 1, ...caller });
}

test("one is executed on the data store and returns its own value", () => {
  const world = new World();
  expect(world.apply(command(2))).toMatchObject({ kind: "operation", revision: 2, value: 2 });
  expect(world.apply(command(3))).toMatchObject({ revision: 3, value: 5 });
  // What changes nothing takes no revision.
  expect(world.apply(command(0))).toMatchObject({ revision: 3, value: 5 });
  expect(world.store.revision).toBe(1);
});

test("an unknown number stops the member, and is refused where another member forwards it", () => {
  const world = new World([]);
  expect(world.applier.faultOf(command(2))).toBeInstanceOf(DecodeError);
  expect(() => world.apply(command(2))).toThrow(LaterVersionError);
  expect(() => world.apply(command(2))).toThrow("unknown operation 7");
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
  const wrong = OperationCall.encode({ number: add.number, request: utf8("nonsense") });
  const data = encodeCommand("operation", wrong, { origin: 1n, sequence: 1, ...system });
  expect(applier.faultOf(data)).toBeInstanceOf(DecodeError);
  expect(applier.faultOf(command(2))).toBeUndefined();
});

test("alarms stop it as it says", () => {
  const world = new World();
  const alarm = AlarmType.NOSPACE;
  world.alarms.change({ action: AlarmRequestAlarmAction.ACTIVATE, memberId: 1n, alarm });
  expect(world.apply(command(2))).toEqual({ kind: "error", code: "noSpace" });
  world.alarms.change({ action: AlarmRequestAlarmAction.DEACTIVATE, memberId: 1n, alarm });
  expect(world.apply(command(2)).kind).toBe("operation");
});

test("the caller needs the permissions that it names", () => {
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
    world.apply(command(2, { user: "ann", authRevision: auth.revision }));
  expect(asAnn()).toEqual({ kind: "error", code: "permissionDenied" });
  grant(PermissionType.READWRITE);
  expect(asAnn().kind).toBe("operation");
});

test("a dry run ends where an operation waits to see its own writes", () => {
  const untilGone: Operation<number, number> = {
    ...add,
    execute(transaction, delta, ...others) {
      while (transaction.value(key) !== undefined) {
        transaction.delete(key, false);
      }
      return add.execute(transaction, delta, ...others);
    },
  };
  const world = new World([untilGone]);
  world.apply(command(2));
  expect(world.applier.missing(command(3)).keys).toEqual([]);
  expect(world.apply(command(3))).toMatchObject({ revision: 3, value: 3 });
});

test("a number is given once", () => {
  expect(() => new World([add, add])).toThrow("operation 7 is taken");
});
