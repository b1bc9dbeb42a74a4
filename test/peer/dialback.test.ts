// Members that verify their callers at the peer URL of the member that those claim to be.

import { expect, it } from "vitest";
import { fromUtf8, utf8 } from "../../src/base/index.ts";
import { frame, introduce, startMember, until } from "./peer-fixtures.ts";

const dialback = { isRequired: () => true, askForUrls: () => Promise.resolve([]) };

it("takes a state from a member, and nothing from its double", async () => {
  const headers: string[] = [];
  const onSnapshot = async (_: bigint, header: Uint8Array, chunks: AsyncIterable<Uint8Array>) => {
    await Array.fromAsync(chunks);
    headers.push(fromUtf8(header));
  };
  const one = await startMember(1, { dialback, overrides: { onSnapshot } });
  const [two, double] = [await startMember(2, { dialback }), await startMember(2)];
  introduce(one, two);
  double.network.setPeers([{ id: one.id, urls: [one.url] }]);
  const chunks = (): AsyncIterable<Uint8Array> => ReadableStream.from([utf8("state")]);

  await two.network.sendSnapshot(one.id, utf8("true"), chunks());
  await expect(double.network.sendSnapshot(one.id, utf8("false"), chunks())).rejects.toThrow(
    "unverified",
  );
  expect(headers).toEqual(["true"]);
});

it("asks the others for the new URL of a member that has moved", async () => {
  const two = await startMember(2);
  const one = await startMember(1, {
    dialback: { ...dialback, askForUrls: async () => [two.url] },
  });
  const gone = await startMember(2);
  one.network.setPeers([{ id: two.id, urls: [gone.url] }]);
  two.network.setPeers([{ id: one.id, urls: [one.url] }]);
  two.network.send(one.id, frame("hello"));
  await until(() => one.frames.includes("2:1:hello"));
});
