// Discovery: the list follows instances, a dead one gets no call after its time, and look-ups go on
// while the store changes its leader.

import { getEventListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import {
  Client,
  credentials,
  Server,
  ServerCredentials,
  type ServiceDefinition,
} from "@grpc/grpc-js";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { PermissionDeniedError } from "../../../src/client/transport/index.ts";
import {
  follow,
  type Instance,
  register,
  registerGrpcResolver,
} from "../../../src/client/recipes/index.ts";
import { json, Quorate } from "../../../src/client/sdk/index.ts";
import type { TestCluster } from "../../../src/testing/index.ts";
import { threeMembers, underFaults } from "./chaos.ts";

const patient = { timeout: 20_000 };
let cluster: TestCluster;
let store: Quorate;

beforeAll(async () => {
  cluster = await threeMembers();
  store = new Quorate({ endpoints: cluster.endpoints });
});

afterAll(async () => {
  store.close();
  await cluster.close();
});

function idsOf(instances: readonly Instance[]): string {
  return instances.map(({ id }) => id).join(" ");
}

describe("a service", () => {
  it("has all instances but those that somebody wrote wrongly by hand, with a warning", async () => {
    const warnings: string[] = [];
    const hear = ({ message }: Error): void => void warnings.push(message);
    process.on("warning", hear);
    await store.put("written/a", "10.0.0.1:80");
    await using list = await follow(store, "written");
    await store.put("written/b", "null");
    await store.put("written/c", '{"Addr":"10.0.0.3:80"}');
    await expect.poll(() => idsOf(list.instances), patient).toBe("c");
    await expect.poll(() => warnings.length).toBe(2);
    process.off("warning", hear);
    expect(warnings[1]).toContain('"written/b"');
    await store.put("written/a", '{"Addr":"10.0.0.1:80"}');
    await expect.poll(() => idsOf(list.instances), patient).toBe("a c");
  });

  it("has the instances that are registered, as followers see them", async () => {
    await using list = await follow<{ zone: string }>(store, "plain");
    expect(list.instances).toEqual([]);
    const told: string[] = [];
    list.onChange((instances) => told.push(idsOf(instances)));
    await using first = await register(store, "plain", {
      id: "a",
      address: "10.0.0.1:80",
      metadata: { zone: "x" },
    });
    const second = await register(store, "plain", { id: "b", address: "10.0.0.2:80" });
    await expect.poll(() => idsOf(list.instances), patient).toBe("a b");
    expect(list.instances[0]).toEqual({
      id: "a",
      address: "10.0.0.1:80",
      metadata: { zone: "x" },
    });
    await first.update({ zone: "y" });
    await expect.poll(() => list.instances[0]?.metadata?.zone, patient).toBe("y");
    await second.close();
    await expect.poll(() => idsOf(list.instances), patient).toBe("a");
    expect(told).toEqual(["a", "a b", "a b", "a"]);
    // What etcd's resolver in Go reads.
    const raw = await store.withCodec(json()).get("plain/a");
    expect(raw?.value).toEqual({ Op: 0, Addr: "10.0.0.1:80", Metadata: { zone: "y" } });
  });

  it("refuses ids that are no part of a key", async () => {
    const address = "10.0.0.1:80";
    await expect(register(store, "plain", { id: "a/b", address })).rejects.toThrow("without");
  });

  it("gets an instance back whose lease was lost", async () => {
    await using list = await follow(store, "back");
    const told: string[] = [];
    list.onChange((instances) => told.push(idsOf(instances)));
    await using registration = await register(store, "back", {
      id: "a",
      address: "h:1",
      ttlSeconds: 15,
    });
    const lease = (await store.get("back/a"))?.leaseId ?? 0n;
    await store.client.leaseRevoke(lease);
    await expect
      .poll(async () => (await store.get("back/a"))?.leaseId ?? lease, patient)
      .not.toBe(lease);
    // One change or two, as they come.
    await expect.poll(() => told.length > 1 && told.at(-1), patient).toBe("a");
    // The list may have it before the answer to the writing is back.
    await expect.poll(() => registration.listed, patient).toBe(true);
  });

  it("leaves the list by its signal, and nothing on one that outlives it", async () => {
    const stop = new AbortController();
    const { signal } = stop;
    await using list = await follow(store, "signals");
    const closed = await register(store, "signals", { id: "a", address: "h:1", signal });
    await using open = await register(store, "signals", { id: "b", address: "h:1", signal });
    await closed.close();
    expect(getEventListeners(signal, "abort")).toHaveLength(1);
    stop.abort();
    await expect.poll(() => idsOf(list.instances), patient).toBe("");
    expect([open.listed, getEventListeners(signal, "abort")]).toEqual([false, []]);
  });

  it("keeps every living instance under faults, and ends with the right list", async () => {
    await underFaults(cluster, { durationMs: 5_000 }, async (over) => {
      await using list = await follow(store, "chaos");
      await using _steady = await register(store, "chaos", {
        id: "steady",
        address: "h:1",
        ttlSeconds: 10,
      });
      await expect.poll(() => idsOf(list.instances), patient).toContain("steady");
      const missing: string[] = [];
      list.onChange((instances) => {
        if (!idsOf(instances).includes("steady")) {
          missing.push(idsOf(instances));
        }
      });
      for (let i = 0; !over.aborted; i++) {
        await using _guest = await register(store, "chaos", {
          id: `guest-${i}`,
          address: "h:2",
          ttlSeconds: 2,
        });
        await sleep(100);
      }
      expect(missing).toEqual([]);
      await expect.poll(() => idsOf(list.instances), patient).toBe("steady");
    });
  }, 90_000);
});

const whoIsThere = {
  path: "/test.Orders/WhoIsThere",
  requestStream: false,
  responseStream: false,
  requestSerialize: (text: string) => Buffer.from(text),
  requestDeserialize: (bytes: Buffer) => bytes.toString(),
  responseSerialize: (text: string) => Buffer.from(text),
  responseDeserialize: (bytes: Buffer) => bytes.toString(),
} as const;

/** A server that says who it is, with its own connection to the store, so that it can go silent. */
class OrdersServer implements AsyncDisposable {
  readonly id: string;
  readonly store = new Quorate({ endpoints: cluster.endpoints });
  readonly #server = new Server();

  constructor(id: string) {
    this.id = id;
    const definition: ServiceDefinition = { WhoIsThere: whoIsThere };
    this.#server.addService(definition, {
      WhoIsThere: (_call: unknown, reply: (error: null, id: string) => void) => {
        reply(null, this.id);
      },
    });
  }

  async start(service: string, ttlSeconds: number): Promise<void> {
    const port = await new Promise<number>((resolve, reject) => {
      this.#server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) =>
        error === null ? resolve(bound) : reject(error),
      );
    });
    const address = `127.0.0.1:${port}`;
    await register(this.store, service, { id: this.id, address, ttlSeconds });
  }

  /** Dies as far as the store can tell; calls would still be answered. */
  goSilent(): void {
    this.store.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.store.close();
    this.#server.forceShutdown();
  }
}

function call(client: Client, deadlineMs = 20_000): Promise<string> {
  const { path, requestSerialize, responseDeserialize } = whoIsThere;
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(
      path,
      requestSerialize,
      responseDeserialize,
      "hello",
      { deadline: Date.now() + deadlineMs },
      (error, reply) => (error === null ? resolve(reply ?? "") : reject(error)),
    );
  });
}

describe("a grpc-js client that dials quorate:///orders", () => {
  it("calls all instances in turn, new ones too, and none after its time", async () => {
    registerGrpcResolver(store);
    await using a = new OrdersServer("a");
    await using b = new OrdersServer("b");
    await using late = new OrdersServer("late");
    await a.start("orders", 10);
    await b.start("orders", 3);
    const client = new Client("quorate:///orders", credentials.createInsecure());
    const calls = async (count: number): Promise<Set<string>> => {
      const answers = new Set<string>();
      for (let i = 0; i < count; i++) {
        answers.add(await call(client));
      }
      return answers;
    };
    await expect.poll(async () => [...(await calls(6))].sort(), patient).toEqual(["a", "b"]);
    await late.start("orders", 10);
    await expect
      .poll(async () => [...(await calls(9))].sort(), patient)
      .toEqual(["a", "b", "late"]);

    b.goSilent();
    await expect.poll(async () => [...(await calls(12))].sort(), patient).toEqual(["a", "late"]);
    client.close();
  }, 60_000);

  it("calls a service with a slash in its name", async () => {
    registerGrpcResolver(store, { authority: "teams" });
    await using server = new OrdersServer("nested");
    await server.start("team/b", 10);
    const client = new Client("quorate://teams/team/b", credentials.createInsecure());
    expect(await call(client)).toBe("nested");
    client.close();
  });

  it("is told when the list is denied, and finds the service once it is not", async () => {
    await using own = new Quorate({ endpoints: cluster.endpoints });
    registerGrpcResolver(own, { authority: "denied" });
    await using server = new OrdersServer("permitted");
    await server.start("guarded", 10);
    const range = vi.spyOn(own.client, "range");
    range.mockRejectedValue(new PermissionDeniedError());
    const client = new Client("quorate://denied/guarded", credentials.createInsecure());
    await expect(call(client)).rejects.toThrow("permission denied");
    range.mockRestore();
    await expect.poll(() => call(client).catch(String)).toBe("permitted");
    client.close();
  });

  it("finds the service anew at each dialing while the store changes its leader", async () => {
    registerGrpcResolver(store, { authority: "second" });
    await using server = new OrdersServer("only");
    await server.start("steady", 10);
    const failures: string[] = [];
    let dialed = 0;
    const lookUp = async (): Promise<void> => {
      const client = new Client("quorate://second/steady", credentials.createInsecure());
      try {
        await call(client);
        dialed++;
      } catch (error) {
        failures.push(String(error));
      } finally {
        client.close();
      }
    };
    const done = new AbortController();
    const looking = (async () => {
      while (!done.signal.aborted) {
        await lookUp();
      }
    })();
    let changes = 0;
    for (; changes < 3 || (dialed <= 10 && changes < 30); changes++) {
      const old = await cluster.killLeader();
      await cluster.leader();
      await old.start();
    }
    done.abort();
    await looking;
    console.info(`${dialed} look-ups over ${changes} changes of leader`);
    expect(failures).toEqual([]);
    expect(dialed).toBeGreaterThan(10);
  }, 60_000);

  it("waits for the first instance, and says so when its deadline comes", async () => {
    registerGrpcResolver(store);
    const client = new Client("quorate:///nobody", credentials.createInsecure());
    await expect(call(client, 500)).rejects.toThrow(/DEADLINE_EXCEEDED|UNAVAILABLE/);
    const answer = call(client);
    await using server = new OrdersServer("first");
    await server.start("nobody", 5);
    expect(await answer).toBe("first");
    client.close();
    const stranger = new Client("quorate://unknown/orders", credentials.createInsecure());
    await expect(call(stranger)).rejects.toThrow("no store is registered");
    stranger.close();
  }, 60_000);
});
