// Commands in flight while users or roles change.

import { setImmediate as nextTurn } from "node:timers/promises";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import type { AuthReader } from "../../src/state/auth/index.ts";
import type { Caller } from "../../src/base/index.ts";
import { ReauthorizedWrites } from "../../src/admission/index.ts";
import { RawClient, talk } from "../protocols/redis/support/front-end-world.ts";
import { connectTo, portOf, SecuredCluster } from "./secured-cluster.ts";

let secured: SecuredCluster;

beforeAll(async () => {
  secured = await SecuredCluster.start();
});

afterAll(() => secured.cluster.close());

async function whileRolesChange(round: () => Promise<void>): Promise<void> {
  let isChanging = true;
  const change = async (): Promise<void> => {
    for (let count = 0; count < 10; count++) {
      await secured.change("role/add", { name: "other" });
      await secured.change("role/delete", { role: "other" });
    }
  };
  const changed = change().finally(() => {
    isChanging = false;
  });
  try {
    while (isChanging) {
      await round();
    }
  } finally {
    await changed;
  }
}

const places = ["leader", "follower"] as const;

it.each(places)("Redis commands at the %s are executed once, in order", async (place) => {
  const client = await connectTo(secured[place], "root");
  let count = 0;
  await whileRolesChange(async () => {
    const expected = Array.from({ length: 700 }, () => ++count);
    expect(await Promise.all(expected.map(() => client.send(`INCR ${place}`)))).toEqual(expected);
  });
  await whileRolesChange(async () => {
    const read = `EVAL_RO return(redis.call('GET',KEYS[1])) 1 ${place}`;
    expect(await client.send(read)).toBe(String(count));
  });
});

it.each(places)("so are Memcached's at the %s", async (place) => {
  const client = new RawClient(portOf(secured[place]));
  onTestFinished(() => void client.socket.destroy());
  await talk(client, [[`set x 0 0 13;root rootpass;set ${place} 0 0 1;0`, "STORED;STORED;"]]);
  let count = 0;
  await whileRolesChange(async () => {
    const expected = Array.from({ length: 700 }, () => `${++count};`);
    await talk(client, [[expected.map(() => `incr ${place} 1`).join(";"), expected.join("")]]);
  });
});

it.each(places)("the Lock service at the %s serves every client in turn", async (place) => {
  const call = async (method: string, body: object): Promise<{ readonly key?: string }> => {
    const reply = await secured.call(`/v3/lock/${method}`, body, secured[place]);
    const text = await reply.text();
    expect(reply.status, text).toBe(200);
    return JSON.parse(text);
  };
  const contend = async () =>
    call("unlock", { key: (await call("lock", { name: btoa(place) })).key });
  await whileRolesChange(async () => {
    await Promise.all([contend(), contend(), contend()]);
  });
});

it("repeats a write only when the one before it is done", async () => {
  const auth = { renewed: ({ user }: Caller) => ({ user, authRevision: 2 }) } as AuthReader;
  const writes = new ReauthorizedWrites({ auth });
  const steps: string[] = [];
  const write = (name: string) =>
    writes.run({ user: "ann", authRevision: 1 }, async ({ authRevision }) => {
      if (authRevision === 1) {
        return { kind: "error", code: "authOldRevision" } as const;
      }
      steps.push(`${name} sent`);
      await nextTurn();
      steps.push(`${name} done`);
      return { kind: "done" };
    });
  await Promise.all(["a", "b"].map(write));
  expect(steps).toEqual(["a sent", "a done", "b sent", "b done"]);
});

it.each([
  ["ann", "user/changepw", { password: "other" }, /^NOAUTH/],
  ["bob", "user/delete", {}, /^NOAUTH/],
  ["eve", "user/revoke", { role: "root" }, /^NOPERM/],
])("%s does nothing after %s at a member that lags", async (name, path, body, error) => {
  await secured.addRoot(name);
  const writer = await connectTo(secured.follower, name);
  const reader = await connectTo(secured.follower, name);
  const replies = await secured.unheard(
    () => secured.change(path, { name, ...body }),
    () => Promise.all([writer.send(`SET ${name} 1`), reader.send(`GET ${name}`)]),
  );
  expect(replies).toEqual([expect.stringMatching(error), expect.stringMatching(error)]);
});

it("a transaction does not keep the right to administer", async () => {
  await secured.addRoot("tom");
  const client = await connectTo(secured.leader, "tom");
  const lines = ["CONFIG SET min-replicas-to-write 9", "SLOWLOG GET", "CLIENT LIST"];
  await client.send("MULTI");
  for (const line of lines) {
    expect(await client.send(line)).toBe("QUEUED");
  }
  await secured.change("user/revoke", { name: "tom", role: "root" });
  expect(await client.send("EXEC")).toEqual(lines.map(() => expect.stringMatching(/^NOPERM/)));
});
