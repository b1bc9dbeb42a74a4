// Chunked reads: their scheduling, and the release of each pinned revision.

import { expect, it } from "vitest";
import { fromUtf8, utf8 } from "../../../src/base/index.ts";
import type { ReadSteps } from "../../../src/state/records/contract.ts";
import type { OpenRead } from "../../../src/node/handle.ts";
import type { ReplicatedState } from "../../../src/node/apply/replicated-state.ts";
import { ChunkedReads } from "../../../src/node/reads/chunked-reads.ts";
import { emptyDataStore } from "../../state/records/cold-records.ts";
import { retiredRange } from "../../../src/state/records/index.ts";

const key = utf8("key");

class Member {
  data = emptyDataStore();
  isStopped = false;
  readonly machine = {
    read: <T>(read: (state: ReplicatedState) => T): T => read({ data: this.data } as never),
  };
  readonly #reads = new ChunkedReads(this, { soon: setImmediate }, (work) => work());

  put(value: string): void {
    this.data.transact((txn) => txn.put(key, utf8(value)));
  }

  read<T>(elementCount: number, steps: () => ReadSteps<T>): Promise<T> {
    return this.#reads.run(elementCount, () => {
      const { data } = this;
      return { store: data, pinned: data.pin(), steps: steps() };
    });
  }

  open(steps: ReadSteps<void>): OpenRead {
    return this.#reads.open({ store: this.data, pinned: this.data.pin(), steps });
  }

  /** Whether a write leaves nothing behind for a reader. */
  get isReleased(): boolean {
    this.put("last");
    const { operations } = this.data.records.checkpoint();
    return !operations.some((each) => each.kind === "put" && each.key[1] === retiredRange.from[1]);
  }
}

function* valueOfKey(): ReadSteps<string> {
  let value = "";
  yield (reader) => {
    value = fromUtf8(reader.value(key) as Uint8Array);
  };
  return value;
}

it("has reads of one size take turns, and no shorter one wait for them", async () => {
  const member = new Member();
  const told: string[] = [];
  const read = (name: string, elementCount: number, pauses: number): Promise<void> =>
    member.read(elementCount, function* () {
      told.push(`${name} begins`);
      yield* Array.from({ length: pauses }, () => undefined);
      told.push(`${name} ends`);
    });
  await Promise.all([read("a", 2_000_000, 9), read("b", 3_000_000, 1), read("c", 20_000, 2)]);
  expect(told).toEqual(["a begins", "c begins", "c ends", "a ends", "b begins", "b ends"]);
});

it("holds compaction until it has ended", async () => {
  const member = new Member();
  member.put("first");
  const value = await member.read(1, function* () {
    expect(member.isReleased).toBe(false);
    return yield* valueOfKey();
  });
  expect([value, member.isReleased]).toEqual(["first", true]);
});

it("begins anew when a snapshot has replaced the store", async () => {
  const member = new Member();
  member.put("old");
  const old = member.data;
  const values = await member.read(1, function* () {
    const first = yield* valueOfKey();
    if (member.data === old) {
      member.data = emptyDataStore();
      member.put("new");
    }
    return [first, yield* valueOfKey()];
  });
  expect(values).toEqual(["new", "new"]);
});

it("takes no step of an open read once it is closed, or its store replaced", async () => {
  const member = new Member();
  member.put("first");
  let count = 0;
  function* steps(): ReadSteps<void> {
    for (;;) {
      yield () => count++;
    }
  }
  const closed = member.open(steps());
  expect([await closed.step(), member.isReleased]).toEqual(["taken", false]);
  const waiting = closed.step();
  closed.close();
  expect([await waiting, member.isReleased]).toEqual(["lost", true]);
  const replaced = member.open(steps());
  member.data = emptyDataStore();
  expect([await replaced.step(), count]).toEqual(["lost", 1]);
});

it("goes on with the next read after one has failed, and ends when the member stops", async () => {
  const member = new Member();
  const failed = member.read(1, function* () {
    yield () => {
      throw new Error("a fault");
    };
  });
  const stopped = member.read(1, function* () {
    member.isStopped = true;
    for (;;) {
      yield;
    }
  });
  await expect(failed).rejects.toThrow("a fault");
  await expect(stopped).rejects.toMatchObject({ code: "stopped" });
  expect(member.isReleased).toBe(true);
});
