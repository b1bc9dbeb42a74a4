// The server's flags and feature gates, from the tables that parse them.

import { type Flag, flagTable, legacyNames } from "../../src/cli/flags/index.ts";
import { featureGates } from "../../src/server/index.ts";
import { code, prose, table } from "./markdown.ts";

function description({ doc, choices }: Flag): string {
  return prose(doc) + (choices === undefined ? "" : ` Values: ${choices.map(code).join(", ")}.`);
}

export function flagBlocks(): string[] {
  const working = flagTable.filter(({ status }) => status === "works");
  const others = flagTable.filter(({ status }) => status !== "works");
  return [
    "[Configuration](../operations/configuration.md) explains variables and the configuration file.",
    ...[...Map.groupBy(working, ({ group }) => group)].flatMap(([group, flags]) => [
      `## ${group}`,
      table(
        ["Flag", "Default", "Description"],
        flags.map((flag) => [code(`--${flag.name}`), code(flag.default), description(flag)]),
      ),
    ]),
    "## Feature gates",
    table(
      ["Gate", "Default", "Changeable", "Description"],
      featureGates.map((gate) => [
        code(gate.name),
        code(String(gate.default)),
        gate.works ? "yes" : "no",
        prose(gate.doc),
      ]),
    ),
    "## etcd flags that do not apply",
    "An ignored flag causes a warning. A refused one stops the start.",
    table(
      ["Flag", "Status", "Reason"],
      others.map(({ name, status, doc }) => [code(`--${name}`), status, prose(doc)]),
    ),
    `Also ignored, as in etcd: ${legacyNames.map(code).join(", ")}.`,
  ];
}
