// quoratepb.AccessKeys, one case an RPC. Each leaves no user behind.

import { status } from "@grpc/grpc-js";
import { expect } from "vitest";
import { auth } from "../auth/auth-support.ts";
import { expectRefused, type RawClient } from "../raw-client.ts";
import type { RpcCases, Scene } from "./scene.ts";

const { FAILED_PRECONDITION: precondition } = status;
const userMissing = "etcdserver: user name not found";
const user = "signer";

function withUser(use: (client: RawClient) => Promise<void>) {
  return async ({ client }: Scene): Promise<void> => {
    await auth(client, "userAdd", { name: user, options: { noPassword: true } });
    try {
      await use(client);
    } finally {
      await auth(client, "userDelete", { name: user });
    }
    expect((await client.call("accessKeyList")).keys).toEqual([]);
  };
}

export const accessKeyCases: RpcCases = {
  "/quoratepb.AccessKeys/AccessKeyCreate": withUser(async (client) => {
    const create = () => client.call("accessKeyCreate", { user });
    const keys = await Promise.all(Array.from({ length: 16 }, create));
    expect(new Set(keys.flatMap(({ id, secret }) => [id, secret])).size).toBe(32);
    await expectRefused(create(), precondition, "etcdserver: user has too many access keys");
    await expectRefused(client.call("accessKeyCreate", { user: "x" }), precondition, userMissing);
  }),
  "/quoratepb.AccessKeys/AccessKeyList": withUser(async (client) => {
    const { id } = await client.call("accessKeyCreate", { user });
    for (const request of [{}, { user }]) {
      const { keys } = await client.call("accessKeyList", request);
      expect(keys).toEqual([{ id, user, createdMs: expect.any(Number) }]);
    }
    await expectRefused(client.call("accessKeyList", { user: "x" }), precondition, userMissing);
  }),
  "/quoratepb.AccessKeys/AccessKeyDelete": withUser(async (client) => {
    const { id } = await client.call("accessKeyCreate", { user });
    const kept = await client.call("accessKeyCreate", { user });
    await client.call("accessKeyDelete", { id });
    expect((await client.call("accessKeyList")).keys.map((key) => key.id)).toEqual([kept.id]);
    const again = client.call("accessKeyDelete", { id });
    await expectRefused(again, precondition, "etcdserver: access key not found");
  }),
};
