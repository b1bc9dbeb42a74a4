// Tells the audit trail of the commands that belong there, and what each concerns.

import { fromUtf8 } from "../../../base/index.ts";
import type { Audit } from "../../../node/handle.ts";
import { type Args, optionOf } from "../commands/arguments/arguments.ts";
import { ErrorReply } from "../resp/reply.ts";
import type { Session } from "./session.ts";

export interface AuditedCommand {
  readonly name: string;
  readonly args: Args;
  readonly databaseIndex?: number;
}

/** `words` are the arguments behind the subcommand. Undefined where nothing is changed. */
type SubjectOf = (words: readonly string[], databaseIndex: number) => string | undefined;

const nothing: SubjectOf = () => "";
const all: SubjectOf = (words) => words.join(" ");
const first: SubjectOf = ([word = ""]) => word;

const subjects = new Map<string, SubjectOf>(
  Object.entries({
    flushall: nothing,
    flushdb: (_, databaseIndex) => `database ${databaseIndex}`,
    swapdb: all,
    replicaof: nothing,
    slaveof: nothing,
    "acl setuser": (words) =>
      words.filter((word, at) => at === 0 || !/[><#!]/.test(word[0] ?? "")).join(" "),
    "acl deluser": all,
    "config set": (words) => words.filter((_, at) => at % 2 === 0).join(" "),
    "function flush": nothing,
    "function restore": nothing,
    "sentinel failover": nothing,
    "export begin": first,
    "export changes": ([which = ""]) => (which.toUpperCase() === "ALL" ? "" : undefined),
    "import claim": nothing,
  } satisfies Record<string, SubjectOf>),
);
const names = new Set(subjects.keys().map((name) => name.replace(/ .*/, "")));
const wordsMax = 64;
const wordBytesMax = 256;

export function auditCommand(
  audit: Audit,
  session: Session,
  { name, args, databaseIndex = session.databaseIndex }: AuditedCommand,
  answer: unknown,
): void {
  if (!names.has(name)) {
    return;
  }
  const isContainer = !subjects.has(name);
  const action = isContainer ? `${name} ${optionOf(args[0]).toLowerCase()}` : name;
  const hasFailed = answer instanceof ErrorReply;
  // A mistyped password may stand anywhere in a command that fails, and in the text of its error.
  const words = args
    .slice(Number(isContainer), hasFailed ? 2 : wordsMax)
    .map((word) => fromUtf8(word.subarray(0, wordBytesMax)));
  const subject = subjects.get(action)?.(words, databaseIndex);
  if (subject !== undefined) {
    audit.record({
      protocol: "redis",
      action: action.toUpperCase(),
      subject,
      user: session.access.auditedUser,
      address: session.link.address,
      outcome: hasFailed ? answer.code : "ok",
    });
  }
}
