import * as fc from "fast-check";
import { expect, it, vi } from "vitest";
import {
  encodePush,
  type ProtocolVersion,
} from "../../../../src/protocols/redis/resp/reply-writer.ts";
import { FanOut } from "../../../../src/protocols/redis/pubsub/fan-out.ts";
import { UnreadMessages } from "../../../../src/protocols/redis/pubsub/unread-messages.ts";

function subscriber(protocolVersion: ProtocolVersion) {
  const got: Uint8Array[] = [];
  const link = {
    protocolVersion,
    unsentBytes: 0,
    send(bytes: Uint8Array): void {
      got.push(bytes);
      link.unsentBytes += bytes.length;
    },
    drop: vi.fn<() => void>(),
  };
  return { got, link };
}

it("gives each subscriber its messages in order, however audiences overlap", async () => {
  const channel = fc.nat(3);
  const kind = fc.record({
    version: fc.constantFrom<ProtocolVersion>(2, 3),
    channels: fc.uniqueArray(channel),
    count: fc.constantFrom(1, 8, 20),
  });
  const message = fc.tuple(channel, fc.constantFrom(1, 1, 1, 50, 50, 9_000, 70_000));
  const messages = fc.array(message, { maxLength: 50, size: "max" });
  await fc.assert(
    fc.property(fc.array(kind, { maxLength: 5 }), messages, (kinds, sent) => {
      const all = kinds.flatMap(({ version, channels, count }) =>
        Array.from({ length: count }, () => ({ ...subscriber(version), channels })),
      );
      const audiences = [0, 1, 2, 3].map(
        (name) => new Set(all.filter(({ channels }) => channels.includes(name))),
      );
      const texts = sent.map(([name, length], at) => ({ name, items: [Buffer.alloc(length, at)] }));
      const fanOut = new FanOut(new UnreadMessages(Number.POSITIVE_INFINITY));
      texts.forEach(({ name, items }) => fanOut.add(audiences[name] ?? new Set(), items));
      fanOut.flush();
      for (const { got, link, channels } of all) {
        const due = texts
          .filter(({ name }) => channels.includes(name))
          .map(({ items }) => encodePush(link.protocolVersion, items));
        expect(Buffer.concat(got).equals(Buffer.concat(due))).toBe(true);
      }
    }),
  );
});

it("joins thousands of messages once for all subscribers of the same ones", () => {
  const [first, last, onlooker] = [subscriber(2), subscriber(2), subscriber(2)];
  const crowd = [first, ...Array.from({ length: 50 }, () => subscriber(2)), last];
  const audiences = [new Set(crowd), new Set([...crowd, onlooker])] as const;
  const fanOut = new FanOut(new UnreadMessages(Number.POSITIVE_INFINITY));
  const due = Array.from({ length: 3_000 }, (_, at) => {
    fanOut.add(audiences[at % 2 === 0 ? 0 : 1], [at]);
    return `*1\r\n:${at}\r\n`;
  });
  fanOut.flush();
  expect(Buffer.concat(first.got).toString()).toBe(due.join(""));
  expect(new Set([...first.got, ...last.got]).size).toBe(3);
  expect(onlooker.got).toHaveLength(1_500);
});

const mebibyte = 1024 * 1024;

/** Publishes a mebibyte to each audience, several times. `reading` take all that they are sent. */
function flood(audiences: readonly (readonly Subscriber[])[], reading: readonly Subscriber[] = []) {
  const unread = new UnreadMessages(16 * mebibyte);
  const fanOut = new FanOut(unread);
  const items = [Buffer.alloc(mebibyte)];
  for (let round = 0; round < 5; round++) {
    audiences.forEach((audience) => fanOut.add(new Set(audience), items));
    fanOut.flush();
    reading.forEach(({ link }) => Object.assign(link, { unsentBytes: 0 }));
    audiences.flat().forEach((each) => isDropped(each) && unread.forget(each.link));
    audiences = audiences.map((audience) => audience.filter((each) => !isDropped(each)));
  }
}

type Subscriber = ReturnType<typeof subscriber>;
const crowdOf = (count: number): Subscriber[] => Array.from({ length: count }, () => subscriber(2));
const isDropped = ({ link }: Subscriber): boolean => link.drop.mock.calls.length > 0;

it("disconnects subscribers that leave too many copies unread, and none that reads", () => {
  const [stalled, reader] = [crowdOf(10), subscriber(2)];
  flood(
    [reader, ...stalled].map((each) => [each]),
    [reader],
  );
  expect(reader.got).toHaveLength(5);
  expect(stalled.filter((each) => !isDropped(each)).length).toBeLessThanOrEqual(3);
});

it("makes no copies without end for one message to many patterns", () => {
  const crowd = crowdOf(100);
  flood(crowd.map((each) => [each]));
  expect(crowd.filter(({ got }) => got.length > 0).length).toBeLessThan(40);
});

it("counts a copy once that many share", () => {
  const crowd = crowdOf(100);
  flood([crowd]);
  expect(crowd.filter(isDropped)).toEqual([]);
});
