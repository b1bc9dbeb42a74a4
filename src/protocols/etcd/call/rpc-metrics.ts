// Metrics of gRPC calls, under the names that etcd and go-grpc-prometheus use and that dashboards
// expect.

import type { Counter, Histogram, MetricFamily, MetricsRegistry } from "../../../base/index.ts";
import { exponentialBuckets, grpcStatus, type GrpcStatus } from "../../../base/index.ts";
import {
  type RequestKind,
  type RequestMetricNames,
  RequestMetrics,
} from "../../../admission/index.ts";
import type { SlowRequests } from "../../../admission/index.ts";
import type { MessageCounters } from "./intercepted-stream.ts";
import { type Rpc, rpcPath, rpcTable, waitsForOthers } from "./rpc-table.ts";

const grpcTypes = {
  unary: "unary",
  serverStream: "server_stream",
  bidiStream: "bidi_stream",
} as const;

/** go-grpc's names of the codes, by number. */
const codeNames = [
  "OK",
  "Canceled",
  "Unknown",
  "InvalidArgument",
  "DeadlineExceeded",
  "NotFound",
  "AlreadyExists",
  "PermissionDenied",
  "ResourceExhausted",
  "FailedPrecondition",
  "Aborted",
  "OutOfRange",
  "Unimplemented",
  "Internal",
  "Unavailable",
  "DataLoss",
  "Unauthenticated",
] as const;

/** Client versions told apart; beyond it they count as "other", since clients choose the text. */
const clientVersionsMax = 64;

const names: RequestMetricNames = {
  labels: ["grpc_type", "grpc_service", "grpc_method"],
  started: { name: "grpc_server_started_total", help: "RPCs started on the server." },
  ended: {
    name: "grpc_server_handled_total",
    help: "RPCs completed on the server, whatever the outcome.",
  },
  outcome: { label: "grpc_code", success: codeNames[grpcStatus.ok] },
  seconds: {
    name: "grpc_server_handling_seconds",
    help: "Time from the start of an RPC to its end, seconds.",
  },
};

/** What the interceptor counts of a method. */
export interface RpcCounters {
  readonly started: Counter;
  readonly messages: MessageCounters;
}

interface RpcSeries extends RpcCounters {
  readonly kind: RequestKind;
  readonly isUnary: boolean;
  readonly method: string;
  /** A slow answer is worth a line in the log. */
  readonly isPrompt: boolean;
  succeeded: Histogram | undefined;
  failed: Histogram | undefined;
}

export class RpcMetrics {
  readonly #series = new Map<string, RpcSeries>();
  readonly #slow: SlowRequests;
  readonly #durations: MetricFamily<Histogram>;
  readonly #received: Counter;
  readonly #sent: Counter;
  readonly #clientRequests: MetricFamily<Counter>;
  readonly #clientVersions = {
    unary: new Map<string, Counter>(),
    stream: new Map<string, Counter>(),
  };

  constructor(registry: MetricsRegistry, slow: SlowRequests) {
    this.#slow = slow;
    const requests = new RequestMetrics(registry, names);
    this.#durations = registry.hotHistogramFamily(
      "etcd_server_request_duration_seconds",
      "Time to answer a request, by type, seconds.",
      ["type", "success"],
      exponentialBuckets(0.001, 2, 14),
    );
    const received = registry.counterFamily(
      "grpc_server_msg_received_total",
      "RPC messages received by the server.",
      [...names.labels],
    );
    const sent = registry.counterFamily(
      "grpc_server_msg_sent_total",
      "RPC messages sent by the server.",
      [...names.labels],
    );
    for (const rpc of rpcTable) {
      const labels = [grpcTypes[rpc.kind], rpc.service, rpc.method] as const;
      const { kind: type, method } = rpc;
      const kind = requests.kind(...labels);
      this.#series.set(rpcPath(rpc), {
        kind,
        started: kind.started,
        messages: { received: received.with(...labels), sent: sent.with(...labels) },
        isUnary: type === "unary",
        method,
        isPrompt: type === "unary" && !waitsForOthers(method),
        succeeded: undefined,
        failed: undefined,
      });
    }
    this.#received = registry.counter(
      "etcd_network_client_grpc_received_bytes_total",
      "Bytes received from gRPC clients.",
    );
    this.#sent = registry.counter(
      "etcd_network_client_grpc_sent_bytes_total",
      "Bytes sent to gRPC clients.",
    );
    this.#clientRequests = registry.counterFamily(
      "etcd_server_client_requests_total",
      "Client requests by the API version that the client says it speaks.",
      ["type", "client_api_version"],
    );
  }

  countersOf(rpc: Rpc): RpcCounters {
    const series = this.#series.get(rpcPath(rpc));
    if (series === undefined) {
      throw new TypeError(`not in the table: ${rpcPath(rpc)}`);
    }
    return series;
  }

  clientRequest(type: "unary" | "stream", version: string): void {
    const { unary, stream } = this.#clientVersions;
    const counters = type === "unary" ? unary : stream;
    let counter = counters.get(version);
    if (counter === undefined) {
      const known = unary.size + stream.size < clientVersionsMax;
      counter = this.#clientRequests.with(type, known ? version : "other");
      if (known) {
        counters.set(version, counter);
      }
    }
    counter.inc();
  }

  /** For GrpcServerOptions.onCallEnd. Paths that are not served are not counted. */
  readonly callEnded = (path: string, status: GrpcStatus, elapsedMs: number): void => {
    const series = this.#series.get(path);
    if (series === undefined) {
      return;
    }
    series.kind.ended(codeNames[status], elapsedMs);
    if (status === grpcStatus.ok) {
      if (series.isUnary) {
        series.messages.sent.inc();
      }
      series.succeeded ??= this.#durations.with(series.method, "true");
      series.succeeded.observe(elapsedMs / 1_000);
    } else {
      series.failed ??= this.#durations.with(series.method, "false");
      series.failed.observe(elapsedMs / 1_000);
    }
    if (series.isPrompt) {
      this.#slow.ended(path, status, elapsedMs);
    }
  };

  /** For GrpcServerOptions.onTraffic. */
  readonly traffic = (receivedBytes: number, sentBytes: number): void => {
    this.#received.inc(receivedBytes);
    this.#sent.inc(sentBytes);
  };
}
