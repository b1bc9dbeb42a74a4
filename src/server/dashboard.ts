// What the dashboard needs of the member behind it.

import type { Admission } from "../admission/index.ts";
import type { DashboardOptions } from "../dashboard/index.ts";
import { Inspection } from "../protocols/redis/index.ts";
import type { ServerConfig } from "./config.ts";
import type { KeyspaceFrontEnds } from "./keyspace-front-ends.ts";

const redisIsOff = { kind: "error", text: "ERR this member serves no Redis clients" } as const;

/** Undefined where it is switched off. `redisCommands` is not called before a request comes. */
export function dashboardOptions(
  { dashboard }: Pick<ServerConfig, "dashboard">,
  admission: Admission,
  redisCommands: () => KeyspaceFrontEnds["redisCommands"],
): DashboardOptions | undefined {
  if (dashboard === "off") {
    return undefined;
  }
  const { handle } = admission;
  return {
    handle,
    isReadOnly: dashboard === "read-only",
    redis: new Inspection(handle),
    runRedisCommands: (origin, request) =>
      redisCommands()?.run(origin, request) ??
      Promise.resolve({ replies: [redisIsOff], databaseIndex: request.databaseIndex }),
    signOut: (caller, token) => admission.callers.signOut(caller, token),
    callerOf: (client) => admission.authenticate(client),
  };
}
