// Release 0.2 read only decimal numbers, of up to 400 bytes. What is beyond a double was infinite
// or 0, and a timeout could have any length.

import { ErrorReply } from "../../resp/reply.ts";
import { floatOf } from "../arguments/arguments.ts";
import {
  type FloatSyntax,
  timeoutIsNegative,
  timeoutIsNoFloat,
  withFloatSyntax,
} from "../arguments/floats.ts";
import type { Command } from "../command.ts";
import { geoCommands } from "../geo/geo.ts";
import { geoSearchCommands } from "../geo/search-commands.ts";
import { sortCommands } from "../sort/sort.ts";
import { blockingListCommands } from "../lists/blocking.ts";
import { blockingSortedSetCommands } from "../sorted-sets/blocking.ts";
import { rangeCommands } from "../sorted-sets/by-range.ts";
import { combiningCommands } from "../sorted-sets/combined.ts";
import { sampleCommands } from "../sorted-sets/pops.ts";
import { sortedSetCommands } from "../sorted-sets/sorted-sets.ts";
import type { Overrides } from "./override.ts";

const syntax: FloatSyntax = {
  double: (text) => floatOf(text),
  bound: (text) => (text.length === 0 ? 0 : floatOf(text)),
  sortWeight(text) {
    const start = text.findIndex((byte) => byte !== 0x20);
    return start < 0 ? 0 : floatOf(text.subarray(start));
  },
  decimal: (text) => text,
  timeoutMs(text) {
    const seconds = floatOf(text);
    if (seconds === undefined || !Number.isFinite(seconds)) {
      throw new ErrorReply(timeoutIsNoFloat);
    }
    const timeoutMs = Math.ceil(seconds * 1_000);
    if (timeoutMs < 0) {
      throw new ErrorReply(timeoutIsNegative);
    }
    return timeoutMs;
  },
};

function withEarlierSyntax(current: Command): Partial<Command> {
  const { waits } = current;
  return {
    execute: (context, args) => withFloatSyntax(syntax, () => current.execute(context, args)),
    ...(waits && { waits: (args) => withFloatSyntax(syntax, () => waits(args)) }),
  };
}

const names = [
  ...[
    [blockingListCommands, blockingSortedSetCommands, geoCommands, geoSearchCommands, sortCommands],
    [sortedSetCommands, rangeCommands, combiningCommands, sampleCommands],
  ]
    .flat(2)
    .map(({ name }) => name),
  "hincrbyfloat",
  "incrbyfloat",
  "increx",
  "zmove",
];

export const floats: Overrides = Object.fromEntries(names.map((name) => [name, withEarlierSyntax]));
