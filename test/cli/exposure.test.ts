// Startup warnings of a member without users, and the flags that resolve them.

import { expect, it } from "vitest";
import { buildConfig, collectSettings, parseArguments } from "../../src/cli/index.ts";
import { silentLogger } from "../../src/base/index.ts";
import { warnOfExposure } from "../../src/server/exposure.ts";
import { startNode } from "../../src/server/start-node.ts";

/** The warnings with these flags, each with what closes it. */
function warningsOf(...flags: string[]): string[] {
  const line = parseArguments(flags);
  if (line.kind === "help") {
    throw new Error("help was asked for");
  }
  const warnings: string[] = [];
  const warn = (fields: object, message: string): void => {
    const { "close-with": closeWith } = fields as { readonly "close-with": string };
    warnings.push(`${/whoever|any web page/.exec(message)?.[0]}: ${closeWith}`);
  };
  const { config } = buildConfig(collectSettings(line.flags, {}), false);
  warnOfExposure(config, { ...silentLogger, warn });
  return warnings;
}

const everywhere = [
  "--listen-client-urls=http://0.0.0.0:2379",
  "--advertise-client-urls=http://db.example:2379",
];
const certificates = ["--cert-file=c", "--key-file=k"];
const overTls = [
  ...certificates,
  "--listen-client-urls=https://0.0.0.0:2379",
  "--advertise-client-urls=https://db.example:2379",
];
const users = "whoever: etcdctl auth enable, or --client-cert-auth --trusted-ca-file=FILE";

it.each([
  [[], []],
  [["--cors=*"], ["any web page: --cors=ORIGIN in place of *"]],
  [["--cors=*", "--enable-grpc-gateway=false", "--dynamodb=false"], []],
  [["--cors=*", "--enable-grpc-gateway=false"], ["any web page: --cors=ORIGIN in place of *"]],
  [everywhere, [users]],
  [overTls, [users]],
  [[...overTls, "--client-cert-auth", "--trusted-ca-file=ca"], []],
  [["--listen-client-urls=unix:///s", "--advertise-client-urls=http://localhost:1"], []],
] as const)("with %j", (flags, warnings) => {
  expect(warningsOf(...flags)).toEqual(warnings);
});

it("is logged by a member that starts without users", async () => {
  const messages: string[] = [];
  const warn = (_: object, message: string): number => messages.push(message);
  const logger = { ...silentLogger, warn };
  await using _ = await startNode({ memory: true, logger, corsOrigins: ["*"] });
  expect(messages).toEqual([expect.stringMatching(/^there are no users: any web page/)]);
});
