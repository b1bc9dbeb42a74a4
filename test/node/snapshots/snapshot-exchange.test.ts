// A received snapshot is installed, or released as soon as the Raft core no longer needs it.

import { expect, test } from "vitest";
import type { Logger, LogIndex, MemberId, SnapshotMeta, Term } from "../../../src/base/index.ts";
import { silentLogger, toMemberId } from "../../../src/base/index.ts";
import type { LaggingMembers } from "../../../src/node/snapshots/lagging-members.ts";
import { encodeMessage } from "../../../src/node/peers/peer-codec.ts";
import { SnapshotExchange } from "../../../src/node/snapshots/snapshot-exchange.ts";
import { emptyConf } from "../../../src/raft/index.ts";
import type { ReceivedState } from "../../../src/storage/index.ts";

const [self, leader] = [1n, 2n].map(toMemberId) as [MemberId, MemberId];

interface State extends ReceivedState {
  readonly name: string;
}

/** A member whose core wants the snapshots at `wanted`, and what became of the states it got. */
function receiver(options: { readonly discard?: () => Promise<void> } = {}) {
  const wanted = new Set<number>();
  const discarded: string[] = [];
  const warnings: string[] = [];
  let received = 0;
  const logger = {
    ...silentLogger,
    warn: (_fields: object, text: string) => warnings.push(text),
  } as unknown as Logger;
  const receive = (meta: SnapshotMeta): Promise<State> => {
    const name = `${meta.index}/${++received}`;
    return Promise.resolve({
      name,
      meta,
      install: () => Promise.reject(new Error("is not installed here")),
      discard: async () => {
        discarded.push(name);
        await options.discard?.();
      },
    });
  };
  const exchange = new SnapshotExchange(
    {
      driver: {
        step: () => undefined,
        wantsSnapshot: (index) => wanted.has(index),
        reportSnapshot: () => undefined,
        supplyEntries: () => undefined,
      },
      streamState: () => Promise.reject(new Error("does not send")),
    },
    {
      disk: { receive },
      network: { sendSnapshot: () => Promise.reject(new Error("does not send")) },
      logger,
    } as unknown as ConstructorParameters<typeof SnapshotExchange>[1],
    {} as LaggingMembers,
    () => undefined,
  );
  const metaAt = (index: number): SnapshotMeta => ({
    index: index as LogIndex,
    term: 3 as Term,
    conf: { ...emptyConf, voters: [self, leader] },
  });
  return {
    wanted,
    discarded,
    warnings,
    exchange,
    nameOf: (index: number) => (exchange.take(metaAt(index)) as State).name,
    arrives: (index: number) =>
      exchange.receive(
        leader,
        encodeMessage({
          kind: "snapshotRequest",
          from: leader,
          to: self,
          term: 3 as Term,
          snapshot: metaAt(index),
        }),
        (async function* () {})(),
      ),
  };
}

test("a state that the core has no use for is let go at once", async () => {
  const { exchange, discarded, arrives } = receiver();
  await arrives(200);
  expect([discarded, exchange.hasReceived]).toEqual([["200/1"], false]);
});

test("one that is wanted stays until it is taken", async () => {
  const { exchange, wanted, discarded, arrives, nameOf } = receiver();
  wanted.add(200);
  await arrives(200);
  await exchange.discardUnwanted();
  expect(nameOf(200)).toBe("200/1");
  expect([discarded, exchange.hasReceived]).toEqual([[], false]);
});

test("one that waited in vain is let go, and one that came later is not", async () => {
  const { exchange, wanted, discarded, arrives, nameOf } = receiver();
  wanted.add(200);
  await arrives(200);
  wanted.delete(200);
  wanted.add(300);
  await arrives(300);
  expect(discarded).toEqual(["200/1"]);
  await exchange.discardUnwanted();
  expect(nameOf(300)).toBe("300/2");
});

test("of two at one index the whole one is given, while the other is being removed", async () => {
  let removed = (): void => undefined;
  const discard = (): Promise<void> => new Promise((resolve) => (removed = resolve));
  const { exchange, wanted, discarded, arrives, nameOf } = receiver({ discard });
  wanted.add(200);
  await arrives(200);
  const second = arrives(200);
  await expect.poll(() => discarded).toEqual(["200/1"]);
  expect(nameOf(200)).toBe("200/2");
  removed();
  await second;
  expect([discarded, exchange.hasReceived]).toEqual([["200/1"], false]);
});

test("what cannot be removed is named, and nothing fails", async () => {
  const { exchange, warnings, arrives } = receiver({
    discard: () => Promise.reject(new Error("EIO")),
  });
  await arrives(200);
  expect([warnings, exchange.hasReceived]).toEqual([["a received state stays behind"], false]);
});

test("closing lets all go, also what is wanted", async () => {
  const { exchange, wanted, discarded, arrives } = receiver();
  wanted.add(200);
  await arrives(200);
  await exchange.close();
  expect([discarded, exchange.hasReceived]).toEqual([["200/1"], false]);
});
