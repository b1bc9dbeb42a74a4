// DynamoDB's API beside dynalite, and beside dynoxide where that is on the PATH.
//
// Both peers keep their data in memory alone, while Quorate syncs each write and reads
// linearizably. All systems run at the same time and alternate; the figures are medians of rounds.

import { alternate, type Effort } from "../harness/measure.ts";
import { System } from "../harness/systems.ts";
import type { ProtocolFigures } from "../redis/comparison.ts";
import { type Peer, peerVersions, startPeer } from "./peers.ts";
import { encodeRequest, sendAll } from "./raw-clients.ts";
import { fillTable, itemOf, keyOf, plainTable, queryOf, tableName } from "./table.ts";

const clients = 50;
/** More would take dynalite longer to fill than a row takes. */
const itemsMax = 10_000;

/** Stands in the requests that write, and is replaced by a number of as many digits. */
const firstAmount = 100_000_000;

/** The input of each operation, for the number of an item. */
const loads = {
  PutItem: (number: number) => ({
    TableName: tableName,
    Item: { ...itemOf(number), amount: { N: String(firstAmount) } },
  }),
  GetItem: (number: number) => ({ TableName: tableName, Key: keyOf(number) }),
  Query: queryOf,
};

export function dynamoDbRow(operation: string): string {
  return `DynamoDB ${operation}${operation === "Query" ? " of 10 items" : ""}, ${clients} clients`;
}

/** Gives requests for random items. */
function requestsOf(operation: keyof typeof loads, itemCount: number): () => Buffer {
  const requests = Array.from({ length: itemCount }, (_, number) =>
    encodeRequest(operation, loads[operation](number)),
  );
  const pick = (): Buffer => requests[Math.floor(Math.random() * itemCount)] as Buffer;
  if (operation !== "PutItem") {
    return pick;
  }
  // A server may skip a write that changes nothing, so each has another amount.
  const before = '"amount":{"N":"';
  const amountAt = pick().indexOf(before) + before.length;
  let amount = firstAmount;
  return () => {
    const request = Buffer.from(pick());
    request.write(String(amount++), amountAt, "latin1");
    return request;
  };
}

export async function measureDynamoDb({
  keys,
  rounds,
  seconds,
}: Effort): Promise<ProtocolFigures[]> {
  await using running = new AsyncDisposableStack();
  const ports: number[] = [];
  for (const size of [1, 3]) {
    const system = running.adopt(await System.start("quorate", size), (each) => each.stop());
    ports.push(system.leaderPort);
  }
  const peers: Peer[] = [];
  for (const name of peerVersions().keys()) {
    peers.push(running.use(await startPeer(name)));
  }
  ports.push(...peers.map(({ port }) => port));
  const itemCount = Math.min(keys, itemsMax);
  for (const port of ports) {
    await fillTable(port, plainTable, itemCount, itemOf);
  }

  const figures: ProtocolFigures[] = [];
  // Reads come first: they would meet what the writes leave to be done in the background.
  for (const operation of ["GetItem", "Query", "PutItem"] as const) {
    const row = dynamoDbRow(operation);
    process.stderr.write(`${row}\n`);
    const next = requestsOf(operation, itemCount);
    const measureRate = (port: number): Promise<number> => {
      let untilMs: number | undefined;
      return sendAll(port, clients, () => {
        untilMs ??= performance.now() + seconds * 1_000;
        return performance.now() < untilMs ? next() : undefined;
      });
    };
    const [ofOne = 0, ofThree = 0, ...ofPeers] = await alternate(ports, rounds, measureRate);
    for (const [at, { name }] of peers.entries()) {
      const peerPerSecond = ofPeers[at] as number;
      figures.push({ row, peer: name, peerPerSecond, perSecond: [ofOne, ofThree] });
    }
  }
  return figures;
}
