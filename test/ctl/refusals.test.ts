// Commands that cannot be done end with their cause and exit code, and rare forms of output.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { connect, keyBytes } from "../../src/client/transport/index.ts";
import { Context } from "../../src/ctl/command-line/context.ts";
import { flagLayer, Settings } from "../../src/ctl/command-line/settings.ts";
import { checkPerf } from "../../src/ctl/verbs/check.ts";
import { startTestNode, type TestMember } from "../../src/testing/index.ts";
import { AlarmRequestAlarmAction, AlarmType } from "../../src/wire/index.ts";
import { control, type Outcome } from "../support/control.ts";
import { MemoryIo } from "../support/memory-io.ts";

const directory = mkdtempSync(join(tmpdir(), "quorate-refusals-"));
let node: TestMember;

beforeAll(async () => {
  node = await startTestNode();
  writeFileSync(join(directory, "text"), "no certificate");
});

afterAll(async () => {
  await node.kill();
  rmSync(directory, { recursive: true });
});

/** DIR stands for a directory with the file "text". */
function run(line: string): Promise<Outcome> {
  const words = line.split(" ").map((word) => word.replace("DIR", directory));
  const env = { XDG_CONFIG_HOME: directory, ETCDCTL_ENDPOINTS: node.endpoint };
  return control(words, { env });
}

async function printed(line: string): Promise<string> {
  const { exit, out, err } = await run(line);
  expect(exit, err).toBe(0);
  return out;
}

it.each([
  ["auth enable", 1, "root user does not exist"],
  ["backup save", 128, "backup save expects a destination"],
  ["backup save DIR --every=1ms", 128, "--every must be at least 1s"],
  ["backup list s3://", 128, "s3:// names no bucket"],
  ["backup list DIR/text", 6, "not a directory"],
  ["backup fetch DIR/absent", 1, "absent has no backup"],
  ["backup list DIR -w=protobuf", 4, "unsupported output format"],
  ["certs client --dir=DIR", 128, "certs client needs one argument"],
  ["completion powershell", 128, "bash, zsh or fish"],
  ["context use", 128, "context use needs one argument"],
  ["context show", 1, "no context is in use"],
  ["diff", 128, "diff needs one argument"],
  ["downgrade enable", 128, "TARGET_VERSION not provided"],
  ["downgrade enable 3.5", 1, "invalid downgrade target version"],
  ["downgrade validate x", 1, "wrong downgrade target version format"],
  ["edit", 128, "edit needs one argument"],
  ["export a b", 128, "export takes at most one argument"],
  ["export --redis --auth-jwt-token=t", 128, "--auth-jwt-token cannot be used with --redis"],
  ["export --redis --cert=DIR/text --key=DIR/text", 2, "PEM"],
  [
    "get a --cacert=DIR/text",
    128,
    "--cacert cannot be used: it holds no valid certificate in PEM format",
  ],
  ["get a --limit=9007199254740993", 1, "expected a whole number"],
  ["hashkv", 128, "hashkv expects one argument"],
  ["import a b", 128, "import takes at most one argument"],
  ["make-mirror 127.0.0.1:1 --dest-prefix=a --no-dest-prefix", 128, "choose one"],
  ["make-mirror 127.0.0.1:1 --max-txn-ops=0", 128, "--max-txn-ops must be at least 1"],
  ["member list --consistency=x", 4, 'unknown consistency flag "x"'],
  ["migrate --data-dir=DIR", 128, '"target-version" not set'],
  ["migrate --data-dir=DIR --target-version=3.5", 1, "holds no data of a member"],
  ["revert a", 128, "revert needs either --rev or --to"],
  ["top --interval=1ms", 128, "--interval must be at least 100ms"],
  ["tree a b", 128, "tree takes at most one argument"],
])("%s ends with %d: %s", async (line, exit, text) => {
  const outcome = await run(line);
  expect(outcome).toMatchObject({ exit, out: "", err: expect.stringContaining(text) });
  expect(outcome.err).not.toContain("defect");
});

it("prints what is rarely asked for", async () => {
  await printed("lease grant 600");
  const lease = (await printed("lease list")).split("\n")[1];
  await printed(`put leased v --lease=${lease}`);
  await printed("context add home --endpoints=127.0.0.1:1");
  const member = node.status().memberId.toString(16);
  const candidates = "completion candidates --";
  for (const [line, text] of [
    ["auth status -w=fields", /\n"Enabled" : false\n"AuthRevision" : 1\n$/],
    [`lease keep-alive --once ${lease} -w=fields`, /\n"ID" : \d+\n"TTL" : 600\n$/],
    [`lease timetolive --keys ${lease} -w=fields`, /\n"Key" : "leased"\n$/],
    ["downgrade cancel", /^Downgrade cancel success, cluster version 3\.6\n$/],
    ["backup list DIR/absent -w=json", /^\[\]\n$/],
    ["context list -w=table", /^\+-.*\n\| .*NAME.*\n.*\n\|.* home \|/],
    [`${candidates} lease revoke `, `${lease}\n`],
    [`${candidates} member remove `, `${member}\tn1\n`],
    [`${candidates} context use h`, "home\t127.0.0.1:1\n"],
    [`${candidates} get --context h`, "home\t127.0.0.1:1\n"],
    [`${candidates} get -w j`, "json\n"],
    [`${candidates} get --cacert `, ":files\n"],
    [`${candidates} completion z`, "zsh\n"],
    [`${candidates} get --user=asked lea`, /^$/],
  ] as const) {
    expect(await printed(line), line).toMatch(text);
  }
  await printed("context delete home");
});

it("shows a value that is no text in one line, and does not open it in an editor", async () => {
  await using client = connect({ endpoints: [node.endpoint] });
  await client.put({ key: keyBytes("binary"), value: Uint8Array.of(0xff, 0x1b, 0x0a) });
  expect(await printed("diff binary")).toMatch(/\(no such key\)\n.*\n\+\\xff\\x1b\\x0a\n$/);
  const edited = await run("edit --editor=true binary");
  expect(edited).toMatchObject({ exit: 3, err: expect.stringContaining("is no text") });
  await printed("put binary text");
  expect(await printed("diff binary")).toMatch(/\n-\\xff\\x1b\\x0a\n\+text\n$/);
});

it("tells of a full member in alarm list, doctor and check perf", async () => {
  await using full = await startTestNode();
  const io = new MemoryIo();
  const flags = new Map([["endpoints", full.endpoint]]);
  const context = new Context(new Settings([flagLayer(flags)]), {}, io);
  await context.prepare();
  await using client = context.client;
  const { memberId } = full.status();
  await client.alarm({
    action: AlarmRequestAlarmAction.ACTIVATE,
    memberId,
    alarm: AlarmType.NOSPACE,
  });
  const at = `--endpoints=${full.endpoint}`;
  expect((await control([at, "alarm", "list", "-w=fields"])).out).toContain(
    `"MemberID" : ${memberId}\n"AlarmType" : NOSPACE\n\n`,
  );
  expect(await control([at, "doctor", "--quick", "-w=fields"])).toMatchObject({
    exit: 5,
    out: expect.stringContaining('"severity" : "problem"\n"what" : "n1 has raised NOSPACE'),
  });
  await expect(checkPerf(context, {}, 200)).rejects.toMatchObject({ exitCode: 1 });
  expect(io.out).toMatch(
    /^FAIL: too many errors\nFAIL: ERROR\(.*space exceeded\) -> \d+\n.*\nFAIL\n$/s,
  );
});
