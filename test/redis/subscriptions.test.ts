import { expect, it, vi } from "vitest";
import { utf8 } from "../../src/base/index.ts";
import { realClock } from "../../src/node/index.ts";
import type { DataAccess, Happened } from "../../src/redis/data-access.ts";
import { Subscriptions } from "../../src/redis/pubsub/subscriptions.ts";
import type { Session } from "../../src/redis/session/session.ts";
import { memberId } from "../api/fake-node.ts";
import { noDataOf } from "../api/no-data.ts";

it("looks at no pattern for a write unless it is one for changes of keys", () => {
  const compared = vi.spyOn(Object.getPrototypeOf(Uint8Array.prototype), "every");
  let tell: (happened: Happened) => void = () => undefined;
  const data = {
    follow(listener: typeof tell) {
      tell = listener;
      return () => undefined;
    },
  } as Partial<DataAccess> as DataAccess;
  const auth = { enabled: false, revision: 0 } as never;
  const subscriptions = new Subscriptions(
    data,
    { auth, data: noDataOf(memberId) },
    { eventClasses: undefined },
    realClock,
  );
  const send = vi.fn<(bytes: Uint8Array) => void>();
  const session = {
    channels: new Set(),
    patterns: new Set(),
    shardChannels: new Set(),
    link: { protocolVersion: 2, send },
  } as unknown as Session;
  for (let at = 0; at < 1000; at++) {
    subscriptions.add(session, "patterns", utf8(`news:${at}:*`));
  }
  const event = { eventClass: "$", event: "set", databaseIndex: 0, key: utf8("key") } as const;
  const change = { events: [event], messages: [] } as unknown as Happened;

  compared.mockClear();
  tell(change);
  expect(compared).not.toHaveBeenCalled();

  const asked = utf8("__keyspace@0__:*");
  subscriptions.add(session, "patterns", asked);
  compared.mockClear();
  tell(change);
  expect(compared).not.toHaveBeenCalled();
  expect(send).toHaveBeenCalledTimes(1);

  subscriptions.remove(session, "patterns", asked);
  tell(change);
  expect(send).toHaveBeenCalledTimes(1);
  compared.mockRestore();
  subscriptions.stop();
});
