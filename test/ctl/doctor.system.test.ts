// The doctor command's finding for each problem, from given facts and on real clusters.

import { once } from "node:events";
import { connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { MetricsText } from "../../src/base/index.ts";
import { type ClusterFacts, findingsOf } from "../../src/ctl/doctor/doctor-checks.ts";
import type { MemberReading } from "../../src/ctl/doctor/cluster-facts.ts";
import { topRows } from "../../src/ctl/doctor/top-rows.ts";
import { AlarmType, ResponseHeader, StatusResponse } from "../../src/wire/index.ts";
import { control, printed } from "../support/control.ts";
import { freePorts } from "../support/ports.ts";
import { ClusterProcesses } from "../support/processes.ts";
import { eventually } from "../conformance/targets.ts";

const day = 86_400_000;

interface Draft {
  readonly away?: string;
  readonly isLearner?: boolean;
  readonly applied?: number;
  readonly leader?: bigint;
  readonly version?: string;
  readonly metrics?: string;
  readonly metricsFailure?: string;
  readonly clockOffsetMs?: number;
  readonly clientUrl?: string;
  readonly dbSize?: number;
  readonly started?: boolean;
}

function reading(id: number, draft: Draft = {}): MemberReading {
  const { away, isLearner = false, applied = 1_000, leader = 1n, started = true } = draft;
  const clientUrl = draft.clientUrl ?? `http://127.0.0.1:${2_378 + id}`;
  const header = ResponseHeader.create({ memberId: BigInt(id), revision: 42, clusterId: 9n });
  const status = StatusResponse.create({
    header,
    leader,
    isLearner,
    version: draft.version ?? "3.6.0",
    raftIndex: 1_000,
    raftAppliedIndex: applied,
    dbSize: draft.dbSize ?? 1_000,
    dbSizeInUse: 900,
  });
  return {
    member: {
      id: BigInt(id),
      name: started ? `m${id}` : "",
      isLearner,
      peerUrls: [`http://127.0.0.1:${2_480 + id}`],
      clientUrls: started ? [clientUrl] : [],
      endpoint: started ? clientUrl : "",
    },
    atMs: 1,
    status: away === undefined && started ? status : undefined,
    failure: away ?? "",
    isHidden: false,
    metricsFailure: draft.metricsFailure ?? "",
    tookMs: 1,
    metrics: draft.metrics === undefined ? undefined : new MetricsText(draft.metrics),
    clockOffsetMs: draft.clockOffsetMs,
  };
}

function factsOf(after: readonly MemberReading[]): ClusterFacts {
  return {
    before: after,
    after,
    alarms: [],
    authEnabled: true,
    hashes: [],
    hashRevision: 42,
    unanswered: [],
    silentEndpoints: [],
    certificates: [],
    nowMs: Date.UTC(2026, 0, 1),
  };
}

function say(drafts: readonly Draft[], others: Partial<ClusterFacts> = {}): string[] {
  const after = drafts.map((draft, at) => reading(at + 1, draft));
  const found = findingsOf({ ...factsOf(after), ...others });
  for (const { cause, mend, severity } of found) {
    expect(cause).not.toBe("");
    expect(severity === "note" || mend.length > 0).toBe(true);
  }
  return found.map(({ severity, what }) => `${severity}: ${what}`);
}

const well: Draft[] = [{}, {}, {}];
const unsafe = { clientUrl: "http://10.0.0.1:2379" };
const slow = [1, 2, 3].map((n) => `etcd_disk_wal_fsync_duration_seconds_bucket{le="0.0${n}"} 0`);

const cases: [string, Draft[], Partial<ClusterFacts>, RegExp][] = [
  [
    "a member away",
    [{}, {}, { away: "connect ECONNREFUSED" }],
    {},
    /^problem: m3 .*does not answer/,
  ],
  ["no spare", [{}, {}, { away: "x" }], {}, /^warning: no further member may fail: 2 of 3/m],
  ["never started", [{}, {}, { started: false }], {}, /^warning: member 3 .*has never started/],
  [
    "no majority",
    [{ leader: 0n }, { away: "x" }, { away: "x" }],
    {},
    /^problem: there is no leader: 1 of 3 voters are up, 2 are needed/m,
  ],
  [
    "no leader",
    [{ leader: 0n }, { leader: 0n }, { leader: 0n }],
    {},
    /^problem: there is no leader, though a majority is up/,
  ],
  [
    "data near its quota",
    [{ metrics: "quorate_data_quota_bytes 1000\nquorate_data_size_in_use_bytes 857" }, {}, {}],
    {},
    /^warning: the data of Redis and Memcached clients takes 85% of its quota on m1/,
  ],
  [
    "tables near their quota",
    [
      { metrics: "quorate_dynamodb_quota_bytes 100\nquorate_dynamodb_size_in_use_bytes 91" },
      {},
      {},
    ],
    {},
    /^warning: the tables of DynamoDB clients take 91% of their quota on m1/,
  ],
  [
    "expired keys pile up",
    [{ metrics: "quorate_data_expired_keys 30000" }, {}, {}],
    { before: [reading(1, { metrics: "quorate_data_expired_keys 20000" })] },
    /^warning: m1 has 30000 expired keys to remove/,
  ],
  [
    "a member that is cut off",
    [{}, {}, { leader: 0n }],
    {},
    /^problem: m3 knows no leader, though.*\nwarning: no further member may fail: 2 of 3/,
  ],
  [
    "a disk that hangs",
    [{}, { metrics: "quorate_disk_wal_write_pending_seconds 12.5" }, {}],
    {},
    /^problem: the disk of m2 hangs: .* 12 s\nwarning: no further member may fail/,
  ],
  [
    "a disk that is nearly full",
    [{}, { metrics: 'quorate_disk_space_low{directory="wal"} 1' }, {}],
    {},
    /^warning: m2 is low on disk space$/,
  ],
  [
    "a peer port that is open past the users",
    [{}, { metrics: 'quorate_peers_without_certificates{verification="none"} 1' }, {}],
    {},
    /^warning: the peer port of m2 is open to anybody/,
  ],
  [
    "a checkpoint that hangs",
    [{}, { metrics: "quorate_disk_state_pending_seconds 9" }, {}],
    {},
    /^problem: the disk of m2 hangs: a read or write of its state has lasted 9 s\n/,
  ],
  [
    "what could not be asked",
    [{ metricsFailure: "answered 404" }, {}, {}],
    { unanswered: [{ what: "alarms", failure: "timed out" }] },
    /^note: not checked: the disk, .* of m1\nnote: not checked: alarms$/,
  ],
  [
    "a stall before the first reading",
    well,
    { before: [reading(1, { metrics: "nodejs_eventloop_lag_p99_seconds 0.5" })] },
    /^warning: m1 is held up/,
  ],
  ["two leaders", [{}, { leader: 2n }, {}], {}, /^problem: the members name 2 leaders: 1, 2/],
  ["lag", [{}, { applied: -5_000 }, {}], {}, /^warning: m2 is 6000 entries behind/],
  ["a learner left", [...well, { isLearner: true }], {}, /^warning: m4 is still a learner/],
  [
    "NOSPACE",
    well,
    { alarms: [{ memberId: 2n, alarm: AlarmType.NOSPACE }] },
    /^problem: m2 has raised NOSPACE/,
  ],
  [
    "CORRUPT",
    well,
    { alarms: [{ memberId: 3n, alarm: AlarmType.CORRUPT }] },
    /^problem: m3 has raised CORRUPT/,
  ],
  ["versions", [{}, {}, { version: "3.5.0" }], {}, /^warning: .*different versions.*m3 3\.5\.0/],
  [
    "hashes",
    well,
    {
      hashes: ["m1", "m2", "m3"].map((name, at) => ({
        name,
        hash: at === 1 ? 8 : 7,
        compactRevision: 3,
      })),
    },
    /^problem: the data of m2 differs from m1, m3 at revision 42/,
  ],
  [
    "expired",
    well,
    { certificates: [{ url: "https://a:1", validToMs: Date.UTC(2025, 11, 31) }] },
    /^problem: the certificate of https:\/\/a:1 has expired on 2025-12-31/,
  ],
  [
    "expires soon",
    well,
    { certificates: [{ url: "https://a:1", validToMs: Date.UTC(2026, 0, 1) + 9 * day }] },
    /^warning: the certificate of https:\/\/a:1 expires in 9 days/,
  ],
  [
    "open",
    [unsafe, {}, {}],
    { authEnabled: false },
    /^warning: authentication is off, .*10\.0\.0\.1/,
  ],
  ["plain", [unsafe, {}, {}], {}, /^note: clients are served without TLS at http:\/\/10\.0\.0\.1/],
  [
    "quota",
    [{ dbSize: 900, metrics: "etcd_server_quota_backend_bytes 1000" }, {}, {}],
    {},
    /^warning: the store of m1 takes 90% of its quota/,
  ],
  ["clock", [{ clockOffsetMs: -9_000 }, {}, {}], {}, /^warning: the clock of m1 is 9\.0 s behind/],
  [
    "disk",
    [
      {
        metrics: [
          ...slow,
          'etcd_disk_wal_fsync_duration_seconds_bucket{le="0.1"} 5',
          'etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 5',
        ].join("\n"),
      },
      {},
      {},
    ],
    {},
    /^warning: the disk of m1 is slow: 1% of log writes take over \d+ ms/,
  ],
  [
    "elections",
    [{ metrics: "etcd_server_leader_changes_seen_total 50" }, {}, {}],
    {},
    /^warning: m1 has seen 50 changes of leader/,
  ],
  [
    "event loop",
    [{ metrics: "nodejs_eventloop_lag_p99_seconds 0.5" }, {}, {}],
    {},
    /^warning: m1 is held up: its event loop waits 500 ms/,
  ],
  [
    "files",
    [{ metrics: "process_open_fds 90\nprocess_max_fds 100" }, {}, {}],
    {},
    /^warning: m1 has 90 of 100 files open/,
  ],
  ["two voters", [{}, {}], {}, /^note: there are 2 voters/],
  ["one voter", [{}], {}, /^note: there is one voter/],
];

test("top prints the columns of its first release in their places", () => {
  const after = [reading(1, { metrics: "quorate_data_size_in_use_bytes 7" }), reading(2)];
  const { header, rows } = topRows([], after);
  const released =
    "member role term applied lag put/s get/s txn/s call/s p50 p99 fsync p99 db in use watchers memory cpu";
  expect(header.join(" ")).toBe(`${released} data`);
  expect(rows.map((row) => [row.length, row.at(-1)])).toEqual([
    [header.length, "7 B"],
    [header.length, "-"],
  ]);
});

describe("from facts", () => {
  test("a cluster that is well gets no word", () => {
    expect(say(well)).toEqual([]);
    const full = "quorate_data_quota_bytes 9\nquorate_data_size_in_use_bytes 9";
    expect(say([{ metrics: `${full}\nquorate_data_evicts 1` }, {}, {}])).toEqual([]);
    const withRedisData = 'quorate_version{version="1"} 1\netcd_server_quota_backend_bytes 5000';
    expect(say(well.map(() => ({ dbSize: 9_000, metrics: withRedisData })))).toEqual([]);
    // An election that has begun between the two readings.
    const before = [1, 2, 3].map((id) => reading(id));
    expect(say([{}, {}, { leader: 0n }], { before })).toEqual([]);
    expect(say(well, { hashes: [{ name: "m1", hash: 7, compactRevision: 3 }] })).toEqual([]);
  });

  test.each(cases)("%s", (_, drafts, facts, expected) => {
    expect(say(drafts, facts).join("\n")).toMatch(expected);
  });

  test.each([[true], [false]])(
    "only a voter that never started counts: learner %s",
    (isLearner) => {
      const after = [reading(1), reading(2, { isLearner, started: false })];
      const found = findingsOf(factsOf(after)).find(({ what }) => what.includes("never started"));
      expect(found?.cause.includes("counts for the quorum")).toBe(!isLearner);
    },
  );

  test("heartbeats that are late now, not long ago", () => {
    const late = (count: number): MemberReading =>
      reading(1, { metrics: `etcd_server_heartbeat_send_failures_total ${count}` });
    const rest = [reading(2), reading(3)];
    const of = (before: number, after: number): string[] =>
      say([], { before: [late(before), ...rest], after: [late(after), ...rest] });
    expect(of(5, 5)).toEqual([]);
    expect(of(5, 8).join()).toContain("m1 sends heartbeats late (3 since a moment ago)");
  });
});

describe("of real clusters", () => {
  let cluster: ClusterProcesses;
  beforeAll(async () => {
    cluster = await ClusterProcesses.start(3);
  }, 60_000);
  afterAll(() => cluster[Symbol.asyncDispose]());

  test("names a member that was killed; top shows it, too", async () => {
    const at = `--endpoints=${cluster.endpoints.join()}`;
    await eventually(
      async () => (await control([at, "doctor", "--quick"])).out,
      (out) => expect(out).not.toContain("PROBLEM"),
      30_000,
    );
    const json = JSON.parse(
      await printed([at, "top", "--once", "--interval=200ms", "-w=json"]),
    ) as {
      role: string;
    }[];
    expect(json.map(({ role }) => role).sort()).toEqual(["follower", "follower", "leader"]);
    await cluster.members[2]?.stop("SIGKILL");
    // It may have been the leader, and a write shows that the others have one.
    const write = () => control([`--endpoints=${cluster.endpoints[0]}`, "put", "key", "value"]);
    await expect.poll(write).toMatchObject({ exit: 0 });
    const { exit, out } = await control([at, "doctor"]);
    expect({ exit, out }).toMatchObject({ exit: 5 });
    expect(out).toMatch(/PROBLEM node3 \(127\.0\.0\.1:\d+\) does not answer: connect ECONNREFUSED/);
    expect(out).toContain("do:  systemctl status quorate");
    expect(out).toMatch(/WARNING no further member may fail: 2 of 3 voters are up, 2 are needed/);
    const top = await printed([at, "top", "--once", "--interval=200ms"]);
    expect(top).toMatch(/node3 +away/);
    expect(top).toMatch(/node3 \(127\.0\.0\.1:\d+\) does not answer/);
  }, 90_000);

  test("does not take one member for another that advertises the same address", async () => {
    const [port] = await freePorts(1);
    await using shared = await ClusterProcesses.start(3, [
      `--advertise-client-urls=http://127.0.0.1:${port}`,
    ]);
    const [first, second, third] = shared.endpoints as [string, string, string];
    const balancer = createServer((socket) => {
      const member = connect(Number(first.split(":")[1]), "127.0.0.1");
      pipeline(socket, member, socket, () => undefined);
    }).listen(port, "127.0.0.1");
    onTestFinished(() => void balancer.close());
    await once(balancer, "listening");
    const examine = async (...endpoints: string[]): Promise<string> =>
      (await control([`--endpoints=${endpoints.join()}`, "doctor", "--quick"])).out;
    expect(await examine(first, second, third)).not.toContain("not checked");
    expect((await examine(first, second)).match(/\w+ was not checked/g)).toEqual([
      "node3 was not checked",
    ]);
    const top = await printed([`--endpoints=${first}`, "top", "--once", "--interval=200ms"]);
    expect(top).toMatch(/node3 +unknown/);
    await shared.members[2]?.stop("SIGKILL");
    expect(await examine(first, second, third)).toContain(`PROBLEM ${third} does not answer`);
  }, 90_000);

  test("nobody there is a finding as well", async () => {
    const { exit, out } = await control(["--endpoints=127.0.0.1:1", "doctor"]);
    expect(exit).toBe(5);
    expect(out).toContain("PROBLEM the members cannot be listed");
    expect(out).toContain("why: 127.0.0.1:1: connect ECONNREFUSED");
  }, 30_000);
});
