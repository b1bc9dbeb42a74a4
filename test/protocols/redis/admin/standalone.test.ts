// --redis-standalone: clients that ask what kind of server they have find a single master.

import { expect, it, onTestFinished } from "vitest";
import { ClusterProcesses } from "../../../support/processes.ts";
import { Resp3Client } from "../support/resp3-client.ts";

it("shows each member as a master without replicas or cluster, on the same data", async () => {
  await using cluster = await ClusterProcesses.start(3, ["--redis-standalone"]);
  for (const [at, endpoint] of cluster.endpoints.entries()) {
    const client = await Resp3Client.connect(Number(endpoint.split(":")[1]));
    onTestFinished(() => client.close());
    expect(await client.send("INCR count")).toBe(at + 1);
    expect(await client.send("ROLE")).toEqual(["master", expect.any(Number), []]);
    expect(await client.send("INFO replication")).toContain(
      "role:master\r\nconnected_slaves:0\r\n",
    );
    for (const line of ["CLUSTER SLOTS", "CLUSTER INFO", "READONLY", "READWRITE", "ASKING"]) {
      expect(await client.send(line)).toBe("ERR This instance has cluster support disabled");
    }
    await expect.poll(() => client.send("SENTINEL CKQUORUM mymaster")).toMatch(/^OK 3 usable/);
  }
});
