// Checks that the write load of the kill tests detects what they look for.

import { expect, test } from "vitest";
import { DeleteRangeRequest, DeleteRangeResponse } from "../../src/wire/index.ts";
import { KvClient } from "../support/kv-client.ts";
import { ClusterProcesses } from "../support/processes.ts";
import { WriteLoad } from "./write-load.ts";

test("an acknowledged write that was lost is noticed, also under a later one", async () => {
  await using cluster = await ClusterProcesses.start(1);
  const [endpoint = ""] = cluster.endpoints;
  const load = new WriteLoad([endpoint], 1);
  // Each of its 50 keys at least twice.
  await load.progress(150, 20_000);
  await load.stop();
  const client = new KvClient(endpoint);
  try {
    expect(await load.problems(client)).toEqual([]);
    const [key, other] = ["writer-0-0-0-7", "writer-0-0-0-8"] as const;
    const { kvs } = await client.range({ key: Buffer.from(key) });
    await client.call(
      "/etcdserverpb.KV/DeleteRange",
      DeleteRangeRequest,
      DeleteRangeResponse,
      DeleteRangeRequest.create({ key: Buffer.from(key) }),
      2_000,
    );
    expect(await load.problems(client)).toEqual([expect.stringContaining(`${key}: acknowledged`)]);
    // As if only the last write had been kept.
    await client.put(key, Buffer.from(kvs[0]?.value ?? []).toString());
    expect(await load.problems(client)).toEqual([expect.stringContaining("its version is 1")]);
    await client.put(other, "1");
    expect(await load.problems(client)).toHaveLength(2);
  } finally {
    client.close();
  }
});
