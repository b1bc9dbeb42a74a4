// The same random requests to a member of ours and to etcd: every reply, every error and every
// event of a watch must be the same, ids, terms and times aside. Needs Debian's etcd; elsewhere it
// says that it did not run.
//
// etcd 3.4 is older than what we follow in some points: when several operations of a transaction
// fail, it reports another one first; its alarms have no header; it grants permission on ranges
// that are none and twice on one key, looks at no permission inside nested transactions, nor, for a
// put in a transaction, at the keys of its lease or at reading the pair before it; and it lets
// everybody compact, revoke and do nothing. And here who is nobody is refused before its request is
// looked at. So of two errors in a transaction, or for a bad token, only the fact is compared; the
// rest is not asked for.

import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { SeededRng } from "../../src/base/index.ts";
import { AuthenticateResponse, PutRequest } from "../../src/wire/index.ts";
import { ClusterProcesses } from "../support/processes.ts";
import { AuthGenerator, type CallAs } from "./differential/auth-requests.ts";
import { OperateGenerator } from "./differential/operate-requests.ts";
import { type RandomCall, RequestGenerator } from "./differential/requests.ts";
import { EtcdProcess, etcdInstalled, type Outcome, RawClient } from "./differential/servers.ts";
import { WatchPair } from "./differential/watches.ts";
import { chosenSeed } from "../support/seed.ts";

const callsOpen = 4_000;
const callsAuthenticated = 1_500;
const isInstalled = etcdInstalled();
if (!isInstalled) {
  process.stdout.write("etcd is not installed: nothing to compare with\n");
}

/** What differs between any two servers, or from one moment to the next. */
const ownFields = new Set(["clusterId", "memberId", "raftTerm", "token"]);

/** A reply as text. */
function describeOutcome(call: RandomCall, outcome: Outcome): string {
  if (outcome.kind === "error") {
    return `${outcome.code} ${outcome.message}`;
  }
  return JSON.stringify(call.decode(outcome.bytes), (name, value: unknown) => {
    if (ownFields.has(name) || (name === "header" && call.path.endsWith("/Alarm"))) {
      return undefined;
    }
    if (name === "ttl" && typeof value === "number" && call.path.endsWith("/LeaseTimeToLive")) {
      return Math.sign(value);
    }
    if (typeof value === "object" && value !== null && "type" in value && "data" in value) {
      return Buffer.from(value.data as number[]).toString("latin1");
    }
    if (name === "leases") {
      // All have the same time left: their order is nobody's.
      return (value as { readonly id: bigint }[]).map(({ id }) => String(id)).sort(compareText);
    }
    if (name === "perm") {
      // Of permissions on one key etcd shows first what was granted first.
      return (value as object[]).map((each) => JSON.stringify(each)).sort(compareText);
    }
    if (name === "keys" && call.path.endsWith("/LeaseTimeToLive")) {
      // etcd's come in no order.
      const texts = (value as Uint8Array[]).map((key) => Buffer.from(key).toString("latin1"));
      return texts.sort(compareText);
    }
    return typeof value === "bigint" ? String(value) : value;
  });
}

function compareText(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}

function compactedRevisionOf({ path, request }: RandomCall): number | undefined {
  return path === "/etcdserverpb.KV/Compact"
    ? (request as { revision: number }).revision
    : undefined;
}

function headerRevision(call: RandomCall, outcome: Outcome): number {
  if (outcome.kind === "error") {
    return 0;
  }
  const decoded = call.decode(outcome.bytes) as { header?: { revision: number } };
  return decoded.header?.revision ?? 0;
}

describe.runIf(isInstalled)("answers as etcd does", () => {
  const seed = chosenSeed();
  const rng = new SeededRng(seed);
  const generator = new RequestGenerator(rng);
  const replied = new Set<string>();
  let etcd: EtcdProcess;
  let cluster: ClusterProcesses;
  let theirs: RawClient;
  let ours: RawClient;
  let calls = 0;
  /** The revisions at which the history was compacted. */
  const compactions = new Set<number>();

  beforeAll(async () => {
    etcd = await EtcdProcess.start(["--bcrypt-cost=4"]);
    cluster = await ClusterProcesses.start(1, ["--bcrypt-cost=4"]);
    theirs = new RawClient(etcd.endpoint);
    ours = new RawClient(cluster.endpoints[0] ?? "");
    await Promise.all([theirs.untilReady(20_000), ours.untilReady(20_000)]);
  });
  afterAll(async () => {
    theirs?.[Symbol.dispose]();
    ours?.[Symbol.dispose]();
    await cluster?.[Symbol.asyncDispose]();
    await etcd?.[Symbol.asyncDispose]();
  });

  /** Makes a call on both, compares, and gives both outcomes. */
  async function both(
    call: RandomCall,
    as?: string,
    tokens?: readonly string[],
  ): Promise<readonly Outcome[]> {
    calls++;
    const outcomes = await Promise.all(
      [theirs, ours].map((client, i) =>
        call.isStream === true
          ? client.streamCall(call.path, call.bytes)
          : client.call(call.path, call.bytes, tokens?.[i]),
      ),
    );
    const [expected, actual] = outcomes as [Outcome, Outcome];
    generator.revision = Math.max(generator.revision, headerRevision(call, expected));
    if (expected.kind === "reply") {
      replied.add(call.path);
      const compacted = compactedRevisionOf(call);
      if (compacted !== undefined) {
        compactions.add(compacted);
      }
    }
    const bothFailed = expected.kind === "error" && actual.kind === "error";
    const told = actual.kind === "error" ? actual.message : "";
    const isNobody = as === "" && told === "etcdserver: user name is empty";
    const isFactOnly = told === "etcdserver: invalid auth token" || call.path.endsWith("/Txn");
    if (!isNobody && !(bothFailed && isFactOnly)) {
      const request = JSON.stringify(call.request, (_, value: unknown) =>
        typeof value === "bigint" ? String(value) : value,
      );
      const context = `seed ${seed}, call ${calls} as "${as}": ${call.path} ${request}`;
      expect(describeOutcome(call, actual), context).toBe(describeOutcome(call, expected));
    }
    return outcomes;
  }

  test("to whoever calls, and by watches", async () => {
    const operate = new OperateGenerator(rng);
    const watches = new WatchPair(rng, theirs, ours);
    for (const id of [11n, 12n]) {
      await both(generator.grant(id));
    }
    for (let i = 0; i < callsOpen; i++) {
      const draw = rng.below(100);
      if (draw === 0) {
        await watches.start(generator.revision);
      } else if (draw === 1 && rng.below(4) === 0) {
        watches.cancel();
      }
      const call = draw < 10 ? operate.next() : generator.next();
      // A first compaction at 0 is not remembered here (docs/etcd.md).
      if (compactions.size > 0 || compactedRevisionOf(call) !== 0) {
        await both(call);
      }
    }
    await both(operate.disarm());
    const last = PutRequest.create({ key: WatchPair.lastKey });
    await Promise.all(
      [theirs, ours].map((client) => client.call("/etcdserverpb.KV/Put", PutRequest.encode(last))),
    );
    await vi.waitFor(
      () => {
        const { differences, whole } = watches.compare(compactions);
        expect(differences, `seed ${seed}`).toEqual([]);
        expect(whole).toBeGreaterThan(5);
      },
      { timeout: 10_000, interval: 100 },
    );
    watches.end();
    expect(replied.size).toBeGreaterThan(12);
  }, 240_000);

  test("to users, while authentication is on", async () => {
    generator.txnDepth = 0;
    generator.isEmptyRangeUsed = false;
    const authGenerator = new AuthGenerator(rng, generator);
    const tokens = new Map<string, readonly string[]>([["?", ["no.token", "no.token"]]]);
    const make = async ({ as, call, login }: CallAs): Promise<void> => {
      const outcomes = await both(call, as, tokens.get(as));
      const found = outcomes.map((outcome) =>
        outcome.kind === "reply" && login !== undefined
          ? AuthenticateResponse.decode(outcome.bytes).token
          : "",
      );
      if (login !== undefined && found[0] !== "") {
        tokens.set(login, found);
      }
    };
    for (const step of authGenerator.prologue()) {
      await make(step);
    }
    expect([...tokens.keys()]).toEqual(["?", "root", "u1", "u2"]);
    for (let i = 0; i < callsAuthenticated; i++) {
      await make(authGenerator.next());
    }
    await make(authGenerator.epilogue());
    expect(replied.size).toBeGreaterThan(25);
  }, 240_000);
});
