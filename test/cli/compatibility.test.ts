// A member has the commands, paths and RPCs that docs/etcd.md promises.

import { describe, expect, it } from "vitest";
import { type Rpc, rpcTable } from "../../src/protocols/etcd/index.ts";
import { grpcStatus } from "../../src/base/index.ts";
import { parseArguments } from "../../src/cli/index.ts";
import { readGateway } from "../../src/cli/tcp-gateway.ts";
import { startNode } from "../../src/server/index.ts";
import { RpcError } from "../../src/net/http2/index.ts";
import { makeWorld, type World } from "../protocols/etcd/harness.ts";

function isUnknownMethod(error: unknown): boolean {
  return (
    error instanceof RpcError &&
    error.status === grpcStatus.unimplemented &&
    error.message.startsWith("unknown method")
  );
}

/** Whether a method has a handler: an unknown one says so at once, whatever it is sent. */
async function isServed(world: World, { service, method, kind }: Rpc): Promise<boolean> {
  const path = `/${service}/${method}`;
  if (kind !== "unary") {
    return !isUnknownMethod(world.stream(path).ended);
  }
  const answer = world.call(path, new Uint8Array()).then(
    () => true,
    (error: unknown) => !isUnknownMethod(error),
  );
  const waits = new Promise<true>((resolve) => setImmediate(() => resolve(true)));
  return Promise.race([answer, waits]);
}

describe("of what etcd has, a member", () => {
  it("takes the command gateway, but not grpc-proxy", async () => {
    expect(await readGateway(["start"])).toBeDefined();
    expect(() => parseArguments(["grpc-proxy", "start"])).toThrow("is not a valid flag");
  });

  it("serves all HTTP paths but those of Go's tools", async () => {
    await using node = await startNode({ memory: true });
    const ofGo = ["/debug/pprof/", "/debug/requests", "/debug/events"];
    const paths = [
      ...["/health", "/livez", "/readyz", "/version", "/metrics", "/debug/vars"],
      ...["v3", "v3beta", "v3alpha"].map((version) => `/${version}/kv/range`),
      ...ofGo,
    ];
    const replies = await Promise.all(paths.map((path) => fetch(`${node.clientUrl}${path}`)));
    expect(paths.filter((_, i) => replies[i]?.status === 404)).toEqual(ofGo);
  });

  it("serves every RPC", async () => {
    const world = makeWorld();
    const served = await Promise.all(rpcTable.map((rpc) => isServed(world, rpc)));
    expect(rpcTable.filter((_, i) => !served[i])).toEqual([]);
  });
});
