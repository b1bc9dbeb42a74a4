// cli: the two commands, `quorate` (the server) and `quoratectl` (the client, src/ctl).
//
// The server starts in these steps:
//
//   bin/quorate, quorate.cts   set what must be set before any code runs
//   quorate.ts                 decides what the arguments ask for
//   config/settings.ts         collects flags, variables and the configuration file
//   config/build-config.ts     checks them and makes a ServerConfig
//   serve.ts                   starts the server of src/server
//   lifecycle.ts               handles signals, failures and the exit
//
// Rules: no other code of the server reads process arguments or the environment, or ends the
// process. The table in flags/ defines every flag, and docs/reference/flags.md shows it.

export { buildConfig } from "./config/build-config.ts";
export type { LogConfig, ServerConfig } from "./config/config.ts";
export { ConfigError } from "./config/config-error.ts";
export type { RunningServer, Serve } from "./lifecycle.ts";
export { createLogger } from "./log/logger.ts";
export { collectSettings, parseArguments } from "./config/settings.ts";
