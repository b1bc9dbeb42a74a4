// How the dashboard's page interprets replies, without a browser.

import { describe, expect, it } from "vitest";
import { MetricsText, quantile } from "../../src/base/index.ts";
import {
  fromBase64,
  hexDump,
  keyText,
  textOf,
  toBase64,
} from "../../src/dashboard/browser/bytes.ts";
import { clusterView, type Reading } from "../../src/dashboard/browser/cluster/cluster.ts";
import { keysText } from "../../src/dashboard/browser/access/keys-text.ts";
import { compactJson, formattedJson } from "../../src/dashboard/browser/keys/json-text.ts";
import { instancesOf } from "../../src/dashboard/browser/live/services.ts";
import { patternOf, searchOf } from "../../src/dashboard/browser/redis/pattern.ts";
import type { LeaseRow } from "../../src/dashboard/data/replies.ts";
import {
  countOf,
  durationText,
  hexId,
  millisecondsText,
  rateText,
  sizeText,
} from "../../src/dashboard/browser/format.ts";

function reading(atMs: number, ...lines: readonly string[]): Reading {
  return { atMs, memberMs: 5_000_000 + atMs, metrics: new MetricsText(lines.join("\n")) };
}

describe("metrics", () => {
  it("are read with their labels", () => {
    const metrics = new MetricsText(
      '# TYPE a counter\na{x="1",y="say \\"}\\" \\\\ \\n"} 2\na{x="2",y=""} 3.5e1\nb 7\n',
    );
    expect(metrics.samples("a")[0]).toEqual({ labels: { x: "1", y: 'say "}" \\ \n' }, value: 2 });
    const ofX = (x: string): number | undefined => metrics.sum("a", (labels) => labels["x"] === x);
    expect([metrics.sum("a"), ofX("2"), ofX("3")]).toEqual([37, 35, undefined]);
    expect(metrics.sum("c")).toBeUndefined();
  });
});

it("a quantile is estimated within its bucket", () => {
  const estimate = (share: number, ...counts: number[]): number | undefined =>
    quantile({ bounds: [1, 2, 4, Number.POSITIVE_INFINITY], counts }, share);
  expect(estimate(0.5, 0, 10, 10, 10)).toBe(1.5);
  expect(estimate(0.95, 90, 90, 100, 100)).toBe(3);
  expect(estimate(0.99, 0, 0, 0, 1)).toBe(4);
  expect(estimate(0.99, 0, 0, 0, 0)).toBeUndefined();
});

describe("JSON", () => {
  it("is laid out without a change of what it says", () => {
    const text = '{"id":12345678901234567890,"a":[1.50,{}],"t":"{\\"}"}';
    const formatted = formattedJson(text);
    expect(formatted?.split("\n")).toEqual([
      "{",
      '  "id": 12345678901234567890,',
      '  "a": [',
      "    1.50,",
      "    {}",
      "  ],",
      '  "t": "{\\"}"',
      "}",
    ]);
    expect(compactJson(formatted ?? "")).toBe(text);
    expect([formattedJson("12"), formattedJson("{a}"), compactJson("")]).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
  });

  it("stays of a bearable size however deeply it is nested", () => {
    const text = "[".repeat(10_000) + "]".repeat(10_000);
    const formatted = formattedJson(text) ?? "";
    expect(formatted.length).toBeLessThan(50 * text.length);
    expect(compactJson(formatted)).toBe(text);
  });
});

it("permissions are told as people think of keys", () => {
  const text = (key: string, end: string): string => keysText(btoa(key), btoa(end));
  expect([text("", "\0"), text("\0", "\0"), text("a", "\0"), text("a/", "a0")]).toEqual([
    "all keys",
    "all keys",
    "all keys from a on",
    "a/…",
  ]);
  expect([text("a", ""), text("a", "a\0"), text("a", "c")]).toEqual(["a", "a", "a up to c"]);
});

it("the instances of services are known by their values", () => {
  const lease = (key: string, value: string): LeaseRow => ({
    id: "1",
    keyCount: 1,
    contends: false,
    keys: [{ key: btoa(key), value: btoa(value) }],
  });
  const instances = instancesOf([
    lease("orders/n10", '{"Op":0,"Addr":"10.0.0.10:80"}'),
    lease("orders/n9", '{"Addr":"10.0.0.9:80"}'),
    lease("session/x", "{}"),
  ]);
  expect(instances.map(({ service, id, address }) => `${service} ${id} ${address}`)).toEqual([
    "orders n9 10.0.0.9:80",
    "orders n10 10.0.0.10:80",
  ]);
});

it("Redis keys are found by a pattern, or by any part of their name", () => {
  expect(["user:*", "A[1]\\", "a:1", ""].map(patternOf)).toEqual([
    "user:*",
    "*A\\[1]\\\\*",
    "*[aA]:1*",
    "**",
  ]);
});

it("brackets in a search for Redis keys may be a class, or a part of a name", () => {
  expect(searchOf("A[12]")).toEqual({ patterns: ["*A\\[12]*", "A[12]"], exact: btoa("A[12]") });
  expect([searchOf("a[12]*").patterns, searchOf("").patterns]).toEqual([["a[12]*"], []]);
});

describe("bytes", () => {
  it("are text only if all of it can be seen", () => {
    const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
    expect(textOf(bytes("<img src=x onerror=alert(1)>\n"))).toBe("<img src=x onerror=alert(1)>\n");
    expect(textOf(bytes("zażółć 🙂"))).toBe("zażółć 🙂");
    expect(textOf(Uint8Array.of(0xff, 0x41))).toBeUndefined();
    expect(textOf(bytes("a\0b"))).toBeUndefined();
    // Would turn around what follows on the line.
    expect(textOf(bytes("a\u202Eb"))).toBeUndefined();
    expect(keyText(bytes("a\nb"))).toBe("a\\x0ab");
    expect(keyText(Uint8Array.of(0, 0xff, 0x41))).toBe("\\x00\\xffA");
    // A mark of direction is part of a text, and would be overlooked in a name.
    expect(textOf(bytes("שלום\u200f"))).toBe("שלום\u200f");
    expect(keyText(bytes("é\t\u200f"))).toBe("é\\x09\\xe2\\x80\\x8f");
    expect(keyText(bytes("C:\\a\\x00"))).toBe("C:\\a\\x5cx00");
  });

  it("are shown in hex with their place and ASCII", () => {
    const bytes = Uint8Array.from({ length: 18 }, (_, at) => at + 0x3a);
    expect(hexDump(bytes)).toBe(
      "00000000  3a 3b 3c 3d 3e 3f 40 41 42 43 44 45 46 47 48 49  :;<=>?@ABCDEFGHI\n" +
        `00000010  4a 4b ${" ".repeat(43)}JK`,
    );
  });

  it("go to base64 and back", () => {
    const all = Uint8Array.from({ length: 256 }, (_, at) => at);
    expect(toBase64(all)).toBe(Buffer.from(all).toString("base64"));
    expect(fromBase64(toBase64(all))).toEqual(all);
  });
});

it("numbers are written to be read at a glance", () => {
  expect([0, 0.52, 9.96, 12.4, 12_345].map(rateText)).toEqual(["0", "0.5", "10", "12", "12.3K"]);
  expect([0, 1_023, 1_536, 2 ** 31].map(sizeText)).toEqual(["0 B", "1023 B", "1.5 KiB", "2 GiB"]);
  expect([0.3456, 12.34, 1_500].map(millisecondsText)).toEqual(["0.35 ms", "12.3 ms", "1.5 s"]);
  expect([0, 0.4, 59, 60, 185, 7_800, 356_400].map(durationText)).toEqual([
    "0 s",
    "0 s",
    "59 s",
    "1 min",
    "3 min 5 s",
    "2 h 10 min",
    "4 d 3 h",
  ]);
  expect([countOf(1, "key"), countOf(1_234, "key")]).toEqual(["1 key", "1,234 keys"]);
  expect([hexId("17"), hexId("-1")]).toEqual(["11", "ffffffffffffffff"]);
});

describe("the cluster", () => {
  const list = {
    members: [
      { ID: "1", name: "one", clientURLs: ["http://one:2379"] },
      { ID: "2", name: "two", clientURLs: ["http://two:2379"] },
      { ID: "3", peerURLs: ["http://three:2380"], isLearner: true },
    ],
  };
  const status = { header: { member_id: "1" }, leader: "1", raftIndex: "90" };
  const links = [
    'etcd_network_active_peers{Local="1",Remote="2"} 1',
    'etcd_network_active_peers{Local="1",Remote="3"} 1',
  ];
  const trips = (sum: number, count: number): string[] => [
    `etcd_network_peer_round_trip_time_seconds_sum{To="2"} ${sum}`,
    `etcd_network_peer_round_trip_time_seconds_count{To="2"} ${count}`,
  ];

  it("is its members, with how far and how late they are", () => {
    const matched = 'quorate_raft_peer_match_index{To="2"} 80';
    const now = reading(9_000, ...links, ...trips(4, 8), matched);
    const view = clusterView(status, list, now, reading(1_000, ...trips(3, 4)));
    expect(view.problems).toEqual([]);
    expect(
      view.members.map(({ name, role, connected, roundTripMs, lagEntries }) => [
        name,
        role,
        connected,
        roundTripMs,
        lagEntries,
      ]),
    ).toEqual([
      ["new member at http://three:2380", "learner", true, undefined, undefined],
      ["one", "leader", true, undefined, 0],
      ["two", "follower", true, 250, 10],
    ]);
  });

  it("does not know the lag of a member that has never answered its leader", () => {
    const now = reading(9_000, 'quorate_raft_peer_match_index{To="2"} 0');
    const { members } = clusterView(status, list, now, undefined);
    expect(members.find(({ name }) => name === "two")?.lagEntries).toBeUndefined();
  });

  it("is known to a learner by its links", () => {
    const learner = { header: { member_id: "17" }, leader: "2", isLearner: true };
    const peers = ['{Local="11",Remote="2"} 1', '{Local="11",Remote="a"} 0'];
    const now = reading(9_000, ...peers.map((peer) => `etcd_network_active_peers${peer}`));
    const view = clusterView(learner, undefined, now, undefined);
    expect(view.members.map(({ name, role, connected }) => [name, role, connected])).toEqual([
      ["2", "leader", true],
      ["11", "learner", true],
      ["a", "follower", false],
    ]);
  });

  it("tells of a hung disk, and of Redis data that nothing frees space for", () => {
    const problems = (size: number, ...more: string[]): string[] => {
      const sizes = ["quorate_data_quota_bytes 1000", `quorate_data_size_in_use_bytes ${size}`];
      const view = clusterView(status, list, reading(0, ...links, ...sizes, ...more), undefined);
      return view.problems.map(({ severity, title }) => `${severity}: ${title}`);
    };
    const used = "Redis and Memcached clients use";
    expect([problems(790), problems(1_000, "quorate_data_evicts 1")]).toEqual([[], []]);
    expect(problems(0, "quorate_disk_space_low 1")).toEqual([
      "warning: This member is low on disk space",
    ]);
    expect(problems(800)).toEqual([`warning: ${used} 800 B of their 1000 B`]);
    expect(problems(0, "quorate_disk_state_pending_seconds 8")).toEqual([
      "critical: The disk of this member hangs: a read or write of its state has lasted 8 s",
    ]);
    expect(problems(1_001, "quorate_disk_wal_write_pending_seconds 7")).toEqual([
      "critical: The disk of this member hangs: a write to its log has lasted 7 s",
      `critical: ${used} 1001 B of their 1000 B: their writes that add data are refused`,
    ]);
  });

  it("has run for as long as the member's clock says", () => {
    const now = reading(9_000, "process_start_time_seconds 5000");
    expect(clusterView(status, list, now, undefined).facts).toContainEqual(["Running for", "9 s"]);
  });

  it("says what is wrong and what to do", () => {
    const now = reading(
      9_000,
      'etcd_network_active_peers{Local="1",Remote="2"} 0',
      links[1] ?? "",
      'etcd_debugging_server_alarms{server_id="2",alarm_type="CORRUPT"} 1',
    );
    const alone = { header: status.header, dbSizeInUse: "900", dbSizeQuota: "1000" };
    const { problems } = clusterView(alone, list, now, undefined);
    expect(problems.map(({ severity, title }) => `${severity}: ${title}`)).toEqual([
      "critical: This member knows no leader: writes and linearizable reads wait",
      "critical: The data of two differs from that of the others: the cluster refuses writes",
      "warning: This member has no connection to two",
      "warning: 900 B of the quota of 1000 B are used",
    ]);
    expect(problems[2]?.remedy).toContain("Too few are left");
  });
});
