// etcd: etcd's v3 services over a NodeHandle.
//
// The transport hands a call's raw bytes to the interceptor (call/interceptor.ts), which refuses
// calls that this member may not serve now, or not to this client. The service then decodes the
// request, checks its shape, and proposes a command or reads, naming the caller. The reply is
// encoded around stored bytes.
//
// - call/: what every call passes: the interceptor, the table of methods, errors, metrics.
// - kv/: keys, transactions, leases, and puts with a time to live.
// - range/: ranges that are too large to read at once.
// - watch/: many watches on one stream.
// - recipes/: the Lock and Election services.
// - admin/: members, users, access keys, maintenance, recovery, health and reflection.
//
// Rules:
// - The state changes only through `propose`. A request that fails a check has changed nothing.
// - Texts and codes of errors are etcd's. Services throw them: QuorateError and DecodeError have an
//   answer, anything else is a fault and is logged (call/errors.ts).
// - The bytes of a client's request go into the log as they came.
//
// Limits: a reply that takes much memory is built in chunks that wait for it
// (range/large-range.ts), or is refused (kv/result-size.ts, watch/watch-table.ts). A method without
// a handler answers UNIMPLEMENTED, by which clients of newer versions know that it is missing.

import { grpcStatus, type GrpcStatus } from "../../base/index.ts";
import type { GrpcServer, MethodHandler, Service } from "../../net/http2/index.ts";
import { RpcError } from "../../net/http2/index.ts";
import { accessKeyService } from "./admin/access-keys.ts";
import { authService } from "./admin/auth.ts";
import { CallLimiter } from "./admin/call-limiter.ts";
import { recoveryService } from "./admin/recovery.ts";
import { backupsMax } from "./admin/snapshot.ts";
import { clusterService } from "./admin/cluster.ts";
import { ApiContext, type ApiOptions } from "./call/context.ts";
import { electionService } from "./recipes/election.ts";
import { Interceptor } from "./call/interceptor.ts";
import { HealthService } from "./admin/health.ts";
import { kvService } from "./kv/kv.ts";
import { LeaderMonitor } from "./call/leader-monitor.ts";
import { leaseService } from "./kv/lease.ts";
import { lockService } from "./recipes/lock.ts";
import { maintenanceService } from "./admin/maintenance.ts";
import { RpcMetrics } from "./call/rpc-metrics.ts";
import { reflectionServices } from "./admin/reflection.ts";
import { type Rpc, type RpcKind, rpcTable } from "./call/rpc-table.ts";
import { watchService } from "./watch/watch.ts";

export { Gateway, type GatewayOptions } from "./gateway/gateway.ts";
export { serveWebSocket } from "./gateway/gateway-socket.ts";
export type { ApiOptions } from "./call/context.ts";
export { type Rpc, type RpcAccess, type RpcKind, rpcPath, rpcTable } from "./call/rpc-table.ts";

export interface Api {
  /** Every service of the table, each method guarded. */
  readonly services: readonly Service[];
  registerOn(server: GrpcServer): void;
  /** For GrpcServerOptions. */
  readonly onCallEnd: (path: string, status: GrpcStatus, elapsedMs: number) => void;
  readonly onTraffic: (receivedBytes: number, sentBytes: number) => void;
  /** Health turns to NOT_SERVING; call it before the server is closed. */
  shutdown(): void;
  /** Ends watches and the like with UNAVAILABLE, so that clients go on with another member. */
  endStreams(): void;
}

export function createApi(options: ApiOptions): Api {
  const api = new ApiContext(options);
  const metrics = new RpcMetrics(options.metrics, options.admission.slow);
  const leader = new LeaderMonitor(api);
  const interceptor = new Interceptor(api, metrics, leader);
  const health = new HealthService(api);
  const backups = new CallLimiter(backupsMax);
  const written = [
    kvService(api),
    watchService(api),
    leaseService(api),
    clusterService(api),
    maintenanceService(api, backups),
    recoveryService(api, backups),
    authService(api),
    accessKeyService(api),
    lockService(api),
    electionService(api),
    health,
    ...reflectionServices(api),
  ];
  const services = guardedServices(written, interceptor);
  return {
    services,
    registerOn: (server) => {
      for (const service of services) {
        server.register(service);
      }
    },
    onCallEnd: metrics.callEnded,
    onTraffic: metrics.traffic,
    endStreams: () => interceptor.endStreams(),
    shutdown: () => {
      health.shutdown();
      leader.close();
    },
  };
}

/** The services of the table, in its order: each method guarded, or unimplemented. */
function guardedServices(written: readonly Service[], interceptor: Interceptor): Service[] {
  const services = new Map<string, Record<string, MethodHandler>>();
  for (const rpc of rpcTable) {
    const methods = services.getOrInsert(rpc.service, {});
    const handler = written.find(({ name }) => name === rpc.service)?.methods[rpc.method];
    methods[rpc.method] = interceptor.guard(rpc, handler ?? unimplemented(rpc));
  }
  return [...services].map(([name, methods]) => ({ name, methods }));
}

function unimplemented({ service, method, kind }: Rpc): MethodHandler {
  const error = (): RpcError =>
    new RpcError(grpcStatus.unimplemented, `unknown method ${method} for service ${service}`);
  return isStream(kind)
    ? { kind: "stream", handle: (call) => call.end(error()) }
    : {
        kind: "unary",
        handle: () => {
          throw error();
        },
      };
}

function isStream(kind: RpcKind): boolean {
  return kind !== "unary";
}
