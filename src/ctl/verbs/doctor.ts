// doctor examines a cluster and prints problems with their causes and the commands that solve them.
// It changes nothing.

import { connect as connectTls } from "node:tls";
import { setTimeout as sleep } from "node:timers/promises";
import { AlarmRequestAlarmAction } from "../../wire/index.ts";
import { addressOf } from "../address.ts";
import {
  askEndpoints,
  type MemberReading,
  membersOf,
  readMembers,
  reasonOf,
  titleOf,
} from "../doctor/cluster-facts.ts";
import { type Arguments, type Context, isSet } from "../command-line/context.ts";
import {
  type CertificateFact,
  findingsOf,
  type HashFact,
  type Unanswered,
} from "../doctor/doctor-checks.ts";
import type { Finding } from "../doctor/finding.ts";
import { checkSeparateClusters } from "../doctor/separate-clusters.ts";
import { CommandError, exitCodes, textOf } from "../command-line/failure.ts";
import { boolFlag, type Verb } from "../command-line/verb.ts";

const betweenMs = 1_000;
const hashTimeoutMs = 60_000;
const handshakeTimeoutMs = 3_000;

async function doctor(context: Context, argv: Arguments): Promise<void> {
  using progress = context.progress("asking the members");
  const found = await Promise.all([
    checkSeparateClusters(context),
    examine(context, isSet(argv, "quick"), (text) => progress.note(text)),
  ]);
  const findings = found.flat();
  progress.end();
  if (context.format === "simple") {
    print(context, findings);
  } else {
    context.report({
      header: ["severity", "what", "cause", "mend"],
      rows: findings.map(({ severity, what, cause, mend }) => [
        severity,
        what,
        cause,
        mend.join("; "),
      ]),
      json: findings,
    });
  }
  if (findings.some(({ severity }) => severity === "problem")) {
    throw new CommandError(exitCodes.interrupted, "");
  }
}

async function examine(
  context: Context,
  isQuick: boolean,
  onProgress: (text: string) => void,
): Promise<Finding[]> {
  const { client } = context;
  let members: Awaited<ReturnType<typeof membersOf>>;
  try {
    members = await membersOf(context);
  } catch (error) {
    return [await unreachable(context, error)];
  }
  const before = await readMembers(context, client, members);
  await sleep(betweenMs);
  const after = await readMembers(context, client, members);
  const unanswered: Unanswered[] = [];
  const unless = (what: string) => (error: unknown) => {
    unanswered.push({ what, failure: reasonOf(textOf(error)) });
    return [];
  };
  const alarms = await client
    .alarm({ action: AlarmRequestAlarmAction.GET })
    .then((reply) => reply.alarms)
    .catch(unless("alarms"));
  const authEnabled = await client
    .authStatus()
    .then((reply) => reply.enabled)
    .catch(() => undefined);
  onProgress("comparing hashes");
  const hashRevision = newestCommon(after);
  const hashes = isQuick ? [] : await hashesOf(context, after, hashRevision, unless);
  onProgress("looking at certificates");
  const certificates = await certificatesOf(after);
  const nowMs = Date.now();
  return findingsOf({
    before,
    after,
    alarms,
    authEnabled,
    hashes,
    hashRevision,
    unanswered,
    silentEndpoints: after.some(({ isHidden }) => isHidden) ? await silentOf(context) : [],
    certificates,
    nowMs,
  });
}

async function silentOf(context: Context): Promise<Unanswered[]> {
  return (await askEndpoints(context)).flatMap(({ endpoint, failure }) =>
    failure === undefined ? [] : [{ what: endpoint, failure }],
  );
}

/** No endpoint could list the members. */
async function unreachable(context: Context, error: unknown): Promise<Finding> {
  const answers = (await askEndpoints(context)).map(
    ({ endpoint, failure = "answers" }) => `${endpoint}: ${failure}`,
  );
  return {
    severity: "problem",
    what: `the members cannot be listed: ${reasonOf(textOf(error))}`,
    cause: answers.join("; "),
    mend: [
      "are the members running?   systemctl status quorate",
      "is --endpoints right, and --cacert, --cert, --key, --user where they are asked for?",
    ],
  };
}

/** The newest revision that all reachable members have. */
function newestCommon(readings: readonly MemberReading[]): number {
  const revisions = readings.flatMap(({ status }) =>
    status === undefined ? [] : [status.header?.revision ?? 0],
  );
  return revisions.length === 0 ? 0 : Math.min(...revisions);
}

async function hashesOf(
  context: Context,
  readings: readonly MemberReading[],
  revision: number,
  unless: (what: string) => (error: unknown) => never[],
): Promise<HashFact[]> {
  const found = await Promise.all(
    readings.map(async ({ member, status }): Promise<HashFact[]> => {
      // Learners refuse the call.
      if (status === undefined || status.isLearner || revision === 0) {
        return [];
      }
      const options = { timeoutMs: hashTimeoutMs };
      const asked = context.client.hashKv(member.endpoint, { revision }, options);
      return asked.then(
        ({ hash, compactRevision }) => [{ name: titleOf(member), hash, compactRevision }],
        unless(`whether the keys of ${titleOf(member)} equal the others'`),
      );
    }),
  );
  return found.flat();
}

async function certificatesOf(readings: readonly MemberReading[]): Promise<CertificateFact[]> {
  const urls = new Set(
    readings.flatMap(({ member }) => [...member.clientUrls, ...member.peerUrls]),
  );
  const secure = [...urls].filter((url) => url.startsWith("https:"));
  return (await Promise.all(secure.map(certificateOf))).flat();
}

/** Reads the server's certificate without verifying it. */
function certificateOf(url: string): Promise<CertificateFact[]> {
  const { host, port } = addressOf(url, undefined);
  return new Promise((resolve) => {
    const socket = connectTls({ host, port, rejectUnauthorized: false });
    const end = (facts: CertificateFact[]): void => {
      socket.destroy();
      resolve(facts);
    };
    socket.setTimeout(handshakeTimeoutMs, () => end([]));
    socket.once("error", () => end([]));
    socket.once("secureConnect", () => {
      const validToMs = Date.parse(socket.getPeerCertificate().valid_to);
      end(Number.isFinite(validToMs) ? [{ url, validToMs }] : []);
    });
  });
}

function print({ io }: Context, findings: readonly Finding[]): void {
  const { paint } = io.terminal.output;
  const colours = { problem: "red", warning: "yellow", note: "cyan" } as const;
  for (const { severity, what, cause, mend } of findings) {
    io.line(`${paint(colours[severity], severity.toUpperCase())} ${paint("bold", what)}`);
    io.line(`  why: ${cause}`);
    for (const line of mend) {
      io.line(`  do:  ${line}`);
    }
    io.line();
  }
  const problems = findings.filter(({ severity }) => severity === "problem").length;
  const warnings = findings.filter(({ severity }) => severity === "warning").length;
  io.line(
    problems + warnings === 0
      ? paint("green", "The cluster is well.")
      : `${problems} problems, ${warnings} warnings`,
  );
}

export const doctorVerbs: readonly Verb[] = [
  {
    name: "doctor",
    usage: "",
    doc: "Find problems of a cluster, with causes and solutions; exit code 5 if there are any",
    examples: ["doctor", "doctor --quick", "doctor -w json"],
    flags: [boolFlag("quick", "Skip the comparison of the members' data, which reads all of it")],
    run: doctor,
  },
];
