// trash list, restore and delete: undoes FLUSHALL, FLUSHDB, flush_all and DeleteTable.

import { setTimeout as sleep } from "node:timers/promises";
import type { TrashItem } from "../../wire/index.ts";
import { type Arguments, type Context, isSet, positionals } from "../command-line/context.ts";
import { CommandError, exitCodes, orFail } from "../command-line/failure.ts";
import { timeText } from "../command-line/time-argument.ts";
import { boolFlag, type Verb } from "../command-line/verb.ts";
import { visibleLine } from "../output/visible.ts";
import { memcachedDatabase } from "../transfer/mirror/data-mirror.ts";

const pollMs = 100;
const outageMsMax = 30_000;

function timeOf(unixMs: number): string {
  return timeText(Math.floor(unixMs / 1_000));
}

function contentsOf({ databases, table, count }: TrashItem): string {
  if (table !== "") {
    return `${count} items of table ${table}`;
  }
  const place = `database${databases.length > 1 ? "s" : ""} ${databases.join(" ")}`;
  return `${count} keys of ${databases.includes(memcachedDatabase) ? "Memcached" : place}`;
}

async function list(context: Context, argv: Arguments): Promise<void> {
  if (positionals(argv).length > 0) {
    throw new CommandError(exitCodes.badArguments, "trash list takes no argument");
  }
  const { items } = await orFail(context.client.trashList());
  if (items.length === 0) {
    context.io.errorLine("the trash is empty");
  }
  context.report({
    header: ["ID", "deleted", "user", "command", "contents", "kept until"],
    rows: items.map((item) => [
      String(item.id),
      timeOf(item.deletedMs),
      visibleLine(item.user) || "-",
      item.command,
      contentsOf(item),
      item.isRestoring ? "being restored" : timeOf(item.keptUntilMs),
    ]),
    json: {
      items: items.map(({ deletedMs, keptUntilMs, ...item }) => ({
        ...item,
        deleted: timeOf(deletedMs),
        keptUntil: timeOf(keptUntilMs),
      })),
    },
  });
}

async function chosenItem(context: Context, argv: Arguments, verb: string): Promise<TrashItem> {
  const given = positionals(argv);
  if (given.length !== (isSet(argv, "latest") ? 0 : 1)) {
    const text = `trash ${verb} needs either an ID or --latest`;
    throw new CommandError(exitCodes.badArguments, text, "quoratectl trash list shows the IDs");
  }
  const { items } = await orFail(context.client.trashList());
  const item = given.length === 0 ? items.at(-1) : items.find(({ id }) => String(id) === given[0]);
  if (item === undefined) {
    throw new CommandError(
      exitCodes.error,
      items.length === 0 ? "the trash is empty" : `the trash has no entry ${given[0]}`,
      "entries go after --trash-retention, or when space is needed; backup restore goes further back",
    );
  }
  return item;
}

async function restore(context: Context, argv: Arguments): Promise<void> {
  const item = await chosenItem(context, argv, "restore");
  const { table } = await orFail(context.client.trashRestore(item.id));
  using progress = context.progress("restoring");
  for (
    let left = await leftOf(context, item);
    left !== undefined;
    left = await leftOf(context, item)
  ) {
    progress.count(item.count - left.count, "keys", item.count);
    await sleep(pollMs);
  }
  progress.end();
  const renamed = table === item.table ? "" : ` as ${table}, since a new table has its name`;
  const deletion = `${item.command} of ${timeOf(item.deletedMs)}`;
  context.io.line(`Undid ${deletion}: restored ${contentsOf(item)}${renamed}`);
}

/** The cluster goes on by itself, also over a change of its leader. */
async function leftOf({ client }: Context, { id }: TrashItem): Promise<TrashItem | undefined> {
  const wrap = (text: string): string => `${text}; the restore goes on, and trash list shows it`;
  const { items } = await orFail(
    client.trashList({ timeoutMs: outageMsMax }),
    exitCodes.error,
    wrap,
  );
  return items.find((item) => item.id === id);
}

async function remove(context: Context, argv: Arguments): Promise<void> {
  const item = await chosenItem(context, argv, "delete");
  await orFail(context.client.trashDelete(item.id));
  context.io.line(`Deleted ${contentsOf(item)} for good`);
}

const latestFlag = boolFlag("latest", "The entry that was deleted last");

export const trashVerbs: readonly Verb[] = [
  {
    name: "trash list",
    usage: "",
    doc: "List what FLUSHALL, FLUSHDB, flush_all and DeleteTable have removed, the oldest first",
    examples: ["trash list -w table"],
    flags: [],
    run: list,
  },
  {
    name: "trash restore",
    usage: "[ID]",
    doc: "Bring an entry of the trash back; what was written since stays",
    examples: ["trash restore --latest", "trash restore 42"],
    flags: [latestFlag],
    run: restore,
  },
  {
    name: "trash delete",
    usage: "[ID]",
    doc: "Delete an entry of the trash for good, and free its space",
    examples: ["trash delete 42"],
    flags: [latestFlag],
    run: remove,
  },
];
