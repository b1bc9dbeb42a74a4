// Collects status and metrics from all members in parallel, for top and doctor. An unreachable
// member is part of the result.

import { MetricsText } from "../../base/index.ts";
import type { Client } from "../../client/transport/index.ts";
import type { Member, StatusResponse } from "../../wire/index.ts";
import type { Context } from "../command-line/context.ts";
import { orFail, textOf } from "../command-line/failure.ts";
import { metricsReply } from "./member-metrics.ts";

/** A member and its endpoint. */
export interface MemberAddress {
  readonly id: bigint;
  readonly name: string;
  readonly isLearner: boolean;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  /** Empty for a member that has not started yet. */
  readonly endpoint: string;
}

/** One reading of a member. */
export interface MemberReading {
  readonly member: MemberAddress;
  readonly atMs: number;
  /** Undefined where it does not answer; `failure` says why. */
  readonly status: StatusResponse | undefined;
  readonly failure: string;
  /** Another member answers at its address, so nothing is known of it. */
  readonly isHidden: boolean;
  /** How long its status took. */
  readonly tookMs: number;
  readonly metrics: MetricsText | undefined;
  /** Why a member that answers has no metrics. */
  readonly metricsFailure: string;
  /** Its clock minus ours, by the Date header of its reply. */
  readonly clockOffsetMs: number | undefined;
}

/** All members, through whichever endpoint answers. */
export async function membersOf(context: Context): Promise<MemberAddress[]> {
  const { members } = await orFail(context.client.memberList({}));
  const listed = members.map((each) => ({
    ...addressOf(each),
    endpoint: endpointOf(context, each),
  }));
  const endpoints = listed.map(({ endpoint }) => endpoint).filter((endpoint) => endpoint !== "");
  return new Set(endpoints).size === endpoints.length ? listed : disambiguate(context, listed);
}

/** Members that advertise the same address may be reachable at the user's endpoints. */
async function disambiguate(
  context: Context,
  members: readonly MemberAddress[],
): Promise<MemberAddress[]> {
  const named = await askEndpoints(context);
  return members.map((member) => ({
    ...member,
    endpoint: named.find(({ memberId }) => memberId === member.id)?.endpoint ?? member.endpoint,
  }));
}

/** The member at an endpoint, or why none replies. */
interface EndpointAnswer {
  readonly endpoint: string;
  readonly memberId?: bigint | undefined;
  readonly failure?: string;
}

/** Queries the user's endpoints. */
export function askEndpoints({ client, endpoints }: Context): Promise<EndpointAnswer[]> {
  return Promise.all(
    endpoints.map((endpoint) =>
      client.status(endpoint).then(
        ({ header }) => ({ endpoint, memberId: header?.memberId }),
        (error: unknown) => ({ endpoint, failure: reasonOf(textOf(error)) }),
      ),
    ),
  );
}

function addressOf({
  id,
  name,
  isLearner,
  peerUrls,
  clientUrls,
}: Member): Omit<MemberAddress, "endpoint"> {
  return { id, name, isLearner, peerUrls, clientUrls };
}

/** Prefers the user's endpoint for a member, since the advertised one may be unreachable. */
function endpointOf(context: Context, { clientUrls }: Member): string {
  const bare = (url: string): string => url.replace(/^\w+:\/\//, "").replace(/\/$/, "");
  const own = context.endpoints.find((named) =>
    clientUrls.some((url) => bare(url) === bare(named)),
  );
  return own ?? clientUrls[0] ?? "";
}

export async function readMembers(
  context: Context,
  client: Client,
  members: readonly MemberAddress[],
): Promise<MemberReading[]> {
  return Promise.all(members.map((member) => readMember(context, client, member)));
}

async function readMember(
  context: Context,
  client: Client,
  member: MemberAddress,
): Promise<MemberReading> {
  const startedMs = performance.now();
  const nothing = {
    metrics: undefined,
    metricsFailure: "",
    clockOffsetMs: undefined,
    status: undefined,
    isHidden: false,
  };
  if (member.endpoint === "") {
    return { ...nothing, member, atMs: startedMs, tookMs: 0, failure: "it has not started yet" };
  }
  try {
    const status = await client.status(member.endpoint);
    const tookMs = performance.now() - startedMs;
    if (status.header?.memberId !== member.id) {
      const failure = "another member answers at its address";
      return { ...nothing, member, atMs: startedMs, tookMs, failure, isHidden: true };
    }
    const said = await metricsReply(context.connection, member.endpoint).then(
      ({ text, clockOffsetMs }) => ({ metrics: new MetricsText(text), clockOffsetMs }),
      (error: unknown) => ({ metricsFailure: textOf(error) }),
    );
    return { ...nothing, ...said, member, atMs: performance.now(), status, failure: "", tookMs };
  } catch (error) {
    const tookMs = performance.now() - startedMs;
    return { ...nothing, member, atMs: startedMs, tookMs, failure: reasonOf(textOf(error)) };
  }
}

/** Extracts the cause from a message of grpc-js. */
export function reasonOf(text: string): string {
  const [, reason = text] = /Last error: (?:Error: )?(.*?)\. Resolution note/.exec(text) ?? [];
  return reason;
}

/** Undefined for etcd, and without metrics. */
export function quorateVersionOf({ metrics }: MemberReading): string | undefined {
  return metrics?.label("quorate_version", "version");
}

/** The member's name, or else its address. */
export function titleOf({ name, endpoint, id }: MemberAddress): string {
  return name || endpoint || BigInt.asUintN(64, id).toString(16);
}
