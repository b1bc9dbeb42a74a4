// Every command that etcdctl's help names, with every flag of it and every format, against one
// node, against three, and against one that wants both a user and a certificate.

import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { keyCases } from "../etcdctl-every/keys.ts";
import { checkDataScale, operateCases } from "../etcdctl-every/operate.ts";
import { EtcdctlScene } from "../etcdctl-every/scene.ts";
import { commandsOf, flagsOf, formatsOf } from "../etcdctl-every/walk.ts";
import { etcdctlInstalled, type Outcome } from "../etcdctl.ts";

const cases = { ...keyCases, ...operateCases };
/** Several commands share one. */
const distinctCases = Object.entries(cases).filter(
  ([, run], at) => Object.values(cases).indexOf(run) === at,
);
/** Takes its minute, so it runs beside the other cases. */
const beside = "check perf";
/** Prints by how much a member has grown, which only a new cluster is sure to: it gets its own. */
const apart = "check datascale";
/** Turns an etcd v2 store on disk into a v3 one: here is no v2 store, and no server in it. */
const left = ["migrate"];

const scenes = [
  ["one node", () => EtcdctlScene.open(1)],
  ["three nodes", () => EtcdctlScene.open(3)],
  ["a user and mutual TLS", () => EtcdctlScene.secure()],
] as const;

/** Each command, alone and with each of its flags. */
let uses: readonly string[];
let formats: readonly string[];
// Reading the help blocks this process for seconds, so no scene may be waiting meanwhile.
beforeAll(() => {
  if (etcdctlInstalled) {
    uses = commandsOf()
      .filter((command) => !left.includes(command))
      .flatMap((command) => [command, ...flagsOf(command).map((flag) => `${command} ${flag}`)]);
    formats = formatsOf();
  }
});

describe.runIf(etcdctlInstalled)("etcdctl", () => {
  test("has a case for every command", () => {
    const named = [...Object.keys(cases), beside, apart, ...left];
    expect(named.sort(compareText)).toEqual(commandsOf().sort(compareText));
  });
});

describe.runIf(etcdctlInstalled).concurrent.each(scenes)("etcdctl against %s", (_, open) => {
  let scene: EtcdctlScene;
  let perf: Promise<Outcome>;
  beforeAll(async () => {
    scene = await open();
    const flags = ["--load=s", "--prefix=/perf/", "--auto-compact=false", "--auto-defrag"];
    const running = scene.start("check", "perf", ...flags);
    perf = running.end(240_000);
  });
  afterAll(() => scene[Symbol.asyncDispose]());

  const inTurn = { concurrent: false, timeout: 300_000 };

  test.for(distinctCases)("runs %s", inTurn, async ([, run]) => {
    if (run === cases["auth enable"]) {
      // A connection that it made while authentication is off would have no token afterwards.
      await perf;
    }
    await run(scene);
  });

  test("has checked the performance meanwhile", inTurn, async () => {
    const { out, err } = await perf;
    // Whether it is fast enough is up to the machine; that it wrote, and that nothing failed, not.
    expect(out, err).toMatch(/(PASS: Throughput is|FAIL: Throughput too low:) [1-9]\d* writes\/s/);
    expect(out).not.toContain("ERROR");
    expect(await scene.ctl("get", "/perf/", "--prefix", "--limit=1")).toBe("");
  });

  test("checks the growth of a new cluster", inTurn, async () => {
    await using grown = await open();
    await checkDataScale(grown);
    grown.used.forEach((use) => scene.used.add(use));
  });

  test("has used every command, flag and format", inTurn, () => {
    // Where there are certificates the destination of a mirror has some, and only there.
    const elsewhere = scene.secured
      ? ["make-mirror --dest-insecure-transport"]
      : ["cacert", "cert", "key"].map((name) => `make-mirror --dest-${name}`);
    expect(uses.filter((use) => !scene.used.has(use))).toEqual(elsewhere);
    expect(formats.filter((format) => !scene.used.has(`-w ${format}`))).toEqual([]);
  });
});

function compareText(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}
