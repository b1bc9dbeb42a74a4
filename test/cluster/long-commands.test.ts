// A Redis client keeps real members busy, with TLS between them: the leader stays, etcd's requests
// are answered, a lease that is renewed lives, and one that is not ends.

import { setTimeout } from "node:timers/promises";
import { Redis } from "ioredis";
import { expect, test } from "vitest";
import { CertificateFolder } from "../support/certificates.ts";
import type { MemberProcess } from "../support/processes.ts";
import { makeMembers, peerFlags } from "../tls/members.ts";

const formatting = "for i=1,1e8 do local s=tostring(i+0.1234567) end";
const encoding =
  "local t={} for i=1,1000 do t[i]=i+0.123456789 end for i=1,1e8 do cjson.encode(t) end";

interface Answer {
  readonly header: { readonly member_id: string; readonly raft_term: string };
  readonly leader: string;
  readonly ID: string;
  readonly TTL: string;
}

async function call(member: MemberProcess, path: string, request: object = {}): Promise<Answer> {
  const response = await fetch(`http://${member.endpoint}/v3/${path}`, {
    method: "POST",
    // An idle connection may be closed under a request that has waited for a long command.
    headers: { connection: "close" },
    body: JSON.stringify(request),
  });
  const text = await response.text();
  expect(response.status, text).toBe(200);
  return JSON.parse(text) as Answer;
}

/** Three members, and a client of etcd that renews a lease and writes through a follower. */
async function start(stack: AsyncDisposableStack) {
  const folder = stack.use(new CertificateFolder());
  const ca = folder.authority("ca");
  const members = await makeMembers(folder, 3, (name) => peerFlags(ca, ca.leaf(name)));
  members.forEach((member) => stack.defer(() => member.stop("SIGKILL")));
  await Promise.all(members.map((member) => member.start()));
  const redisOf = ({ options }: MemberProcess): Redis =>
    stack.adopt(new Redis(options.clientPort, "127.0.0.1"), (redis) => redis.disconnect());
  // It raises the feature level, if that is still to be done.
  await redisOf(members[0] as MemberProcess).set("key", "value");
  const statuses = await Promise.all(members.map((each) => call(each, "maintenance/status")));
  const leading = statuses.findIndex(({ header, leader }) => header.member_id === leader);
  const leader = members[leading] as MemberProcess;
  const follower = members[(leading + 1) % 3] as MemberProcess;

  const grant = async () => ({ ID: (await call(leader, "lease/grant", { TTL: 3 })).ID });
  const [renewed, abandoned] = [await grant(), await grant()];
  const work = new AbortController();
  const asking = [
    () => call(follower, "lease/keepalive", renewed),
    () => call(follower, "kv/put", { key: btoa("key") }),
    () => call(leader, "kv/range", { key: btoa("key") }),
  ].map(async (ask) => {
    for (; !work.signal.aborted; await setTimeout(500)) {
      await ask();
    }
  });
  return {
    atLeader: redisOf(leader),
    atFollower: redisOf(follower),
    hasAbandonedLease: async () => (await call(leader, "lease/timetolive", abandoned)).TTL !== "-1",
    async expectUndisturbed(): Promise<void> {
      work.abort();
      await Promise.all(asking);
      const { header, TTL } = await call(leader, "lease/timetolive", renewed);
      expect(TTL).not.toBe("-1");
      expect(header.raft_term).toBe(statuses[leading]?.header.raft_term);
    },
  };
}

test("long reads and writes cause no election and end no lease that is renewed", async () => {
  await using stack = new AsyncDisposableStack();
  const { atLeader, atFollower, hasAbandonedLease, expectUndisturbed } = await start(stack);
  const stopped = /too many steps/;
  // A transaction that only reads may do as much as two scripts.
  const read = atLeader.multi().eval_ro(formatting, 0).eval_ro(formatting, 0);
  expect(String(await read.exec().catch(String))).toMatch(stopped);
  await expect(atFollower.eval_ro(formatting, 0)).rejects.toThrow(stopped);
  await expect(atLeader.eval(encoding, 0)).rejects.toThrow(stopped);
  await expect.poll(hasAbandonedLease, { timeout: 60_000 }).toBe(false);
  await expectUndisturbed();
}, 240_000);

test("nobody sees half of a union or a removal of a million members", async () => {
  await using stack = new AsyncDisposableStack();
  const { atLeader, atFollower, expectUndisturbed } = await start(stack);
  const size = 1_000_000;
  await atLeader.eval(`for i = 1, ${size} do redis.call('RPUSH', 'list', i) end`, 0);
  await atLeader.eval(
    "for i = 0, 249 do redis.call('SADD', 'set', unpack(redis.call('LRANGE', 'list', 4000 * i, 4000 * i + 3999))) end",
    0,
  );
  const seen = new Set<string>();
  const work = new AbortController();
  const reading = (async () => {
    while (!work.signal.aborted) {
      const replies = await atFollower
        .multi()
        .zadd("late", 1, "late")
        .zcard("union")
        .llen("list")
        .exec();
      seen.add(`${Number(replies?.[1]?.[1])} ${Number(replies?.[2]?.[1])}`);
      await setTimeout(50);
    }
  })();
  await expect.poll(() => seen.size, { timeout: 120_000 }).toBe(1);
  expect(await atLeader.zunionstore("union", 2, "set", "late")).toBe(size + 1);
  expect(await atLeader.zremrangebyrank("union", 300_000, 699_999)).toBe(400_000);
  expect(await atLeader.ltrim("list", 200_000, 799_999)).toBe("OK");
  await expect.poll(() => seen, { timeout: 120_000 }).toContain("600001 600000");
  work.abort();
  await reading;
  const states = ["0 1000000", "1000001 1000000", "600001 1000000", "600001 600000"];
  expect(seen.difference(new Set(states))).toEqual(new Set());
  await expectUndisturbed();
}, 400_000);
