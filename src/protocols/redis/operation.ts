// Builds the log operation by which Redis clients change data, with what their scripts need.

import { sessionCommands } from "./admin/commands.ts";
import type { ScriptRuntime } from "./commands/command.ts";
import type { ScriptEngine } from "./commands/scripts/engine.ts";
import { redisTransactionWith } from "./commands/execution/transaction.ts";
import { luaEngine } from "./scripting/engine.ts";

export function scriptRuntimeWith(engine: ScriptEngine = luaEngine): ScriptRuntime {
  return {
    engine,
    connectionCommands: new Map(sessionCommands.map((command) => [command.name, command])),
  };
}

export const scriptRuntime: ScriptRuntime = scriptRuntimeWith();

export const redisTransaction: ReturnType<typeof redisTransactionWith> =
  redisTransactionWith(scriptRuntime);
