// The log, written by pino with the keys of etcd's logs (level, ts, caller, msg): JSON, or text on
// a terminal. Lines are written at once if possible, so that a crash loses none.

import { openSync } from "node:fs";
import { styleText } from "node:util";
import pino from "pino";
import type { Logger } from "../../base/index.ts";
import { callerOf } from "./caller.ts";
import type { LogConfig } from "../config/config.ts";
import { LogOutput } from "./log-output.ts";
import { type LogRotation, RotatingFile } from "./rotating-file.ts";
import { ConfigError } from "../config/config-error.ts";

interface LineSink {
  write(line: string): void;
}

/** Opens the outputs. Throws ConfigError when a file cannot be opened. */
export function createLogger(config: LogConfig, colours: boolean): Logger {
  const sinks = config.outputs.map((output) =>
    openSink(output, config.rotation, (count) =>
      logger.error({ output, count }, "log lines were lost: the output did not take them"),
    ),
  );
  const format =
    config.format === "console"
      ? (line: string): string => consoleLine(line, colours)
      : (line: string): string => line;
  const sink: LineSink =
    sinks.length === 1 && sinks[0] !== undefined && config.format === "json"
      ? sinks[0]
      : {
          write(line) {
            const text = format(line);
            for (const each of sinks) {
              each.write(text);
            }
          },
        };
  const logger: Logger = pino(
    {
      level: config.level,
      base: null,
      messageKey: "msg",
      timestamp: () => `,"ts":"${new Date().toISOString()}"`,
      formatters: { level: (label) => ({ level: label }) },
      // pino calls this only for lines that it writes.
      ...(config.format === "json" && {
        mixin: (_fields, level, self) => ({
          caller: callerOf(self[pino.levels.labels[level] as pino.Level]),
        }),
      }),
    },
    sink,
  );
  return logger;
}

function openSink(
  output: string,
  rotation: LogRotation | undefined,
  onDropped: (count: number) => void,
): LineSink {
  if (output === "stderr" || output === "stdout") {
    // Node.js makes a pipe non-blocking when its stream is first asked for.
    return new LogOutput(process[output].fd, onDropped);
  }
  try {
    return rotation === undefined
      ? new LogOutput(openSync(output, "a"), onDropped)
      : new RotatingFile(output, rotation);
  } catch (error) {
    throw new ConfigError(`cannot open the log: ${(error as Error).message}`);
  }
}

const levelColours = {
  debug: "gray",
  info: "cyan",
  warn: "yellow",
  error: "red",
  fatal: "red",
} as const;

/** One JSON line of the log as a person reads it: time, level, message, then what is left. */
export function consoleLine(line: string, colours: boolean): string {
  const { level, ts, msg, ...fields } = JSON.parse(line) as {
    readonly level: keyof typeof levelColours;
    readonly ts: string;
    readonly msg: string;
    readonly [field: string]: unknown;
  };
  const paint = (colour: Parameters<typeof styleText>[0], text: string): string =>
    colours ? styleText(colour, text, { validateStream: false }) : text;
  const rest = Object.entries(fields).map(
    ([key, value]) => ` ${paint("gray", `${key}=`)}${fieldText(value)}`,
  );
  const label = paint(levelColours[level], level.toUpperCase().padEnd(5));
  return `${paint("gray", ts.slice(11, 23))} ${label} ${msg}${rest.join("")}\n`;
}

function fieldText(value: unknown): string {
  if (typeof value === "string" && /^[^\s"=\p{Cc}]+$/u.test(value)) {
    return value;
  }
  // JSON leaves the controls above ASCII as they are, which terminals obey too.
  return JSON.stringify(value).replaceAll(
    /\p{Cc}/gu,
    (sign) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
