// Fetches the metrics of a member from /metrics on its client port.

import { get } from "node:http";
import { addressOf, socketTo } from "../address.ts";
import type { Connection } from "../connection.ts";
import { CommandError, exitCodes, textOf } from "../command-line/failure.ts";

const timeoutMs = 5_000;

/** A member's metrics, and its clock minus ours. */
export interface MetricsReply {
  readonly text: string;
  readonly clockOffsetMs: number | undefined;
}

/** The text of /metrics at an endpoint. Fails with CommandError. */
export async function metricsText(connection: Connection, endpoint: string): Promise<string> {
  return (await metricsReply(connection, endpoint)).text;
}

/** Fails with CommandError. */
export async function metricsReply(
  connection: Connection,
  endpoint: string,
): Promise<MetricsReply> {
  const address = addressOf(endpoint, connection.tls);
  const url = `${endpoint.replace(/\/$/, "")}/metrics`;
  const options = {
    host: address.host,
    port: address.port,
    path: "/metrics",
    createConnection: () => socketTo(address).setTimeout(timeoutMs),
    timeout: timeoutMs,
  };
  try {
    const startedMs = Date.now();
    return await new Promise<MetricsReply>((resolve, reject) => {
      const request = get(options, (reply) => {
        let text = "";
        reply.setEncoding("utf8").on("data", (chunk: string) => {
          text += chunk;
        });
        reply.once("error", reject);
        reply.once("end", () => {
          if (reply.statusCode === 200) {
            resolve({ text, clockOffsetMs: offsetOf(reply.headers.date, startedMs) });
          } else {
            reject(new Error(`${url} answered ${reply.statusCode}`));
          }
        });
      });
      request.once("timeout", () => request.destroy(new Error(`${url} does not answer`)));
      request.once("error", reject);
    });
  } catch (error) {
    throw new CommandError(
      exitCodes.error,
      `cannot read metrics: ${textOf(error)}`,
      "the first of --endpoints must serve /metrics beside the API",
      { cause: error },
    );
  }
}

/** The Date header is truncated to seconds, so half a second is added. */
function offsetOf(date: string | undefined, startedMs: number): number | undefined {
  const theirs = date === undefined ? Number.NaN : Date.parse(date);
  return Number.isFinite(theirs) ? theirs + 500 - (startedMs + Date.now()) / 2 : undefined;
}

/** How much memory the process at an endpoint has. Fails with CommandError. */
export async function residentBytes(connection: Connection, endpoint: string): Promise<number> {
  const text = await metricsText(connection, endpoint);
  const value = Number(/^process_resident_memory_bytes (\S+)$/m.exec(text)?.[1]);
  if (!(value > 0)) {
    throw new CommandError(
      exitCodes.error,
      `${endpoint} has no metric process_resident_memory_bytes`,
    );
  }
  return value;
}
