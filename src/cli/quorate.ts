// The server's main module. quorate.cts loads it after it has set the size of the thread pool.

import { buildConfig } from "./config/build-config.ts";
import { runCheckData } from "./check-data.ts";
import type { ServerConfig } from "./config/config.ts";
import { ConfigError } from "./config/config-error.ts";
import { lookUpFlag } from "./flags/index.ts";
import { letBuffersGrow, letHeapGrow, letYoungGenerationGrow } from "./heap-growth.ts";
import { helpText } from "./help.ts";
import { runServer } from "./lifecycle.ts";
import { createLogger } from "./log/logger.ts";
import { serve } from "./serve.ts";
import { collectSettings, type Notice, parseArguments } from "./config/settings.ts";
import { runGateway } from "./tcp-gateway.ts";
import { versionText } from "./version.ts";

/** What the arguments ask for. */
type Request =
  | { readonly kind: "print"; readonly text: string }
  | { readonly kind: "serve"; readonly config: ServerConfig; readonly notices: readonly Notice[] };

function readRequest(args: readonly string[]): Request {
  const line = parseArguments(args);
  if (line.kind === "help") {
    return { kind: "print", text: helpText(process.stdout.columns ?? 80) };
  }
  if (line.flags.get("version")?.text === "true") {
    const found = lookUpFlag("emulate-version");
    const given = line.flags.get("emulate-version")?.text;
    return {
      kind: "print",
      text: versionText(given ?? (found.kind === "flag" ? found.flag.default : "")),
    };
  }
  const settings = collectSettings(line.flags, process.env);
  return { kind: "serve", ...buildConfig(settings, process.stderr.isTTY) };
}

/** What the server makes is for its own user: data, logs, keys. */
const creationMask = 0o077;

const progressIntervalMs = 500;

/** A reader that has seen enough, such as `head`, closes the pipe: that is no failure. */
function guardOutput(failureCode: number): void {
  process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code !== "EPIPE") {
      process.stderr.write(`quorate: standard output: ${error.message}\n`);
      process.exit(failureCode);
    }
  });
}

/** Reads a data directory and ends. */
async function check(args: readonly string[]): Promise<void> {
  guardOutput(2);
  let drawnMs = performance.now();
  const isDue = (): boolean => performance.now() - drawnMs > progressIntervalMs;
  process.exitCode = await runCheckData(args, {
    out: (text) => process.stdout.write(text),
    progress: (text) => {
      if (process.stderr.isTTY && (text === "" || isDue())) {
        drawnMs = performance.now();
        process.stderr.write(`\r\u001b[K${text}`);
      }
    },
  });
}

/** Runs a gateway until it is told to stop. */
async function pass(args: readonly string[]): Promise<void> {
  guardOutput(1);
  try {
    process.exitCode = await runGateway(args);
  } catch (error) {
    fail(error);
  }
}

function main(): void {
  // There is nowhere to tell of it, and the exit code must stay what it is.
  process.stderr.on("error", () => undefined);
  const [first, ...rest] = process.argv.slice(2);
  if (first === "check-data") {
    void check(rest);
    return;
  }
  if (first === "gateway") {
    void pass(rest);
    return;
  }
  const request = readRequest(process.argv.slice(2));
  if (request.kind === "print") {
    guardOutput(1);
    process.stdout.write(request.text);
    return;
  }
  const { config, notices } = request;
  process.umask(creationMask);
  const colours = process.stderr.isTTY && (process.env["NO_COLOR"] ?? "") === "";
  const logger = createLogger(config.log, colours);
  for (const notice of notices) {
    logger[notice.level](notice.fields, notice.message);
  }
  letHeapGrow();
  letBuffersGrow(config.memoryBudgetBytes);
  letYoungGenerationGrow(config.memoryBudgetBytes);
  runServer(serve, config, logger);
}

function fail(error: unknown): void {
  if (!(error instanceof ConfigError)) {
    throw error;
  }
  process.stderr.write(`quorate: ${error.message}\n`);
  process.exitCode = error.exitCode;
}

try {
  main();
} catch (error) {
  fail(error);
}
