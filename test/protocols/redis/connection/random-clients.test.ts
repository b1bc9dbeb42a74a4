// Whatever clients send and whenever they go, no member fails, and nothing of them stays behind.

import { expect, it, onTestFinished } from "vitest";
import { startTestCluster } from "../../../../src/testing/index.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { Resp3Client } from "../support/resp3-client.ts";
import { runRestlessClients } from "./random-clients.ts";

const seed = chosenSeed();
const counted = /^(?:(?:connected|blocked|tracking)_clients|pubsub\w+|tracking_total\w+):(?!0).*/gm;

it(`forgets clients that have gone (SEED=${seed})`, async () => {
  await using cluster = await startTestCluster(3, { electionTimeoutMs: 3_000 });
  const ports = cluster.clientUrls.map((url) => Number(new URL(url).port));
  expect(await runRestlessClients(ports, seed, 5_000)).toBeGreaterThan(20);
  for (const port of ports) {
    const client = await Resp3Client.connect(port);
    onTestFinished(() => client.close());
    const aboveZero = async () => String(await client.send("INFO")).match(counted);
    await expect.poll(aboveZero).toEqual(["connected_clients:1"]);
    // Nobody who has gone stands in the way of one who waits.
    await client.send("DEL l");
    await client.send("RPUSH l last");
    expect(await client.send("BLPOP l 10")).toEqual(["l", "last"]);
  }
});
