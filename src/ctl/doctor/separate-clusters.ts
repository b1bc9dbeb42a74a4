// Detects endpoints that belong to different clusters. Each cluster may be healthy, and after a
// restore with the default flags they even have the same ids.

import { idToHex } from "../../base/index.ts";
import type { Context } from "../command-line/context.ts";
import type { Finding } from "./finding.ts";

export async function checkSeparateClusters(context: Context): Promise<Finding[]> {
  if (context.endpoints.length < 2 || (await endpointsByCluster(context)).length < 2) {
    return [];
  }
  // The members may have changed between two of the first answers.
  const groups = await endpointsByCluster(context);
  if (groups.length < 2) {
    return [];
  }
  const named = groups.map((group) => group.join(", ")).join("; ");
  return [
    {
      severity: "problem",
      what: `the endpoints belong to ${groups.length} separate clusters: ${named}`,
      cause:
        "members were started or restored without the others in --initial-cluster, or " +
        "--endpoints is wrong",
      mend: [
        "quoratectl --endpoints=ENDPOINT member list, for each of them",
        "save a backup of each cluster, keep one, and add the other members to it anew",
      ],
    },
  ];
}

/** Without those that cannot tell their current members. */
async function endpointsByCluster(context: Context): Promise<string[][]> {
  const answers = await Promise.all(
    context.endpoints.map(async (endpoint) => ({
      endpoint,
      cluster: await clusterAt(context, endpoint).catch(() => undefined),
    })),
  );
  const groups = new Map<string, string[]>();
  for (const { endpoint, cluster } of answers) {
    if (cluster !== undefined) {
      groups.set(cluster, [...(groups.get(cluster) ?? []), endpoint]);
    }
  }
  return [...groups.values()];
}

/** A fingerprint that is the same on all members of a cluster. */
async function clusterAt(context: Context, endpoint: string): Promise<string> {
  const client = context.connectTo([endpoint]);
  try {
    const { header, members } = await client.memberList({ linearizable: true });
    const listed = members.map(({ id, name, clientUrls }) =>
      [idToHex(id), name, ...clientUrls].join(" "),
    );
    return [idToHex(header?.clusterId ?? 0n), ...listed.sort()].join("\n");
  } finally {
    client.close();
  }
}
