// What the dashboard needs of the member behind it.

import type { Clock, Rng } from "../base/index.ts";
import type { DashboardOptions } from "../dashboard/index.ts";
import type { NodeHandle } from "../node/index.ts";
import { createExecutor, Inspection, scriptRuntime } from "../protocols/redis/index.ts";
import type { Admission } from "../admission/index.ts";
import type { ServerConfig } from "./config.ts";

/** Undefined where it is switched off. */
export function dashboardOptions(
  { dashboard }: Pick<ServerConfig, "dashboard">,
  handle: NodeHandle,
  admission: Admission,
  clock: Clock,
  rng: Rng,
): DashboardOptions | undefined {
  if (dashboard === "off") {
    return undefined;
  }
  return {
    handle,
    isReadOnly: dashboard === "read-only",
    redis: new Inspection(createExecutor(handle, rng, clock, scriptRuntime).commands),
    signOut: (caller, token) => admission.callers.signOut(caller, token),
    callerOf: (client) => admission.authenticate(client),
  };
}
