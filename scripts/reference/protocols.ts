// etcd's RPCs, Memcached's commands and DynamoDB's operations, from the tables that dispatch them.

import { operationsByTarget } from "../../src/protocols/dynamodb/index.ts";
import { type Rpc, type RpcAccess, rpcTable } from "../../src/protocols/etcd/index.ts";
import { binaryCommands } from "../../src/protocols/memcached/protocol/binary-commands.ts";
import { metaCommands } from "../../src/protocols/memcached/protocol/meta-commands.ts";
import { textCommands } from "../../src/protocols/memcached/protocol/text-commands.ts";
import { code, table } from "./markdown.ts";

const streams: Readonly<Record<Rpc["kind"], string>> = {
  unary: "unary",
  serverStream: "server stream",
  bidiStream: "bidirectional stream",
};

const callers: Readonly<Record<RpcAccess, string>> = {
  open: "anybody",
  login: "any user",
  self: "root, or a user about itself",
  keys: "permission on the keys",
  watch: "permission on the keys",
  recipe: "permission on the keys",
  root: "root",
};

export function etcdBlocks(): string[] {
  return [
    "All of these RPCs are served. The [guide](../etcd.md) lists differences from etcd.",
    ...[...Map.groupBy(rpcTable, ({ service }) => service)].flatMap(([service, rpcs]) => [
      `## ${service}`,
      table(
        ["Method", "Kind", "With authentication on", "Served by learners"],
        rpcs.map((rpc) => [code(rpc.method), streams[rpc.kind], callers[rpc.access], rpc.learner]),
      ),
    ]),
  ];
}

export function dynamoDbBlocks(): string[] {
  return [
    "These operations are served, with `X-Amz-Target` set to the heading, a dot and the name. " +
      "Any other gets `UnknownOperationException`. The [guide](../dynamodb.md) lists " +
      "differences from AWS. Those of `Quorate` are for `quoratectl`, and may change.",
    ...Object.entries(operationsByTarget).flatMap(([target, handlers]) => [
      `## ${target}`,
      Object.keys(handlers)
        .sort()
        .map((name) => `- ${code(name)}`)
        .join("\n"),
    ]),
  ];
}

export function memcachedBlocks(): string[] {
  const list = (names: Iterable<string>): string => [...names].sort().map(code).join(", ");
  const opcodes = binaryCommands.keys().map((each) => `0x${each.toString(16).padStart(2, "0")}`);
  return [
    "The parser knows these commands. The [guide](../memcached.md) names those without effect.",
    table(
      ["Protocol", "Commands"],
      [
        ["Text", list(textCommands.keys())],
        ["Meta", list(metaCommands.keys())],
        ["Binary", list(opcodes)],
      ],
    ),
  ];
}
