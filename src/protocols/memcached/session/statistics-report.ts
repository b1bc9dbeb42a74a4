// STATS: the figures that monitoring reads. What the member does not know is 0, since clients look
// for the names.

import { permissionsOf } from "../../../admission/index.ts";
import { permit } from "../../../base/index.ts";
import { commonDatabase } from "../../../state/keyspace/index.ts";
import { itemBytesMax } from "../commands/execution.ts";
import { everything } from "../commands/permissions.ts";
import type { Session } from "./session.ts";
import { version } from "./version.ts";

export type Fields = readonly (readonly [name: string, value: string | number])[];

async function general({ services }: Session): Promise<Fields> {
  const { clock, executor, connectionCount, sinceMs, statistics: counted } = services;
  const { limits } = services.admission.handle.dataQuota;
  const usage = process.resourceUsage();
  const items = await executor.count();
  return [
    ["pid", process.pid],
    ["uptime", Math.floor((clock.monotonicMs() - sinceMs) / 1_000)],
    ["time", Math.floor(clock.wallMs() / 1_000)],
    ["version", version],
    ["pointer_size", 64],
    ["rusage_user", (usage.userCPUTime / 1e6).toFixed(6)],
    ["rusage_system", (usage.systemCPUTime / 1e6).toFixed(6)],
    ["max_connections", services.connections.max],
    ["curr_connections", connectionCount],
    ["rejected_connections", services.connections.refused()],
    ["connection_structures", connectionCount],
    ...Object.entries(counted.counts),
    ["limit_maxbytes", limits.bytesMax],
    ["accepting_conns", 1],
    ["listen_disabled_num", 0],
    ["threads", 1],
    ["bytes", executor.sizeInUseBytes],
    ["curr_items", items],
    ["expired_unfetched", 0],
    ["evicted_unfetched", 0],
    ["evictions", services.admission.handle.keyUsage.evictedKeys[commonDatabase] ?? 0],
    ["reclaimed", 0],
  ];
}

/** Memory is not divided by sizes, so that all keys count as one of Memcached's slab classes. */
async function items({ services }: Session): Promise<Fields> {
  const { executor, statistics: counted } = services;
  const number = await executor.count();
  const fields: Fields = [
    ["number", number],
    ["number_hot", 0],
    ["number_warm", 0],
    ["number_cold", number],
    ["age_hot", 0],
    ["age_warm", 0],
    ["age", 0],
    ["mem_requested", executor.sizeInUseBytes],
    ["evicted", services.admission.handle.keyUsage.evictedKeys[commonDatabase] ?? 0],
    ["evicted_nonzero", 0],
    ["evicted_time", 0],
    ["outofmemory", counted.counts.store_no_memory],
    ["tailrepairs", 0],
    ["reclaimed", 0],
    ["expired_unfetched", 0],
    ["evicted_unfetched", 0],
    ["hits_to_hot", 0],
    ["hits_to_warm", 0],
    ["hits_to_cold", counted.counts.get_hits],
    ["hits_to_temp", 0],
  ];
  return number === 0 ? [] : fields.map(([name, value]) => [`items:1:${name}`, value]);
}

async function slabs({ services }: Session): Promise<Fields> {
  const { executor, statistics: counted } = services;
  const number = await executor.count();
  const { get_hits, cmd_set, delete_hits, incr_hits, decr_hits, cas_hits, cas_badval, touch_hits } =
    counted.counts;
  const fields: Fields = [
    ["chunk_size", itemBytesMax],
    ["chunks_per_page", 1],
    ["total_pages", number],
    ["total_chunks", number],
    ["used_chunks", number],
    ["free_chunks", 0],
    ["free_chunks_end", 0],
    ...Object.entries({
      get_hits,
      cmd_set,
      delete_hits,
      incr_hits,
      decr_hits,
      cas_hits,
      cas_badval,
      touch_hits,
    }),
  ];
  return [
    ...(number === 0 ? [] : fields.map(([name, value]) => [`1:${name}`, value] as const)),
    ["active_slabs", number === 0 ? 0 : 1],
    ["total_malloced", executor.sizeInUseBytes],
  ];
}

function settings({ services }: Session): Fields {
  const { limits } = services.admission.handle.dataQuota;
  return [
    ["maxbytes", limits.bytesMax],
    ["maxconns", services.connections.max],
    ["tcpport", 0],
    ["udpport", 0],
    ["verbosity", 0],
    ["evictions", limits.evictionPolicy === "noeviction" ? "off" : "on"],
    ["cas_enabled", "yes"],
    ["auth_enabled_sasl", services.admission.handle.auth.enabled ? "yes" : "no"],
    ["item_size_max", itemBytesMax],
    ["flush_enabled", "yes"],
  ];
}

function detail({ services, client: { caller } }: Session, argument: string): string {
  const { byPrefix } = services.statistics;
  const { auth } = services.admission.handle;
  switch (argument) {
    case "on":
    case "off":
      byPrefix.isOn = argument === "on";
      return "OK";
    case "dump":
      // It shows how the keys of all users begin.
      permit(permissionsOf(auth, caller).read(everything.key, everything.rangeEnd));
      return byPrefix.report();
    default:
      return "CLIENT_ERROR usage: stats detail on|off|dump";
  }
}

/** A text for an answer that has no fields. Rejects with QuorateError. */
export async function statistics(
  session: Session,
  [kind = "", argument = ""]: readonly string[],
): Promise<Fields | string> {
  session.client.checkRate();
  switch (kind) {
    case "":
      return general(session);
    case "settings":
      return settings(session);
    case "slabs":
      return slabs(session);
    case "detail":
      return detail(session, argument);
    case "items":
      return items(session);
    case "sizes":
      return [["sizes_status", "disabled"]];
    case "reset":
      session.services.statistics.reset();
      return "RESET";
    default:
      return "ERROR";
  }
}
