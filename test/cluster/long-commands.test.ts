// A Redis client keeps real members busy, with TLS between them: the leader stays, a lease
// that is renewed lives, and one that is not ends.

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

test("long reads and writes cause no election and end no lease that is renewed", async () => {
  using folder = new CertificateFolder();
  const ca = folder.authority("ca");
  const members = await makeMembers(folder, 3, (name) => peerFlags(ca, ca.leaf(name)));
  await using stack = new AsyncDisposableStack();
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
  const [atLeader, atFollower] = [redisOf(leader), redisOf(follower)];

  const grant = async () => ({ ID: (await call(leader, "lease/grant", { TTL: 3 })).ID });
  const [renewed, abandoned] = [await grant(), await grant()];
  const work = new AbortController();
  const renewing = (async () => {
    for (; !work.signal.aborted; await setTimeout(500)) {
      await call(follower, "lease/keepalive", renewed);
    }
  })();
  const stopped = /too many steps/;
  do {
    // A transaction that only reads may do as much as two scripts.
    const read = atLeader.multi().eval_ro(formatting, 0).eval_ro(formatting, 0);
    expect(String(await read.exec().catch(String))).toMatch(stopped);
    await expect(atFollower.eval_ro(formatting, 0)).rejects.toThrow(stopped);
    await expect(atLeader.eval(encoding, 0)).rejects.toThrow(stopped);
  } while ((await call(leader, "lease/timetolive", abandoned)).TTL !== "-1");
  work.abort();
  await renewing;

  const { header, TTL } = await call(leader, "lease/timetolive", renewed);
  expect(TTL).not.toBe("-1");
  expect(header.raft_term).toBe(statuses[leading]?.header.raft_term);
}, 240_000);
