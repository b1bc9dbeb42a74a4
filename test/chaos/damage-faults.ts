// One bit flipped in a file of a stopped member. It must be found, at the start or when what it
// hit is read, and never be served; the member is then replaced and refilled from the others.

import { open, readdir } from "node:fs/promises";
import { join } from "node:path";
import type { Rng } from "../../src/base/index.ts";
import { readSegmentStart, scanSegment } from "../../src/storage/index.ts";
import { Violation, demand } from "../sim/violation.ts";
import type { ChaosMember } from "./cluster.ts";
import { MemberEnded, pick, shuffled } from "./faults.ts";
import type { Fault, FaultContext } from "./faults.ts";

interface Target {
  readonly name: string;
  readonly pattern: RegExp;
  /** Bytes at the end that are left as they are. */
  readonly spareBytes: number;
}

const targets: readonly Target[] = [
  // Not the last write: damage to it looks like a torn one, which is cut, whoever has counted it.
  { name: "damage-wal", pattern: /^wal\/.*\.wal$/, spareBytes: 8 * 1024 },
  { name: "damage-table", pattern: /^state-\d+\/.*\.(ldb|log)$/, spareBytes: 0 },
  { name: "damage-value", pattern: /^state-\d+\/.*\.values$/, spareBytes: 0 },
  { name: "damage-manifest", pattern: /^state-\d+\/(MANIFEST-\d+|CURRENT)$/, spareBytes: 0 },
  { name: "damage-pointer", pattern: /^CURRENT$/, spareBytes: 0 },
];
/** A member whose files hold nothing yet is given time to write, so often. */
const attemptsMax = 5;
/** LevelDB ends the process where a damaged block breaks what it takes for granted. */
const endedByLevel = "leveldb.*: Assertion `.*' failed";
/** What a refusal must tell: what to do. */
const tellsDamage = new RegExp(`member remove|${endedByLevel}`, "i");
/** What an answer must tell that is not given because of damage. */
const tellsLoss = new RegExp(`corrupt|damage|checksum|DATA_LOSS|${tellsDamage.source}`, "i");

async function filesIn(directory: string, pattern: RegExp): Promise<string[]> {
  const entries = await readdir(directory, { recursive: true });
  return entries.filter((name) => pattern.test(name)).sort();
}

function endOfData(bytes: Uint8Array): number {
  return bytes.findLastIndex((byte) => byte !== 0) + 1;
}

/** In a reused segment of the log, stale bytes follow them. */
function endOfRecords(bytes: Uint8Array): number {
  const start = readSegmentStart(bytes, undefined);
  if (start.kind !== "used") {
    return 0;
  }
  const end = scanSegment(bytes, start.header, () => {});
  return end.kind === "damaged" ? end.at : end.position.offset;
}

/**
 * Flips a bit where something is stored, but for the last `spareBytes`; undefined when the file
 * holds nothing.
 */
async function flipBit(rng: Rng, path: string, spareBytes: number): Promise<string | undefined> {
  const file = await open(path, "r+");
  try {
    const bytes = await file.readFile();
    const end = (path.endsWith(".wal") ? endOfRecords(bytes) : endOfData(bytes)) - spareBytes;
    if (end <= 0) {
      return undefined;
    }
    const at = rng.below(end);
    const bit = rng.below(8);
    await file.write(Uint8Array.of((bytes[at] as number) ^ (1 << bit)), 0, 1, at);
    return `bit ${bit} of byte ${at} of ${end}`;
  } finally {
    await file.close();
  }
}

async function damage(context: FaultContext, target: Target): Promise<string> {
  const { cluster, rng } = context;
  const victim = pick(rng, cluster.members);
  context.avoid([victim]);
  let where = await stopAndDamage(context, victim, target);
  for (let attempt = 1; where === undefined && attempt < attemptsMax; attempt++) {
    // Fresh from being replaced: some writes later there is something to damage.
    await victim.process.start();
    await context.audit(victim);
    where = await stopAndDamage(context, victim, target);
  }
  demand(where !== undefined, () => `${victim.name} has nothing that can be damaged`);
  const before = victim.process.log.length;
  const outcome = await judge(context, victim, before);
  // Replaced in any case: damage that nobody has read may be met later, within another fault.
  await victim.process.stop("SIGKILL");
  await cluster.replace(victim);
  return `${victim.name}, ${where}: ${outcome}`;
}

/** Which bit of which file; undefined when those that were looked at hold nothing. */
async function stopAndDamage(
  { rng }: FaultContext,
  victim: ChaosMember,
  { pattern, spareBytes }: Target,
): Promise<string | undefined> {
  const { dataDirectory } = victim.process.options;
  await victim.process.stop(rng.below(2) === 0 ? "SIGTERM" : "SIGKILL");
  const files = await filesIn(dataDirectory, pattern);
  for (const file of shuffled(rng, files)) {
    const bit = await flipBit(rng, join(dataDirectory, file), spareBytes);
    if (bit !== undefined) {
      return `${bit} of ${file}`;
    }
  }
  return undefined;
}

/** "harmless" when nothing that anybody reads is changed; else how the damage was found. */
async function judge(context: FaultContext, victim: ChaosMember, before: number): Promise<string> {
  try {
    await victim.process.start();
  } catch {
    const log = victim.process.log.slice(before);
    demand(
      tellsDamage.test(log),
      () => `${victim.name} does not say why it does not start:\n${log.slice(-2000)}`,
    );
    return `refused: ${lastError(log)}`;
  }
  try {
    await context.audit(victim);
    return "harmless";
  } catch (error) {
    if (error instanceof Violation && !(error instanceof MemberEnded)) {
      throw error;
    }
    const log = `${victim.process.log.slice(before)}\n${String(error)}`;
    demand(
      tellsLoss.test(log),
      () => `${victim.name} failed and does not say why:\n${log.slice(-2000)}`,
    );
    return `found when read: ${lastError(log)}`;
  }
}

/** The message of the last error in a member's log. */
function lastError(log: string): string {
  const messages = [...log.matchAll(/"level":"error".*"msg":"([^"]*)/g)];
  return messages.at(-1)?.[1] ?? log.trim().split("\n").at(-1) ?? "";
}

export const damageFaults: readonly Fault[] = targets.map((target) => ({
  name: target.name,
  gapMsMax: 3_000,
  run: (context) => damage(context, target),
}));
