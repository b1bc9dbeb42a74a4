// The audit trail, through each protocol.

import { expect, test } from "vitest";
import { consoleLine } from "../../../src/cli/log/logger.ts";
import { control } from "../../support/control.ts";
import { type Line, UndoWorld } from "./undo-world.ts";

function auditOf({ lines }: UndoWorld): Line[] {
  return lines.filter(({ message }) => message === "audit");
}

function trailOf(world: UndoWorld): string[] {
  return auditOf(world).map(({ protocol, action, subject, user, outcome }) =>
    [protocol, action, subject, user, outcome].join("|"),
  );
}

test("has each change of users and rights once, with who and from where, and no password", async () => {
  await using world = await UndoWorld.start();
  await world.ctl("user", "add", "root:hunter2");
  await world.ctl("user", "add", "ann:hunter2");
  await world.ctl("user", "grant-role", "root", "root");
  await world.ctl("auth", "enable");
  await world.run("--user=ann:hunter2", "user", "grant-role", "ann", "root");
  await world.run("--user=ann:hunter2", "del", "--prefix", "/app/");
  await world.run("snapshot", "save", "/dev/null/refused");
  await world
    .connect({ username: "ann", password: "hunter2" })
    .flushall()
    .catch(() => undefined);
  await world.redis.config("SET", "maxmemory", "1").catch(() => undefined);
  const root = world.connect({ username: "root", password: "hunter2" });
  await root.acl("SETUSER", "bob", "on", ">hunter2", "~cache:*");
  await root.acl("SETUSER", "bob", "hunter2").catch(() => undefined);
  world.flags.push("--user=root:hunter2");
  await world.ctl("role", "add", "r");
  await world.ctl("role", "grant-permission", "r", "read", "/app/", "--prefix");
  await world.ctl("user", "list");
  await world.ctl("auth", "disable");
  expect(trailOf(world)).toEqual([
    "etcd|UserAdd|root||ok",
    "etcd|UserAdd|ann||ok",
    "etcd|UserGrantRole|root to root||ok",
    "etcd|AuthEnable|||ok",
    "etcd|UserGrantRole|root to ann|ann|etcdserver: permission denied",
    "etcd|DeleteRange|[/app/, /app0)|ann|etcdserver: permission denied",
    "redis|FLUSHALL||ann|NOPERM",
    "redis|CONFIG SET|maxmemory||NOAUTH",
    "redis|ACL SETUSER|bob on ~cache:*|root|ok",
    "redis|ACL SETUSER|bob|root|ERR",
    "etcd|RoleAdd|r|root|ok",
    "etcd|RoleGrantPermission|READ on [/app/, /app0) to r|root|ok",
    "etcd|AuthDisable||root|ok",
  ]);
  expect(
    auditOf(world).filter(({ address }) => !/^127\.0\.0\.1:\d+$/.test(address as string)),
  ).toEqual([]);
  expect(
    JSON.stringify(world.lines, (_, value) => (typeof value === "bigint" ? 0 : value)),
  ).not.toContain("hunter2");
});

test("has what removes data wholesale, however it is sent, and no single key", async () => {
  await using world = await UndoWorld.start();
  const { redis } = world;
  await world.ctl("put", "/a", "v");
  await world.ctl("del", "/a");
  await world.ctl("del", "--prefix", "/a");
  const input = "\nput /b v\ndel --prefix /c\n\ndel --prefix /untaken\n\n";
  await control([...world.flags, "txn"], { input });
  const body = JSON.stringify({ key: "AA==", range_end: "AA==" });
  await fetch(`${world.url}/v3/kv/deleterange`, { method: "POST", body });
  await redis.pipeline().set("k", "v").del("k").select(2).flushdb().select(0).exec();
  await redis.multi().flushall().exec();
  await redis.watch("k").then(() => redis.multi().swapdb(0, 1).exec());
  await redis.eval("for i = 1, 200 do redis.call('PING') end redis.call('FLUSHALL')", 0);
  await redis.config("SET", "maxmemory-policy", "allkeys-lru", "maxmemory", "9mb");
  await redis.config("GET", "maxmemory");
  await world.memcached("flush_all");
  await world.createTable("Orders");
  await world.tables.call("CreateBackup", { TableName: "Orders", BackupName: "nightly" });
  await world.tables.call("DeleteTable", { TableName: "Orders" });
  await world.tables.refusal("DeleteTable", { TableName: "Missing" });
  await world.ctl("trash", "restore", "--latest");
  expect(trailOf(world)).toEqual([
    "etcd|DeleteRange|[/a, /b)||ok",
    "etcd|Txn|[/c, /d)||ok",
    "etcd-json|DeleteRange|[\0, …)||ok",
    "redis|FLUSHDB|database 2||ok",
    "redis|FLUSHALL|||ok",
    "redis|SWAPDB|0 1||ok",
    "redis|FLUSHALL|||ok",
    "redis|CONFIG SET|maxmemory-policy maxmemory||ok",
    "memcached|flush_all|||ok",
    "dynamodb|CreateBackup|Orders nightly||ok",
    "dynamodb|DeleteTable|Orders||ok",
    "dynamodb|DeleteTable|Missing||ResourceNotFoundException",
    expect.stringMatching(/^etcd\|TrashRestore\|\d+\|\|ok$/),
  ]);
});

test("leaves out a flood of failures and says so, but nothing that succeeds", async () => {
  await using world = await UndoWorld.start();
  const flood = Array.from({ length: 2_000 }, () => ["flushall", "wrongly"]);
  await world.redis.pipeline([...flood, ["flushall"]]).exec();
  // A flood that outlasts a tick is reported in several lines.
  const omitted = () => world.lines.reduce((sum, { count = 0 }) => sum + (count as number), 0);
  await expect.poll(() => auditOf(world).length + omitted()).toBe(2_001);
  expect(omitted()).toBeGreaterThan(0);
  expect(trailOf(world).at(-1)).toBe("redis|FLUSHALL|||ok");
});

test.for(["a\nINFO forged", "a\u001b[2J", "a\u009b2J"])(
  "keeps the name %j text on a console",
  (subject) => {
    const line = JSON.stringify({
      level: "info",
      ts: "2027-01-09T14:30:05.000Z",
      msg: "audit",
      subject,
    });
    expect(consoleLine(line, false)).toMatch(/^[^\p{Cc}]+ subject="a\\[^\p{Cc}]+"\n$/u);
  },
);
