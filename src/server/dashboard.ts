// What the dashboard needs of the member behind it.

import { type Clock, nobody, type Rng } from "../base/index.ts";
import type { DashboardOptions } from "../dashboard/index.ts";
import type { NodeHandle } from "../node/index.ts";
import { createExecutor, Inspection, scriptRuntime } from "../protocols/redis/index.ts";
import type { Requests } from "../admission/index.ts";
import type { ServerConfig } from "./config.ts";

/** Undefined where it is switched off. */
export function dashboardOptions(
  { dashboard }: Pick<ServerConfig, "dashboard">,
  handle: NodeHandle,
  requests: Requests,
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
    signOut: (caller, token) => requests.callers.signOut(caller, token),
    callerOf: async (client) => {
      requests.rates?.check(client, clock.monotonicMs());
      if (!handle.hasJoined || (handle.auth.enabled && requests.callers.isAhead(client))) {
        // This member is about to hear of the users, or of a login that another one has answered.
        await handle.read(nobody, true, () => undefined);
      }
      await requests.callers.verify(client);
      return requests.callers.of(client);
    },
  };
}
