// The options of a LuaState.

import type { LuaLimitError } from "./lua-error.ts";

export interface StateOptions {
  /** False for release 0.2, which has lower limits and counts too little for converting numbers. */
  readonly isWeighted: boolean;
  /** Called after each `stepsPerCall` instructions. May throw, as may `onFull`. */
  readonly onSteps: () => void;
  readonly stepsPerCall: number;
  readonly onFull: () => never;
  /** Unless it throws, the error is raised in Lua. */
  readonly onLimit: (error: LuaLimitError) => void;
  /** Reports other work than instructions, as so many of them. May throw. */
  readonly onWork: (steps: number) => void;
}
