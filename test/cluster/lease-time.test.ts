// Remaining lease TTLs on real members neither grow nor shrink when the leader is killed or
// stopped.

import { expect, test } from "vitest";
import {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  PutRequest,
  PutResponse,
} from "../../src/wire/index.ts";
import { KvClient } from "../support/kv-client.ts";
import { ClusterProcesses, type MemberProcess } from "../support/processes.ts";

const lease = "/etcdserverpb.Lease/";
const deadlineMs = 10_000;

interface Granted {
  readonly id: bigint;
  readonly beforeMs: number;
  readonly ttl: number;
}

class Clients {
  readonly #byMember: Map<MemberProcess, KvClient>;

  constructor(members: readonly MemberProcess[]) {
    this.#byMember = new Map(members.map((member) => [member, new KvClient(member.endpoint)]));
  }

  /** One that answers, among the members that run; a leader may just be elected. */
  async call<T>(what: (client: KvClient) => Promise<T>): Promise<T> {
    const untilMs = performance.now() + 20_000;
    for (;;) {
      for (const [member, client] of this.#byMember) {
        if (member.running) {
          try {
            return await what(client);
          } catch (error) {
            if (performance.now() > untilMs) {
              throw error;
            }
          }
        }
      }
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }

  async leader(): Promise<MemberProcess> {
    for (const [member, client] of this.#byMember) {
      const status = await client.status().catch(() => undefined);
      if (status !== undefined && status.header?.memberId === status.leader) {
        return member;
      }
    }
    await new Promise((resolve) => setTimeout(resolve, 50));
    return this.leader();
  }

  close(): void {
    for (const client of this.#byMember.values()) {
      client.close();
    }
  }
}

function timeToLive(id: bigint): (client: KvClient) => Promise<LeaseTimeToLiveResponse> {
  return (client) =>
    client.call(
      `${lease}LeaseTimeToLive`,
      LeaseTimeToLiveRequest,
      LeaseTimeToLiveResponse,
      LeaseTimeToLiveRequest.create({ id, keys: true }),
      deadlineMs,
    );
}

async function grant(clients: Clients, ttl: number, key: string): Promise<Granted> {
  const beforeMs = performance.now();
  const request = LeaseGrantRequest.create({ ttl });
  const { id } = await clients.call((client) =>
    client.call(`${lease}LeaseGrant`, LeaseGrantRequest, LeaseGrantResponse, request, deadlineMs),
  );
  const put = PutRequest.create({ key: Buffer.from(key), lease: id });
  await clients.call((client) =>
    client.call("/etcdserverpb.KV/Put", PutRequest, PutResponse, put, deadlineMs),
  );
  return { id, beforeMs, ttl };
}

/** Some of the time has passed, and no more than by the clock. */
async function expectLeft(clients: Clients, granted: Granted): Promise<void> {
  const { ttl } = await clients.call(timeToLive(granted.id));
  const passedSeconds = (performance.now() - granted.beforeMs) / 1000;
  // Floored seconds: what is told may be one less than what is left.
  expect(ttl).toBeGreaterThanOrEqual(granted.ttl - passedSeconds - 1);
  expect(ttl).toBeLessThan(granted.ttl - 1);
}

test("time that has passed is not given back by a new leader, and none is taken away", async () => {
  await using cluster = await ClusterProcesses.start(3);
  const clients = new Clients(cluster.members);
  const long = await grant(clients, 60, "long");
  await new Promise((resolve) => setTimeout(resolve, 14_000));
  const first = await clients.leader();
  await first.stop("SIGKILL");
  await expectLeft(clients, long);
  await first.start();

  const short = await grant(clients, 15, "short");
  await new Promise((resolve) => setTimeout(resolve, 9_000));
  const second = await clients.leader();
  await second.stop("SIGTERM");
  await expectLeft(clients, short);
  await expectLeft(clients, long);
  for (;;) {
    const { ttl, keys } = await clients.call(timeToLive(short.id));
    if (ttl === -1) {
      break;
    }
    expect(keys).toHaveLength(1);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  expect((performance.now() - short.beforeMs) / 1000).toBeGreaterThanOrEqual(short.ttl);
  const { count } = await clients.call((client) => client.range({ key: Buffer.from("short") }));
  expect(count).toBe(0);
  clients.close();
}, 120_000);
