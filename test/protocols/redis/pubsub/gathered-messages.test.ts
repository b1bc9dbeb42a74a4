// Messages that connections of one user publish at the same time.

import { expect, it } from "vitest";
import { fromUtf8, nobody, utf8 } from "../../../../src/base/index.ts";
import { noPermission } from "../../../../src/protocols/redis/executor/gate.ts";
import { GatheredMessages } from "../../../../src/protocols/redis/executor/gathered-messages.ts";

/** What becomes of each of `channels`, where an entry with "secret" fails by `error`. */
async function publishTo(channels: readonly string[], error: Error) {
  const published: string[] = [];
  const messages = new GatheredMessages(
    async (_, all) => {
      const names = all.map(({ channel }) => fromUtf8(channel));
      if (names.includes("secret")) {
        throw error;
      }
      published.push(names.join(" "));
    },
    noPermission,
    queueMicrotask,
    1024,
  );
  const publish = (name: string) =>
    messages
      .publish(nobody, { channel: utf8(name), text: utf8("1"), isSharded: false })
      .catch((thrown: unknown) => thrown);
  return { errors: await Promise.all(channels.map(publish)), published };
}

it("publishes the others once and in order when one is refused", async () => {
  expect((await publishTo(["a", "b"], noPermission)).published).toEqual(["a b"]);
  expect(await publishTo(["a", "secret", "b"], noPermission)).toEqual({
    errors: [undefined, noPermission, undefined],
    published: ["a", "b"],
  });
});

it("repeats none after another error, since they may have been published", async () => {
  const error = new Error("timeout");
  expect(await publishTo(["a", "secret"], error)).toEqual({
    errors: [error, error],
    published: [],
  });
});
