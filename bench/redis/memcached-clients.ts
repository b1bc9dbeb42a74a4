// A load of Memcached clients.

import { measureExchanges } from "./raw-clients.ts";

const valueBytes = 256;
const keys = 100_000;
const value = "x".repeat(valueBytes);

export interface MemcachedLoad {
  readonly command: "set" | "get";
  readonly clients: number;
}

/** Requests a second. */
export function measureMemcached(
  port: number,
  { command, clients }: MemcachedLoad,
  seconds: number,
): Promise<number> {
  const end = Buffer.from(command === "get" ? "END\r\n" : "STORED\r\n");
  return measureExchanges(port, clients, seconds, {
    nextRequest() {
      const key = `key:${Math.floor(Math.random() * keys)}`;
      return command === "get" ? `get ${key}\r\n` : `set ${key} 0 0 ${valueBytes}\r\n${value}\r\n`;
    },
    isWhole(answer) {
      const isWhole = answer.subarray(-end.length).equals(end);
      if (!isWhole && answer.includes("ERROR")) {
        throw new Error(answer.toString().trimEnd());
      }
      return isWhole;
    },
  });
}
