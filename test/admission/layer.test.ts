// The admission layer as a new protocol would use it, with its own operations and wording.

import { expect, it, onTestFinished, vi } from "vitest";
import {
  Admission,
  type AdmissionOptions,
  ConnectedClient,
  JwtTokens,
  OperationAdmission,
  translateError,
} from "../../src/admission/index.ts";
import {
  InternalError,
  MetricsRegistry,
  nobody,
  QuorateError,
  silentLogger,
  StorageError,
  utf8,
} from "../../src/base/index.ts";
import type { NodeHandle } from "../../src/node/handle.ts";
import { AuthStore } from "../../src/state/auth/index.ts";
import { FakeNode } from "../protocols/etcd/fake-node.ts";
import { ManualClock } from "../protocols/etcd/harness.ts";

interface Operation {
  readonly isForbidden?: boolean;
  readonly level?: number;
  readonly isInvalid?: boolean;
  readonly addsBytes?: number;
  readonly mayAddBytes?: number;
}

function makeOperations() {
  const member = { level: 1, canAdvance: false, freeBytes: 100, isEvicting: false };
  const waitedFor: (readonly number[])[] = [];
  const raise = async (): Promise<void> => {
    member.level++;
  };
  const features = {
    get level() {
      return member.level;
    },
    advance: () => (member.canAdvance ? raise() : undefined),
  } as NodeHandle["features"];
  const quota = {
    hasSpaceFor: (sizeBytes: number) => sizeBytes < member.freeBytes,
    waitForSpace: (sizesBytes: readonly number[]) =>
      member.isEvicting ? Promise.resolve(void waitedFor.push(sizesBytes)) : undefined,
  };
  const admission = new OperationAdmission<Operation, string>(
    { auth: new AuthStore(), features },
    quota,
    {
      noSpace: "full",
      featureLevel: { of: ({ level = 0 }) => level, refusal: "upgrading" },
      denialOf: ({ isForbidden }) => (isForbidden === true ? "denied" : undefined),
      ownRefusalOf: ({ isInvalid }) => (isInvalid === true ? "invalid" : undefined),
      addedBytesOf: ({ addsBytes }) => addsBytes,
      mayAddBytesOf: ({ mayAddBytes }) => mayAddBytes,
    },
  );
  return { member, waitedFor, check: (...all: Operation[]) => admission.check(nobody, all) };
}

it("gives each operation its first refusal: permission, level, its protocol's, quota", () => {
  const { check } = makeOperations();
  expect(check({}, { level: 1, addsBytes: 99 })).toBeUndefined();
  expect(
    check(
      { isForbidden: true, level: 2, isInvalid: true, addsBytes: 100 },
      { level: 2, isInvalid: true, addsBytes: 100 },
      { isInvalid: true, addsBytes: 100 },
      { addsBytes: 100 },
      { addsBytes: 1 },
    ),
  ).toEqual(["denied", "upgrading", "invalid", "full", undefined]);
});

it("waits for a feature level that can be raised", async () => {
  const { member, check } = makeOperations();
  member.canAdvance = true;
  await expect(check({ level: 2 })).resolves.toBeUndefined();
  expect(check({ level: 2 })).toBeUndefined();
});

it("waits for space while keys are evicted, and takes what stores nothing at once", async () => {
  const { member, waitedFor, check } = makeOperations();
  member.freeBytes = 0;
  expect(check({ addsBytes: 7 }, { mayAddBytes: 9 })).toEqual(["full", undefined]);
  member.isEvicting = true;
  expect(check({})).toBeUndefined();
  await check({ addsBytes: 7 }, {}, { mayAddBytes: 9 });
  expect(waitedFor).toEqual([[7, 9, 0]]);
});

function makeAdmission(options: Partial<AdmissionOptions> = {}) {
  const clock = new ManualClock();
  const admission = new Admission({
    handle: new FakeNode(),
    clock,
    logger: silentLogger,
    registry: new MetricsRegistry(),
    requestBytesMax: 1024,
    ...options,
  });
  onTestFinished(() => admission.close());
  const connect = (address: string, isLocalOrCertified = true) =>
    new ConnectedClient(admission, { address, isLocalOrCertified });
  return { admission, clock, connect };
}

it("counts a host's requests together, whichever way they come", async () => {
  const { admission, clock, connect } = makeAdmission({ requestsPerSecondMax: 2 });
  const client = connect("10.0.0.1:1");
  expect(await admission.authenticate({ address: "10.0.0.1:2" })).toBe(nobody);
  expect([client.takeRequest(), client.takeRequest()]).toEqual([true, false]);
  await expect(admission.authenticate(client)).rejects.toMatchObject({ code: "tooManyRequests" });
  expect(connect("10.0.0.2:1").takeRequest()).toBe(true);
  clock.advance(1_000);
  expect(client.takeRequest()).toBe(true);
});

it("counts the first request of a signed token for its user, and not for its host", async () => {
  const options = { signMethod: "HS256", privateKey: utf8("secret"), publicKey: undefined };
  const jwt = await JwtTokens.open({ ...options, ttlMs: 60_000 }, () => 0);
  const handle = new FakeNode();
  vi.spyOn(handle.auth, "enabled", "get").mockReturnValue(true);
  const { admission } = makeAdmission({ handle, jwt, requestsPerSecondMax: 1 });
  const address = "10.0.0.1:1";
  await admission.authenticate({ address });
  await expect(admission.authenticate({ address })).rejects.toThrow("too many requests");
  const token = await jwt.sign("ada", 1_000);
  expect(await admission.authenticate({ address, token })).toMatchObject({ user: "ada" });
  await expect(admission.authenticate({ address, token })).rejects.toThrow("too many requests");
});

it("denies remote clients in protected mode only", () => {
  const isDenied = (protectedMode: boolean, isLocal: boolean): boolean =>
    makeAdmission({ protectedMode }).connect("10.0.0.1:1", isLocal).isDenied;
  expect([isDenied(true, false), isDenied(true, true), isDenied(false, false)]).toEqual([
    true,
    false,
    false,
  ]);
});

it.each([
  [new QuorateError("noSpace"), "FULL"],
  [new QuorateError("invalidAuthToken"), "LOGIN"],
  [new QuorateError("timeout"), "ERROR request timed out"],
  [new StorageError("/secret/path"), "ERROR server stopped"],
  [new InternalError("details"), "FAULT"],
])("translates %s", (error, word) => {
  const words = {
    unauthenticated: "LOGIN",
    byCode: { noSpace: "FULL" },
    other: (text: string) => `ERROR ${text}`,
    internal: "FAULT",
  };
  expect(translateError(error, words)).toBe(word);
});
