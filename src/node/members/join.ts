// Queries the other members before the first start, over HTTP on their peer ports, as in etcd. A
// member that was added to a running cluster learns its id. A member that is known to have had data
// is refused.

import { type IncomingMessage, request } from "node:http";
import { DecodeError, idToHex, StorageError, toClusterId, toMemberId } from "../../base/index.ts";
import type { ClusterId, MemberId } from "../../base/index.ts";
import { hostAndPort, type PeerTransport } from "../../peer/index.ts";
import type { Member } from "../handle.ts";
import { isPublished } from "../../state/membership/index.ts";
import { DataLostError } from "./member-errors.ts";

const askTimeoutMs = 5_000;
/** A new cluster begins without the members that do not answer within this. */
const askFounderTimeoutMs = 1_000;
/** Longest member list taken. */
const replyBytesMax = 1024 * 1024;

export interface RunningCluster {
  readonly clusterId: ClusterId;
  readonly members: readonly Member[];
  /** The member that was added under these peer URLs. */
  readonly self: MemberId;
}

/**
 * Asks the members at `peerUrls` in turn. Throws StorageError, with a message for the operator,
 * when none answers or none knows this member.
 */
export async function findCluster(
  peerUrls: readonly string[],
  ownPeerUrls: readonly string[],
  transport: PeerTransport,
): Promise<RunningCluster> {
  const others = peerUrls.filter((url) => !ownPeerUrls.includes(url));
  const failures: string[] = [];
  const own = ownPeerUrls.toSorted().join(",");
  const started = new Set<MemberId>();
  let clusterId: ClusterId | undefined;
  for (const url of others) {
    try {
      const cluster = await fetchMembers(url, transport, askTimeoutMs);
      const self = cluster.members.find((member) => member.peerUrls.toSorted().join(",") === own);
      clusterId = cluster.clusterId;
      // One that lags behind does not know this member yet, or knows the one that it replaces.
      if (self !== undefined && isPublished(self)) {
        started.add(self.id);
      } else if (self !== undefined && !started.has(self.id)) {
        return { ...cluster, self: self.id };
      }
    } catch (error) {
      failures.push(`${url}: ${reasonOf(error)}`);
    }
  }
  if (started.size > 0) {
    throw new DataLostError("diskLost");
  }
  if (clusterId !== undefined) {
    throw new StorageError(
      `cluster ${idToHex(clusterId)} has no member with the peer URLs ${own}: add it first ` +
        "(member add), with exactly these URLs",
    );
  }
  throw new StorageError(
    `could not fetch cluster information from peer URLs: could not retrieve cluster information ` +
      `from the given URLs (${failures.join("; ") || "no other member is named"})`,
  );
}

/**
 * Asks the other founders of `planned`. Throws DataLostError when one knows that this member has
 * had data, and StorageError when it should join a running cluster instead. Whoever cannot be
 * reached is not waited for.
 */
export async function checkIsNew(planned: RunningCluster, transport: PeerTransport): Promise<void> {
  const urls = planned.members.flatMap(({ id, peerUrls }) => (id === planned.self ? [] : peerUrls));
  const answers = await Promise.all(
    urls.map((url) => fetchMembers(url, transport, askFounderTimeoutMs).catch(() => [])),
  );
  const running = answers.flat().filter(({ members }) => members.some(isPublished));
  const known = running.flatMap(({ members }) => members);
  if (known.some((member) => member.id === planned.self && isPublished(member))) {
    throw new DataLostError("diskLost");
  }
  running.forEach((cluster) => checkNeedNotJoin(planned, cluster));
}

/** Two members that found a cluster by mistake are a majority of it, and serve an empty store. */
function checkNeedNotJoin(
  planned: RunningCluster,
  { clusterId, members }: Omit<RunningCluster, "self">,
): void {
  const ownUrls = planned.members.find(({ id }) => id === planned.self)?.peerUrls ?? [];
  const listed = members.find(({ peerUrls }) => peerUrls.some((url) => ownUrls.includes(url)));
  const cluster = `cluster ${idToHex(clusterId)}`;
  if (listed !== undefined && listed.id !== planned.self && !isPublished(listed)) {
    throw new StorageError(
      `this member was added to the running ${cluster}: start it with ` +
        "--initial-cluster-state=existing",
    );
  }
  // The same id means the same peer URLs and token.
  const founder = members.find(
    (member) => isPublished(member) && planned.members.some(({ id }) => id === member.id),
  );
  if (clusterId !== planned.clusterId && founder !== undefined) {
    throw new StorageError(
      `${founder.name} already runs in ${cluster}, which began with another --initial-cluster. To ` +
        "join it, use quoratectl member add and --initial-cluster-state=existing. To begin a " +
        "separate cluster, give it another --initial-cluster-token",
    );
  }
}

/** The peer URLs that the members at `urls` have for `id`. */
export async function askForPeerUrls(
  urls: readonly string[],
  id: MemberId,
  clusterId: ClusterId,
  transport: PeerTransport,
): Promise<string[]> {
  const answers = await Promise.all(
    urls.map((url) => fetchMembers(url, transport, askFounderTimeoutMs).catch(() => [])),
  );
  const members = answers
    .flat()
    .flatMap((each) => (each.clusterId === clusterId ? each.members : []));
  return [...new Set(members.flatMap((member) => (member.id === id ? member.peerUrls : [])))];
}

async function fetchMembers(
  url: string,
  transport: PeerTransport,
  timeoutMs: number,
): Promise<Pick<RunningCluster, "clusterId" | "members">> {
  const reply = await get(url, "/members", transport, timeoutMs);
  if (reply.statusCode !== 200) {
    reply.destroy();
    throw new Error(`HTTP status ${reply.statusCode}`);
  }
  const clusterId = parseClusterId(reply.headers["x-etcd-cluster-id"]);
  return { clusterId, members: parseMembers(await textOf(reply)) };
}

/** GET on a socket of the transport, which brings TLS where the URL asks for it. */
function get(
  url: string,
  path: string,
  transport: PeerTransport,
  timeoutMs: number,
): Promise<IncomingMessage> {
  const { host, port } = hostAndPort(url);
  return new Promise((resolve, reject) => {
    const sent = request(
      {
        host,
        port,
        path,
        signal: AbortSignal.timeout(timeoutMs),
        createConnection: () => {
          const socket = transport.connect(url, () => undefined);
          // It may have failed already, before the request listens to it.
          socket.once("error", reject);
          return socket;
        },
      },
      resolve,
    );
    sent.once("error", reject);
    sent.end();
  });
}

async function textOf(reply: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of reply as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > replyBytesMax) {
      throw new Error("the answer is too long");
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString("utf8");
}

/** The header that names the cluster, in hexadecimal. Throws DecodeError. */
export function parseClusterId(header: string | readonly string[] | undefined): ClusterId {
  if (typeof header !== "string" || !/^[0-9a-f]{1,16}$/.test(header)) {
    throw new DecodeError("the answer does not name its cluster");
  }
  return toClusterId(BigInt(`0x${header}`));
}

/** The member list of `/members`. Throws DecodeError. */
export function parseMembers(text: string): Member[] {
  // etcd writes ids as numbers of 64 bits, which JSON.parse would round.
  const exact = text.replace(/"id":\s*(\d+)/g, '"id":"$1"');
  let rows: unknown;
  try {
    rows = JSON.parse(exact);
  } catch (error) {
    throw new DecodeError("the member list is no JSON", { cause: error });
  }
  if (!Array.isArray(rows)) {
    throw new DecodeError("the member list is no list");
  }
  return rows.map(parseMember);
}

function parseMember(row: unknown): Member {
  const fields = new Map(Object.entries(row ?? {}));
  const id = fields.get("id");
  const name = fields.get("name") ?? "";
  const peerUrls = fields.get("peerURLs") ?? [];
  const clientUrls = fields.get("clientURLs") ?? [];
  const isLearner = fields.get("isLearner") ?? false;
  if (
    typeof id !== "string" ||
    !/^\d{1,20}$/.test(id) ||
    BigInt(id) >= 2n ** 64n ||
    typeof name !== "string" ||
    !isTextList(peerUrls) ||
    !isTextList(clientUrls) ||
    typeof isLearner !== "boolean"
  ) {
    throw new DecodeError("the member list has a member that is not understood");
  }
  return { id: toMemberId(BigInt(id)), name, peerUrls, clientUrls, isLearner };
}

function isTextList(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((each) => typeof each === "string");
}

function reasonOf(error: unknown): string {
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error;
  return cause instanceof Error ? cause.message : String(cause);
}
