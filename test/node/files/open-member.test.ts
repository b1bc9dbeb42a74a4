// Whether a data directory is taken for the cluster that the flags name.

import { Socket } from "node:net";
import { beforeEach, describe, expect, it } from "vitest";
import {
  type Logger,
  SeededRng,
  silentLogger,
  toLogIndex,
  toTerm,
} from "../../../src/base/index.ts";
import { Membership, type MembershipState } from "../../../src/state/membership/index.ts";
import { type Founding, openMember, type OpenedMember } from "../../../src/node/index.ts";
import type { PeerTransport } from "../../../src/peer/index.ts";
import { MemoryDisk } from "../../../src/storage/index.ts";

const [a, b, c, elsewhere] = ["a", "b", "c", "d"].map((host) => `http://${host}:2380`) as [
  string,
  string,
  string,
  string,
];

let disk = new MemoryDisk();
let warnings: object[] = [];
beforeEach(() => {
  disk = new MemoryDisk();
  warnings = [];
});

/** The other members are asked on a first start; here none of them is there. */
const transport: PeerTransport = {
  connect: () => new Socket().destroy(new Error("nobody is there")),
  listen: () => Promise.reject(new Error("nobody listens here")),
};

const logger: Logger = { ...silentLogger, warn: (fields) => void warnings.push(fields) };

/** Starts the first of the members at `urls`. */
function open(urls: readonly string[], given: Partial<Founding> = {}): Promise<OpenedMember> {
  return openMember(
    disk,
    "node0",
    {
      members: urls.map((url, i) => ({ name: `node${i}`, peerUrls: [url] })),
      token: "one",
      state: "new",
      forceNewCluster: false,
      logger,
      transport,
      ...given,
    },
    new SeededRng(1),
    { memoryBudgetBytes: 2 ** 24, progressNotifyIntervalMs: 1_000, rng: new SeededRng(1) },
  );
}

/** Founds a cluster at `urls`, changes its members, and stops. */
async function found(
  urls: readonly string[],
  change: (members: MembershipState["members"]) => MembershipState["members"] = (same) => same,
): Promise<void> {
  const { clusterId, disk: data, opened } = await open(urls);
  const { membership } = opened.state;
  const state = { clusterId, removed: [], confState: membership.confState };
  const changed = new Membership(
    { ...state, members: change(membership.members()) },
    { stored: false },
  );
  await data.engine.write(changed.collectDirty(), { sync: true });
  await data.close();
}

/** What comes of a start on what is there. */
async function outcome(urls: readonly string[], given: Partial<Founding> = {}): Promise<string> {
  try {
    const { disk: data } = await open(urls, given);
    await data.close();
    return warnings.length > 0 ? "warned" : "started";
  } catch (error) {
    return (error as Error).message;
  }
}

const moved =
  (from: readonly string[], to: readonly string[]) =>
  (members: MembershipState["members"]): MembershipState["members"] =>
    members.map((member) => {
      const at = from.indexOf(member.peerUrls[0] ?? "");
      return at < 0 ? member : { ...member, peerUrls: [to[at] ?? ""] };
    });

const refused = /belongs to another cluster: it holds [0-9a-f]+, .* name [0-9a-f]+ \(/;

describe("a cluster whose members never changed", () => {
  it("is not taken for a new one, though an address is the same", async () => {
    await found([a]);
    expect(await outcome([a, b, c], { token: "two" })).toMatch(refused);
    expect(await outcome([a, b, c])).toMatch(refused);
    expect(await outcome([elsewhere])).toMatch(refused);
  });

  it("starts with its own flags, without any, and with others that say that it exists", async () => {
    await found([a, b, c]);
    expect(await outcome([a, b, c])).toBe("started");
    expect(await outcome([])).toBe("started");
    // What a start without --initial-cluster names.
    expect(await outcome([a])).toBe("started");
    expect(await outcome([elsewhere, b, c], { state: "existing" })).toBe("warned");
    expect(warnings).toEqual([
      {
        "data-dir": disk.name,
        "cluster-id": expect.stringMatching(/^[0-9a-f]+$/),
        "named-cluster-id": expect.stringMatching(/^[0-9a-f]+$/),
      },
    ]);
  });

  it("is warned of where another token may as well be another address", async () => {
    await found([a]);
    expect(await outcome([a], { token: "two" })).toBe("warned");
  });
});

describe("a cluster whose members were changed", () => {
  it("starts with the flags of its founding, of now, and of between", async () => {
    await found([a, b, c], (members) => members.filter(({ peerUrls }) => peerUrls[0] !== c));
    expect(await outcome([a, b, c])).toBe("started");
    expect(await outcome([a, b])).toBe("started");
    expect(await outcome([a, b, elsewhere])).toBe("warned");
  });

  it("starts also where the change is in the log alone", async () => {
    await found([a]);
    expect(await outcome([a, b])).toMatch(refused);
    const { disk: data } = await open([a]);
    const change = { index: toLogIndex(2), term: toTerm(1), data: new Uint8Array() };
    await data.wal.append({
      hardState: undefined,
      entries: [{ ...change, kind: "confChange" }],
      snapshot: undefined,
    });
    await data.close();
    expect(await outcome([a, b])).toBe("warned");
  });

  it("starts with any mixture of old and new addresses", async () => {
    const [a2, b2, c2] = [`${a}1`, `${b}1`, `${c}1`] as const;
    await found([a, b, c], moved([a, b], [a2, b2]));
    expect(await outcome([a, b, c])).toBe("started");
    expect(await outcome([a2, b, c])).toBe("warned");
    warnings = [];
    disk = new MemoryDisk();
    await found([a, b, c], moved([a, b, c], [a2, b2, c2]));
    expect(await outcome([a2, b, c])).toBe("warned");
    expect(await outcome([a2, b2, c2])).toBe("warned");
  });
});

it("says whom --force-new-cluster removes", async () => {
  const urls = ["http://a:1", "http://b:1"];
  await found(urls);
  await (await open(urls, { forceNewCluster: true })).disk.close();
  expect(warnings).toEqual([{ removed: [expect.stringMatching(/^[\da-f]{16}$/)] }]);
});

describe("the directory of the member at a", () => {
  it.each([
    ["another member", "other", [b, a, c], true],
    ["another member, without --initial-cluster", "other", [b], true],
    ["a member that was added since", "other", [elsewhere, a, b, c], true],
    ["itself, renamed", "other", [a, b, c], false],
    ["itself, renamed and moved", "other", [elsewhere, b, c], false],
    ["itself, with a default URL that is another's", "other", [c], false],
    ["itself, moved to another's URL", "node0", [b, a, c], false],
  ])("with the flags of %s", async (_, storedName, urls, isRefused) => {
    const names = { [a]: storedName, [b]: "node0", [c]: "third" };
    await found([a, b, c], (members) =>
      members.map((member) => ({ ...member, name: names[member.peerUrls[0] ?? ""] ?? "" })),
    );
    expect(await outcome(urls, { state: "existing" })).toMatch(
      isRefused ? /belongs to member other at http:..a:2380/ : /^(?:started|warned)$/,
    );
  });
});

it.each([false, true])("tells a member that has moved what to do; forced: %s", async (isForced) => {
  const texts: string[] = [];
  const hearing: Logger = { ...silentLogger, warn: (_, text) => void texts.push(text) };
  const given = { state: "existing", forceNewCluster: isForced, logger: hearing } as const;
  await found([a, b, c]);
  await outcome([a, elsewhere, c], given);
  expect(texts.join()).not.toContain("member update");
  await outcome([elsewhere, b, c], given);
  expect(texts.at(-1)).toMatch(/at http:..a:2380.*member update \w+ --peer-urls=http:..d:2380$/);
});
