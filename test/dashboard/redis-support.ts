// A member with a Redis client, and users for it.

import { Redis } from "ioredis";
import { printed } from "../support/control.ts";

export const password = "secret";

export function redisClientOf(url: string): Redis {
  return new Redis(url.replace("http", "redis"));
}

export function numbered(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}${at}`);
}

/** Turns authentication on. Ann may read the keys "user:…" of database 0, and change "user:1…". */
export async function addUsers(url: string): Promise<void> {
  for (const line of [
    ...[`user add root:${password}`, "user grant-role root root", `user add ann:${password}`],
    ...["role add some", "role grant-permission some read redis/0/user: --prefix"],
    "role grant-permission some write redis/0/user:1 --prefix",
    ...["user grant-role ann some", "auth enable"],
  ]) {
    await printed([`--endpoints=${url}`, ...line.split(" ")]);
  }
}
