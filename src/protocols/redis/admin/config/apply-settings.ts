// Passes the values of CONFIG SET on to the parts that they configure.

import { streamNodeBytesMax } from "../../commands/streams/trimming.ts";
import type { Services } from "../services.ts";

export function applySettings({
  settings,
  slowLog,
  latency,
  aclLog,
  tracking,
  executor,
}: Pick<Services, "settings" | "slowLog" | "latency" | "aclLog" | "tracking" | "executor">): void {
  const numberOf = (name: string): number => Number(settings.get(name));
  slowLog.thresholdMicroseconds = numberOf("slowlog-log-slower-than");
  slowLog.entriesMax = numberOf("slowlog-max-len");
  latency.thresholdMs = numberOf("latency-monitor-threshold");
  aclLog.entriesMax = numberOf("acllog-max-len");
  tracking.setKeysMax(numberOf("tracking-table-max-keys"));
  const { options } = executor;
  options.streamNodeEntries = numberOf("stream-node-max-entries");
  options.streamNodeBytes = Math.min(numberOf("stream-node-max-bytes"), streamNodeBytesMax);
  options.followersMin = numberOf("min-replicas-to-write");
}
