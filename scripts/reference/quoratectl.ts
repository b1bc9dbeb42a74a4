// The commands and flags of quoratectl, from the tables behind its help.

import { globalFlags } from "../../src/ctl/command-line/settings.ts";
import { verbs } from "../../src/ctl/command-line/verbs.ts";
import { code, prose, table } from "./markdown.ts";

interface Flag {
  readonly name: string;
  readonly short?: string | undefined;
  readonly default: string;
  readonly doc: string;
}

function flagTable(flags: readonly Flag[]): string {
  return table(
    ["Flag", "Default", "Description"],
    flags.map((flag) => [
      code(flag.short === undefined ? `--${flag.name}` : `-${flag.short}, --${flag.name}`),
      code(flag.default),
      prose(flag.doc),
    ]),
  );
}

export function quoratectlBlocks(): string[] {
  return [
    "`quoratectl help COMMAND` also shows examples.",
    "## Global flags",
    "Each is also a variable, such as `QUORATECTL_ENDPOINTS` or `ETCDCTL_ENDPOINTS`.",
    flagTable(globalFlags),
    "## Commands",
    ...verbs
      .toSorted((a, b) => a.name.localeCompare(b.name, "en"))
      .flatMap(({ name, usage, doc, flags }) => [
        `### ${name}`,
        code(`quoratectl ${name} ${usage}`.trim()),
        prose(doc),
        ...(flags.length === 0 ? [] : [flagTable(flags)]),
      ]),
  ];
}
