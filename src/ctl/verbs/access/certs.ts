// certs ca, member, client, renew and list: a small certificate authority for a cluster.

import type { CertificateFile } from "../../../tls/index.ts";
import {
  type Arguments,
  type Context,
  positionals,
  textFlag,
  wholeFlag,
} from "../../command-line/context.ts";
import { CommandError, exitCodes } from "../../command-line/failure.ts";
import { numberFlag, type Verb, type VerbFlag, valueFlag } from "../../command-line/verb.ts";

const directoryDefault = "certs";
const daysDefault = 365;

const directoryFlag = valueFlag("dir", "Where certificates and keys are", {
  default: directoryDefault,
});
const daysFlag = numberFlag("days", "How long certificates are valid", {
  default: String(daysDefault),
});

/** Loads what makes certificates only when one is wanted. */
async function open(argv: Arguments) {
  const { CertificateDirectory } = await import("../../../tls/index.ts");
  return new CertificateDirectory(textFlag(argv, "dir") || directoryDefault);
}

function daysOf(argv: Arguments): number {
  const days = wholeFlag(argv, "days", daysDefault);
  if (days < 1) {
    throw new CommandError(exitCodes.badArguments, "--days must be at least 1");
  }
  return days;
}

function print(context: Context, certificates: readonly CertificateFile[]): void {
  if (context.format === "simple") {
    for (const { path, hosts, notAfter } of certificates) {
      const names = hosts.length === 0 ? "" : `, for ${hosts.join(" ")}`;
      context.io.line(`${path}  valid until ${notAfter.toISOString().slice(0, 10)}${names}`);
    }
    return;
  }
  context.report({
    header: ["Certificate", "Subject", "Valid until", "Hosts"],
    rows: certificates.map(({ path, subject, hosts, notAfter }) => [
      path,
      subject,
      notAfter.toISOString().slice(0, 10),
      hosts.join(" "),
    ]),
    json: certificates.map(({ path, subject, hosts, notAfter }) => ({
      path,
      subject,
      hosts,
      not_after: notAfter.toISOString(),
    })),
  });
}

function checkNoArguments(argv: Arguments, verb: string): void {
  if (positionals(argv).length > 0) {
    throw new CommandError(exitCodes.badArguments, `certs ${verb} takes no arguments`);
  }
}

async function createAuthorities(context: Context, argv: Arguments): Promise<void> {
  checkNoArguments(argv, "ca");
  print(context, await (await open(argv)).createAuthorities());
}

async function issueMember(context: Context, argv: Arguments): Promise<void> {
  const [name, ...hosts] = positionals(argv);
  if (name === undefined || hosts.length === 0) {
    throw new CommandError(
      exitCodes.badArguments,
      "certs member needs the member's name, and the host names or addresses that it is reached at",
      "quoratectl certs member node1 10.0.0.1 node1.example",
    );
  }
  print(context, [await (await open(argv)).issueMember(name, hosts, daysOf(argv))]);
}

async function issueClient(context: Context, argv: Arguments): Promise<void> {
  const [user, ...rest] = positionals(argv);
  if (user === undefined || rest.length > 0) {
    throw new CommandError(exitCodes.badArguments, "certs client needs one argument, the user");
  }
  print(context, [await (await open(argv)).issueClient(user, daysOf(argv))]);
}

async function renew(context: Context, argv: Arguments): Promise<void> {
  checkNoArguments(argv, "renew");
  print(context, await (await open(argv)).renew(daysOf(argv)));
}

async function list(context: Context, argv: Arguments): Promise<void> {
  checkNoArguments(argv, "list");
  print(context, (await open(argv)).list());
}

function verb(
  name: string,
  usage: string,
  doc: string,
  examples: readonly string[],
  flags: readonly VerbFlag[],
  run: Verb["run"],
): Verb {
  return { name: `certs ${name}`, usage, doc, examples, flags, isOffline: true, run };
}

const bothFlags = [directoryFlag, daysFlag];

export const certificateVerbs: readonly Verb[] = [
  verb(
    "ca",
    "",
    "Make the two authorities of a cluster: one for members, one for clients",
    ["certs ca", "certs ca --dir=/secure/certs"],
    [directoryFlag],
    createAuthorities,
  ),
  verb(
    "member",
    "<name> <host> [host...]",
    "Make a member's certificate, for the names and addresses that it is reached at",
    ["certs member node1 10.0.0.1", "certs member node2 10.0.0.2 node2.example"],
    bothFlags,
    issueMember,
  ),
  verb(
    "client",
    "<user>",
    "Make a client's certificate, which logs in as a user",
    ["certs client root", "certs client app --days=30"],
    bothFlags,
    issueClient,
  ),
  verb(
    "renew",
    "",
    "Make new certificates in place of all that there are; keys stay",
    ["certs renew"],
    bothFlags,
    renew,
  ),
  verb(
    "list",
    "",
    "Print certificates, and until when they are valid",
    ["certs list"],
    [directoryFlag],
    list,
  ),
];
