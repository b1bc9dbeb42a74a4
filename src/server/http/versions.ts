// The versions that a member reports, as JSON and in its metrics.

import type { MetricsRegistry } from "../../base/index.ts";
import type { HttpReply } from "../../net/http2/contract.ts";
import { jsonReply } from "../../net/http/index.ts";

export interface HttpVersions {
  /** The etcd version that this server reports, e.g. "3.6.7". */
  readonly etcdServer: string;
  readonly etcdCluster: string;
  readonly storage: string;
  readonly quorate: string;
}

export function versionReply({
  etcdServer,
  etcdCluster,
  storage,
  quorate,
}: HttpVersions): HttpReply {
  return jsonReply({ etcdserver: etcdServer, etcdcluster: etcdCluster, storage, quorate });
}

export function registerVersions(registry: MetricsRegistry, versions: HttpVersions): void {
  registry
    .gaugeFamily("etcd_server_version", "The etcd version that this server reports.", [
      "server_version",
    ])
    .with(versions.etcdServer)
    .set(1);
  registry
    .gaugeFamily("etcd_cluster_version", "The version of the cluster.", ["cluster_version"])
    // Two numbers here, three everywhere else: as in etcd.
    .with(versions.etcdCluster.split(".").slice(0, 2).join("."))
    .set(1);
  registry
    .gaugeFamily("quorate_version", "The version of Quorate.", ["version"])
    .with(versions.quorate)
    .set(1);
}
