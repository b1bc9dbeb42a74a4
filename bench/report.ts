// Writes docs/reference/benchmarks.md, its plots and the README's table from the recorded runs.
//
//   node bench/report.ts [run.json]
//
// A given run, as `npm run bench -- --out=run.json` writes it, is recorded first. Each row comes
// from the latest run that has it, together with its peer's figure.

import { readFile, writeFile } from "node:fs/promises";
import { page, table } from "../scripts/reference/markdown.ts";
import { dynamoDbRow } from "./dynamodb/comparison.ts";
import { plotSvg } from "./harness/plot.ts";
import type { Results } from "./harness/results.ts";
import { plots } from "./etcd/scaling.ts";

const docs = new URL("../docs/", import.meta.url);
const recorded = new URL("performance/results.json", docs);
const mib = 1024 * 1024;

async function readJson<T>(path: string | URL): Promise<T> {
  return JSON.parse(await readFile(path, "utf8")) as T;
}

/** Oldest first. */
const runs = await readJson<Results[]>(recorded);
if (process.argv[2] !== undefined) {
  runs.push(await readJson<Results>(process.argv[2]));
}
const used = new Set<Results>();

/** The latest row of each name, in the order in which the names were first measured. */
function latest<Row>(
  rowsOf: (run: Results) => readonly Row[],
  nameOf: (row: Row) => string,
): (Row & { readonly run: Results })[] {
  const all = runs.flatMap((run) => rowsOf(run).map((row) => ({ ...row, run })));
  const rows = [...new Map(all.map((row) => [nameOf(row), row])).values()];
  rows.forEach(({ run }) => used.add(run));
  return rows;
}

const whole = (value: number): string => Math.round(value).toLocaleString("en");
const times = (ratio: number): string => `${ratio.toFixed(ratio < 1 ? 2 : 1)}x`;

const etcdRows = latest(
  ({ figures }) =>
    Map.groupBy(figures, ({ row, nodes, keys }) => `${row} ${nodes} ${keys}`)
      .values()
      .flatMap((pair) => {
        const [own, peer] = ["quorate", "etcd"].map((name) =>
          pair.find(({ system }) => system === name),
        );
        return own && peer ? [{ ...own, peer, ratio: own.perSecond / peer.perSecond }] : [];
      })
      .toArray(),
  ({ row, nodes, keys }) => `${row} ${nodes} ${keys}`,
);
const protocolRows = latest(
  ({ protocols }) => protocols,
  ({ row, peer }) => `${row} ${peer}`,
);

/** Of DynamoDB, those that some run has measured, the fastest first. */
const emulators = ["dynoxide", "dynalite"].filter((name) =>
  protocolRows.some(({ peer }) => peer === name),
);

function besideEtcd(members: number): string {
  return table(
    ["Row", "Keys", "Ratio", "Per second", "p99, ms", "CPU per request, µs", "Version"],
    etcdRows
      .filter(({ nodes }) => nodes === members)
      .map((own) => [
        own.row,
        whole(own.keys),
        times(own.ratio),
        `${whole(own.perSecond)} / ${whole(own.peer.perSecond)}`,
        `${own.p99Ms.toFixed(1)} / ${own.peer.p99Ms.toFixed(1)}`,
        `${own.cpuSecondsPerMillion.toFixed(1)} / ${own.peer.cpuSecondsPerMillion.toFixed(1)}`,
        own.run.version,
      ]),
  );
}

function besidePeer(name: string): string {
  const rows = protocolRows.filter(({ peer }) => peer === name);
  const sizes = ["One member", "Three members"].slice(0, rows[0]?.perSecond.length);
  return table(
    ["Row", ...sizes, `${name}, per second`, "Version"],
    rows.map(({ row, peerPerSecond, perSecond, run }) => [
      row,
      ...perSecond.map((rate) => `${times(rate / peerPerSecond)} (${whole(rate)})`),
      whole(peerPerSecond),
      run.version,
    ]),
  );
}

function largeStores(): string {
  const stores = latest(
    (run) => run.stores,
    ({ system }) => system,
  );
  return table(
    ["System", "Members", "Keys", "Filled", "After load", "Restarted", "Restart, s", "Version"],
    stores.map((store) => [
      store.system,
      store.nodes,
      whole(store.keys),
      ...[store.residentFilled, store.residentUsed, store.residentRestarted].map(
        (bytes) => `${whole(bytes / mib)} MiB`,
      ),
      store.restartSeconds.toFixed(1),
      store.run.version,
    ]),
  );
}

function bulkCosts(): string {
  const rows = latest(
    ({ bulk }) => bulk,
    ({ row }) => row,
  );
  return table(
    ["Row", "Quorate", "etcd", "Version"],
    rows.map(({ row, medians, run }) => [
      row,
      ...[medians.quorate, medians.etcd].map((value) => (value === undefined ? "" : whole(value))),
      run.version,
    ]),
  );
}

function logShares(): string {
  const rows = latest(
    ({ limits }) => limits.log,
    ({ inFlight }) => String(inFlight),
  );
  return table(
    ["In flight", "Puts per second", "Entries per write", "Log alone, per second", "Version"],
    rows.map(({ inFlight, putsPerSecond, entriesPerWrite, logEntriesPerSecond, run }) => [
      ...[inFlight, putsPerSecond, entriesPerWrite, logEntriesPerSecond].map(whole),
      run.version,
    ]),
  );
}

/** Writes the plots, and returns the Markdown that shows them. */
async function drawPlots(): Promise<string[]> {
  const measured = latest(
    ({ scaling }) =>
      [...Map.groupBy(scaling, ({ plot }) => plot)].map(([plot, points]) => ({ plot, points })),
    ({ plot }) => plot,
  );
  const blocks: string[] = [];
  for (const { plot, title, x, y } of plots) {
    const { points = [], run } = measured.find((each) => each.plot === plot) ?? {};
    const lines = [...Map.groupBy(points, ({ system }) => system)].map(([name, own]) => ({
      name,
      points: own.map((point) => ({ x: point.x, y: point.perSecond })),
    }));
    await writeFile(new URL(`performance/${plot}.svg`, docs), plotSvg({ title, x, y, lines }));
    blocks.push(`By ${x}, version ${run?.version}:`, `![${title}](../performance/${plot}.svg)`);
  }
  return blocks;
}

/** Titles in the README, and their rows. */
const headlineRows = {
  "etcd put, 100 in flight": "put, 100",
  "etcd linearizable read, 100 in flight": "linearizable range, 100",
  "Redis `SET`, 50 clients": "Redis set, 50 clients",
  "The same, beside Redis with two replicas and `WAITAOF`": "Redis set on a majority, 50 clients",
  "Redis `GET`, 50 clients": "Redis get, 50 clients",
  "Redis `GET`, 1 client": "Redis get, 1 client",
  "Redis scripts: BullMQ jobs done": "jobs of BullMQ, done",
  "Memcached `set`, 50 clients": "Memcached set, 50 clients",
  ...Object.fromEntries(
    (emulators.length === 0 ? [] : ["PutItem", "GetItem"]).map((operation) => [
      `DynamoDB \`${operation}\`, 50 clients, beside ${emulators[0]}`,
      dynamoDbRow(operation),
    ]),
  ),
};

function headline(): string {
  const cells = [
    ...etcdRows.filter(({ keys, run }) => keys === run.options.keys),
    ...protocolRows
      .filter(({ peer }) => peer !== emulators[1])
      .flatMap(({ row, perSecond, peerPerSecond, run }) =>
        perSecond.map((rate, at) => ({
          row,
          nodes: at === 0 ? 1 : 3,
          ratio: rate / peerPerSecond,
          run,
        })),
      ),
  ];
  const rows = Object.entries(headlineRows).map(([title, name]) => {
    const own = [1, 3].map((members) => {
      const cell = cells.find(({ row, nodes }) => row === name && nodes === members);
      if (cell === undefined) {
        throw new Error(`no run has the row "${name}" for ${members} members`);
      }
      return cell;
    });
    return [title, ...own.map(({ ratio }) => times(ratio))];
  });
  return table(["Throughput relative to the original", "1 member", "3 members"], rows);
}

const blocks = [
  "[Performance](../performance.md) has the method. A ratio is Quorate's rate divided by its " +
    "peer's in the same run. The version is Quorate's, and names the [run](#runs).",
  "## Beside etcd",
  "Pairs are Quorate / etcd. The number in a row's name is that of the requests in flight.",
  ...["### Three members", besideEtcd(3), "### One member", besideEtcd(1)],
  ...["## Beside Redis", besidePeer("redis-server")],
  "## Beside Redis with two replicas",
  "Its clients send `WAITAOF 1 1 0` behind each write or pipeline. Compare it with three members.",
  besidePeer("replicated redis-server"),
  "## Beyond memory, beside Kvrocks",
  "Two million expiring keys, 256 MiB of cache, and synced writes.",
  besidePeer("kvrocks"),
  ...["## Beside Memcached", besidePeer("memcached")],
  ...emulators.flatMap((name) => [
    `## DynamoDB's API beside ${name}`,
    `${name} keeps its data in memory alone. Items have 300 bytes.`,
    besidePeer(name),
  ]),
  ...["## Memory and restarts", "Resident memory of the largest member.", largeStores()],
  ...["## Large deletions and many leases", "One member. Less is better.", bulkCosts()],
  ...["## Beside the log alone", "One member, and its log with equal batches.", logShares()],
  ...["## Scaling", ...(await drawPlots())],
];
const kept = runs.filter((run) => used.has(run));
const setups = kept.map(({ version, machine }) => [version, machine]);
await writeFile(
  new URL("reference/benchmarks.md", docs),
  page("Benchmarks", "node bench/report.ts", [
    ...blocks,
    "## Runs",
    table(["Version", "Setup"], setups),
  ]),
);
await writeFile(recorded, `${JSON.stringify(kept, undefined, 2)}\n`);

const readme = new URL("../README.md", import.meta.url);
const marked = /(?<=<!-- bench:headline -->\n).*(?=<!-- \/bench:headline -->)/s;
await writeFile(readme, (await readFile(readme, "utf8")).replace(marked, `\n${headline()}\n\n`));
