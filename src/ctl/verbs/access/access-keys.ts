// access-key create, list and delete.

import { type Arguments, type Context, positionals } from "../../command-line/context.ts";
import { CommandError, exitCodes, orFail } from "../../command-line/failure.ts";
import type { Verb } from "../../command-line/verb.ts";

function onlyArgument(argv: Arguments, verb: string, what: string): string {
  const [argument, ...rest] = positionals(argv);
  if (argument === undefined || rest.length > 0) {
    throw new CommandError(
      exitCodes.badArguments,
      `access-key ${verb} needs one argument: ${what}`,
    );
  }
  return argument;
}

async function create(context: Context, argv: Arguments): Promise<void> {
  const user = onlyArgument(argv, "create", "the user");
  // A key that could not be printed would be lost.
  if (context.format === "protobuf") {
    throw new CommandError(exitCodes.badFeature, "unsupported output format");
  }
  const { id, secret } = await orFail(context.client.accessKeyCreate({ user }));
  if (context.format === "simple") {
    context.io.line(`AWS_ACCESS_KEY_ID=${id}`);
    context.io.line(`AWS_SECRET_ACCESS_KEY=${secret}`);
  } else {
    context.report({
      header: ["ID", "user", "secret"],
      rows: [[id, user, secret]],
      json: { id, user, secret },
    });
  }
  context.io.errorLine("keep the secret now: it is not shown again");
}

async function list(context: Context, argv: Arguments): Promise<void> {
  const user = positionals(argv).length === 0 ? "" : onlyArgument(argv, "list", "the user");
  const reply = await orFail(context.client.accessKeyList({ user }));
  const keys = reply.keys.map((key) => ({
    id: key.id,
    user: key.user,
    created: new Date(key.createdMs).toISOString(),
  }));
  context.report({
    header: ["ID", "user", "created"],
    rows: keys.map((key) => [key.id, key.user, key.created]),
    json: { keys },
  });
}

async function remove(context: Context, argv: Arguments): Promise<void> {
  const id = onlyArgument(argv, "delete", "the key's ID");
  await orFail(context.client.accessKeyDelete({ id }));
  context.io.line(`Access key ${id} deleted`);
}

export const accessKeyVerbs: readonly Verb[] = [
  {
    name: "access-key create",
    usage: "<user>",
    doc: "Create a key with which a user signs DynamoDB requests, and print its secret once",
    examples: ["access-key create alice"],
    flags: [],
    run: create,
  },
  {
    name: "access-key list",
    usage: "[user]",
    doc: "Print the access keys of a user or of all, without their secrets",
    examples: ["access-key list", "access-key list alice -w table"],
    flags: [],
    run: list,
  },
  {
    name: "access-key delete",
    usage: "<id>",
    doc: "Delete an access key; all members refuse it at once",
    examples: ["access-key delete QK3F9A1C07B2E85D4A60"],
    flags: [],
    run: remove,
  },
];
