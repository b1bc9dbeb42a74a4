// npm run bench: Quorate beside etcd, redis-server, memcached and DynamoDB emulators in one run.
//
// All of a kind run at the same time and alternate, row by row and round by round. The figures are
// medians of rounds, and what counts is their ratio. Without an `etcd` on the PATH only those of
// Quorate are printed.
//
//   npm run bench -- --nodes=3 --rounds=5 --seconds=2 --rows="put, 100,range" --keys=100000 --json
//
// `--rows` takes names of rows, and words that names have. Without it h2load checks the figures,
// and three groups follow, which `--rows` chooses by these names: `Redis`, with Memcached
// (redis/comparison.ts), `Kvrocks` (redis/beyond-memory.ts) and `DynamoDB` (dynamodb/comparison.ts).
// `--all` adds the rows with a million keys and a restart (storage/million.ts), large deletions and
// many leases (storage/bulk.ts), the comparison with what is possible (etcd/limits.ts) and the
// curves (etcd/scaling.ts):
// some 50 minutes. `npm run bench:docs` does that, and report.ts puts the results into the docs.

import { execFileSync } from "node:child_process";
import { mkdir, writeFile } from "node:fs/promises";
import { cpus, totalmem } from "node:os";
import { dirname } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { quorateVersion } from "../src/server/index.ts";
import { readArguments } from "../test/support/read-arguments.ts";
import { measureBulk } from "./storage/bulk.ts";
import { measureDynamoDb } from "./dynamodb/comparison.ts";
import { peerVersions } from "./dynamodb/peers.ts";
import { clientRows } from "./etcd/client-rows.ts";
import { measureBeyondMemory } from "./redis/beyond-memory.ts";
import { measureProtocols, redisVersion } from "./redis/comparison.ts";
import { kvrocksVersion } from "./redis/kvrocks-server.ts";
import { firstPuts, firstWatches, measureFirstSeconds } from "./etcd/first-seconds.ts";
import { measureLimits, withH2load } from "./etcd/limits.ts";
import { measure, type RowFigures, systemNames, withSystems } from "./harness/measure.ts";
import { measureMillion } from "./storage/million.ts";
import type { Options, Results } from "./harness/results.ts";
import { type Row, rows } from "./etcd/rows.ts";
import { measureScaling } from "./etcd/scaling.ts";
import { measureSecured, securedRows } from "./etcd/secured.ts";
import { etcdVersion, type System } from "./harness/systems.ts";
import { printTable } from "./harness/table.ts";

function readOptions(): Options {
  const { values } = parseArgs({
    options: {
      nodes: { type: "string", default: "1,3" },
      rounds: { type: "string", default: "5" },
      seconds: { type: "string", default: "2" },
      keys: { type: "string", default: "100000" },
      rows: { type: "string", default: "" },
      "large-keys": { type: "string", default: "1000000" },
      all: { type: "boolean", default: false },
      json: { type: "boolean", default: false },
      out: { type: "string", default: "" },
    },
  });
  return {
    nodes: values.nodes.split(",").map(Number),
    rounds: Number(values.rounds),
    seconds: Number(values.seconds),
    keys: Number(values.keys),
    // A comma inside a name has a space behind it.
    only: values.rows === "" ? [] : values.rows.split(/,(?! )/),
    largeKeys: Number(values["large-keys"]),
    all: values.all,
    json: values.json,
    out: values.out,
  };
}

const groups = ["Redis", "Kvrocks", "DynamoDB"] as const;

function wants({ only }: Options, group: (typeof groups)[number]): boolean {
  return only.length === 0 || only.includes(group);
}

/** What a client costs is another question than what a store does: asked only by name. */
function chosenRows(only: readonly string[]): readonly Row[] {
  const known = [...rows, ...securedRows, ...(only.length === 0 ? [] : clientRows)];
  const isNamed = (part: string): boolean => known.some(({ name }) => name === part);
  const chosen = known.filter(
    ({ name }) =>
      only.length === 0 ||
      only.some((part) => (isNamed(part) ? name === part : name.includes(part))),
  );
  if (chosen.length === 0 && !groups.some((group) => only.includes(group))) {
    const names = [...known.map(({ name }) => name), ...groups];
    throw new Error(`no such row; there are: ${names.join(", ")}`);
  }
  if (only.includes("Kvrocks") && kvrocksVersion() === undefined) {
    throw new Error("kvrocks is not on the PATH");
  }
  return chosen;
}

function describeVersion(): string {
  const options = { cwd: import.meta.dirname, encoding: "utf8" } as const;
  const commit = execFileSync("git", ["rev-parse", "--short=8", "HEAD"], options).trim();
  return `${quorateVersion()} (${commit})`;
}

function describeMachine(options: Options, hasEtcdRows: boolean): string {
  const { model } = cpus()[0] ?? { model: "unknown processor" };
  const peers = [
    ...(hasEtcdRows && systemNames.includes("etcd")
      ? [etcdVersion().replace(" Version:", "")]
      : []),
    ...(wants(options, "Redis") && redisVersion() ? [`Redis ${redisVersion()}`] : []),
    ...(wants(options, "Kvrocks") && kvrocksVersion() ? [`Kvrocks ${kvrocksVersion()}`] : []),
    ...(wants(options, "DynamoDB") ? [...peerVersions()].map((peer) => peer.join(" ")) : []),
  ];
  const beside = peers.length === 0 ? "" : `, beside ${peers.join(", ")}`;
  const memory = Math.round(totalmem() / 2 ** 30);
  return (
    `${cpus().length} cores (${model.trim()}), ${memory} GiB, Node.js ${process.version}${beside}; ` +
    `medians of ${options.rounds} rounds of ${options.seconds} s.`
  );
}

async function main(): Promise<void> {
  const options = readArguments(readOptions);
  const chosen = readArguments(() => chosenRows(options.only));
  const secured = chosen.filter((row) => securedRows.includes(row));
  const plain = chosen.filter((row) => !securedRows.includes(row));
  const figures: RowFigures[] = [];
  const resident: Record<string, number> = {};
  for (const nodes of options.nodes) {
    const measureAll = async (systems: readonly System[]): Promise<void> => {
      for (const row of plain) {
        figures.push(...(await measure(row, systems, options)));
      }
      for (const system of systems) {
        resident[`${system.name}, ${nodes} nodes`] = system.usage().residentBytes;
      }
    };
    if (plain.length > 0) {
      await withSystems(nodes, options.keys, measureAll);
    }
    if (secured.length > 0) {
      figures.push(...(await measureSecured(secured, nodes, options)));
    }
    if (options.only.length === 0) {
      figures.push(...(await measureFirstSeconds(firstPuts, nodes, options.rounds)));
    }
    if (options.only.length === 0 && nodes === 3) {
      figures.push(...(await measureFirstSeconds(firstWatches, nodes, options.rounds)));
    }
  }
  const large = options.all
    ? await measureMillion(3, { ...options, keys: options.largeKeys })
    : undefined;
  const results: Results = {
    version: describeVersion(),
    machine: describeMachine(options, chosen.length > 0),
    options,
    figures: [...figures, ...(large?.figures ?? [])],
    resident,
    stores: large?.stores ?? [],
    bulk: options.all ? await measureBulk(options.rounds) : [],
    protocols: [
      ...(wants(options, "Redis") ? await measureProtocols(options) : []),
      ...(wants(options, "Kvrocks") && kvrocksVersion() ? await measureBeyondMemory(options) : []),
      ...(wants(options, "DynamoDB") ? await measureDynamoDb(options) : []),
    ],
    limits: options.all
      ? await measureLimits(options.rounds, options.seconds)
      : { log: [], h2load: options.only.length === 0 ? await withH2load() : undefined },
    scaling: options.all ? await measureScaling(options, options.largeKeys) : [],
  };
  const text = `${JSON.stringify(results, undefined, 2)}\n`;
  if (options.out !== "") {
    await mkdir(dirname(options.out), { recursive: true });
    await writeFile(options.out, text);
  }
  if (options.json) {
    process.stdout.write(text);
    return;
  }
  process.stdout.write(`${results.machine}\n\n`);
  printTable(results);
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? "").href) {
  await main();
}
