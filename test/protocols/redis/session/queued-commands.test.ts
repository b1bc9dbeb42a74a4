import { expect, it } from "vitest";
import { utf8 } from "../../../../src/base/index.ts";
import type { Command } from "../../../../src/protocols/redis/commands/command.ts";
import { commands } from "../../../../src/protocols/redis/commands/index.ts";
import {
  type QueuedCommand,
  QueuedCommands,
} from "../../../../src/protocols/redis/session/queued-commands.ts";

function commandOf(name: string, words: readonly string[], execute?: () => string): QueuedCommand {
  return { spec: commands.get(name) as Command, name, args: words.map(utf8), execute };
}

it("gives back what was queued, in its order, and holds little for each word", () => {
  const sent = Array.from({ length: 20_000 }, (_, at) =>
    at % 7_000 === 9
      ? commandOf("get", [`${at}`], () => "OK")
      : commandOf(at % 2 === 0 ? "del" : "dbsize", ["", `key:${at}`].slice(at % 3)),
  );
  const queued = new QueuedCommands();
  sent.forEach((command) => queued.add(command));
  const shown = ({ spec, name, args, execute }: QueuedCommand): string =>
    JSON.stringify([spec.name, name, execute?.(), ...args.map((arg) => arg.join())]);
  expect(Array.from(queued, shown)).toEqual(sent.map(shown));
  expect([queued.count, queued.sizeBytes < 100 * sent.length]).toEqual([sent.length, true]);
});

it("is too large beyond five million words, however short they are", () => {
  const queued = new QueuedCommands();
  const command = commandOf("del", new Array<string>(9_999).fill(""));
  while (!queued.isTooLarge) {
    queued.add(command);
  }
  expect(queued.count).toBe(501);
});
