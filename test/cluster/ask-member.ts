// Sends single requests to a member process.

import { Redis } from "ioredis";
import type { MemberProcess } from "../support/processes.ts";

export async function levelOf({ endpoint }: MemberProcess): Promise<number> {
  const metrics = await (await fetch(`http://${endpoint}/metrics`)).text();
  return Number(/^quorate_feature_level (\d+)$/m.exec(metrics)?.[1]);
}

export async function askRedis(
  member: MemberProcess,
  name: string,
  ...args: string[]
): Promise<unknown> {
  const redis = new Redis(member.options.clientPort, "127.0.0.1");
  try {
    return await redis.call(name, args);
  } finally {
    redis.disconnect();
  }
}
