// What the stored data directories hold, and how it is written: twice, under the prefixes "state/"
// and "log/". The first is in the checkpoint that a member opens, the second in the log alone, as
// after a power cut, so that later versions read both the records and the commands of old ones.

import { type Client, connect, keyBytes, prefixRange } from "../../src/client/transport/index.ts";
import {
  AlarmRequestAlarmAction,
  AlarmType,
  PermissionType,
  PutRequest,
  type RequestOp,
} from "../../src/wire/index.ts";

export const rootUser = { username: "root", password: "the password of root" } as const;
export const parts = ["state", "log"] as const;
export type Part = (typeof parts)[number];

/** The user of a part may read and write its keys, and nothing else. */
export function userOf(part: Part): { readonly username: string; readonly password: string } {
  return { username: `${part}-user`, password: `the new password of ${part}` };
}

/** Leases of a part that live on, far longer than anybody tests, and one that was revoked. */
export function leasesOf(part: Part): { readonly kept: bigint; readonly revoked: bigint } {
  return part === "state" ? { kept: 0x51n, revoked: 0x52n } : { kept: 0x61n, revoked: 0x62n };
}
export const keptTtlSeconds = 9_000_000_000;

/** 300,000 bytes that differ by place and still compress. */
export const largeValue: Uint8Array = Buffer.from(
  Array.from({ length: 300 }, (_, line) => `${`${line}`.padStart(999, ".")}\n`).join(""),
);

/** The second value of the first key, then its third. */
export const compactedAt: Readonly<Record<Part, number>> = { state: 3, log: 4 };

const write = (client: Client, key: string, value: string, lease = 0n): Promise<unknown> =>
  client.put({ key: keyBytes(key), value: keyBytes(value), lease });

/** Revisions 2 to 12 of the store, or 13 to 23. */
export async function writeKeys(client: Client, part: Part): Promise<void> {
  const { kept, revoked } = leasesOf(part);
  await client.leaseGrant({ id: kept, ttl: keptTtlSeconds });
  await client.leaseGrant({ id: revoked, ttl: 60 });
  await write(client, `${part}/counted`, "1");
  await write(client, `${part}/counted`, "2");
  await write(client, `${part}/counted`, "3");
  await write(client, `${part}/counted`, "4");
  await write(client, `${part}/leased`, "while the lease lives", kept);
  await write(client, `${part}/revoked`, "goes with its lease", revoked);
  await client.leaseRevoke(revoked);
  await client.put({ key: keyBytes(`${part}/large`), value: largeValue });
  await write(client, `${part}/deleted`, "short-lived");
  await client.deleteRange({ key: keyBytes(`${part}/deleted`) });
  const put = (key: string): RequestOp => {
    const fields = { key: keyBytes(`${part}/${key}`), value: keyBytes("together") };
    return { request: { kind: "requestPut", value: PutRequest.create(fields) } };
  };
  await client.txn({ success: [put("txn-a"), put("txn-b")] });
  await client.compact({ revision: compactedAt[part] });
}

/** A user with a role, and what was taken away again. */
export async function writeUsers(client: Client, part: Part): Promise<void> {
  const { username, password } = userOf(part);
  const gone = `${part}-gone`;
  const range = prefixRange(`${part}/`);
  for (const name of [username, gone]) {
    await client.userAdd({ name, password: "first password" });
    await client.roleAdd({ name });
    await client.roleGrantPermission({
      name,
      perm: { permType: PermissionType.READWRITE, ...range },
    });
    await client.userGrantRole({ user: username, role: name });
  }
  await client.userChangePassword({ name: username, password });
  await client.userRevokeRole({ name: username, role: gone });
  await client.roleRevokePermission({ role: gone, ...range });
  await client.roleDelete({ role: gone });
  await client.userDelete({ name: gone });
}

export async function writeRoot(client: Client): Promise<void> {
  const { username, password } = rootUser;
  await client.userAdd({ name: username, password });
  await client.roleAdd({ name: "root" });
  await client.userGrantRole({ user: username, role: "root" });
}

/** One that no member raises or ends by itself while its data is whole. */
export async function raiseAlarm(client: Client, memberId: bigint): Promise<void> {
  const alarm = AlarmType.CORRUPT;
  await client.alarm({ action: AlarmRequestAlarmAction.ACTIVATE, memberId, alarm });
}

export async function asUser<T>(
  endpoint: string,
  auth: { readonly username: string; readonly password: string } | undefined,
  work: (client: Client) => Promise<T>,
): Promise<T> {
  const client = connect({ endpoints: [endpoint], auth });
  try {
    return await work(client);
  } finally {
    client.close();
  }
}
