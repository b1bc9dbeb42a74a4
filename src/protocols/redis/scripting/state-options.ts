// What a state of Lua is made with.

import type { LuaLimitError } from "./lua-error.ts";

export interface StateOptions {
  /** False for the libraries as they are below feature level 3, faults included. */
  readonly isExact: boolean;
  /** False below feature level 13 (lua-patches.ts). */
  readonly isPatched: boolean;
  /** False below feature level 19: functions count all of a string or table that they are given. */
  readonly isLinear: boolean;
  /** False below feature level 32: converting numbers counts far less than it takes. */
  readonly isWeighted: boolean;
  /** Called after each `stepsPerCall` instructions. May throw, as may `onFull`. */
  readonly onSteps: () => void;
  readonly stepsPerCall: number;
  readonly onFull: () => never;
  /** Unless it throws, the error is raised in Lua. */
  readonly onLimit: (error: LuaLimitError) => void;
  /** Told of work that is no instruction, as so many of them. May throw. */
  readonly onWork: (steps: number) => void;
}
