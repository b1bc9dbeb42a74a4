// Many commands with their answers, as text.

import { expect } from "vitest";
import type { CommandWorld } from "./command-world.ts";

/** Lines of "command -> answer", the answer in JSON. */
export function checkLines(world: CommandWorld, lines: string): void {
  for (const line of lines.split("\n").map((text) => text.trim())) {
    const [command, answer] = line.split(" -> ");
    if (command !== undefined && answer !== undefined) {
      expect({ command, answer: world.run(command) }).toEqual({
        command,
        answer: JSON.parse(answer),
      });
    }
  }
}
