// The CPU time that a Redis command takes on the main thread of a server. Others wait for as long.

import { on } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { type CommandLine, encodeLines } from "../../test/protocols/redis/compare/connection.ts";
import { elementCount, lineOf } from "./command-rows.ts";

export interface Server {
  readonly port: number;
  readonly pid: number;
}

/** Commands that are sent together, so that sockets and the disk count little. */
const pipelineLength = 16;
/** Replies are not parsed: the one to this word ends them. */
const lastWord = "end-of-pipeline";

function cpuMicroseconds(pid: number): number {
  return Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, "utf8"), 10) / 1_000;
}

/** Each when the one before is answered. */
export async function sendPipelines(
  port: number,
  pipelines: Iterable<readonly CommandLine[]>,
): Promise<void> {
  const socket = connect({ port, host: "127.0.0.1", noDelay: true }).setEncoding("latin1");
  socket.once("end", () => socket.destroy(new Error("the server has closed the connection")));
  const chunks = on(socket, "data");
  try {
    for (const lines of pipelines) {
      socket.write(encodeLines([...lines, ["ECHO", lastWord]]), "latin1");
      for (let text = "\r\n"; !text.endsWith(`${lastWord}\r\n`);) {
        text = text.slice(-2 * lastWord.length) + ((await chunks.next()).value as [string])[0];
        const error = /\r\n-([A-Z]{3,} .*)/.exec(text);
        if (error !== null) {
          throw new Error(`${lines[0]?.[0]}: ${error[1]}`);
        }
      }
    }
  } finally {
    socket.destroy();
  }
}

/** Microseconds for one command of a row. */
export async function measureCost(server: Server, row: string, seconds: number): Promise<number> {
  let count = 0;
  function* pipelines(): Generator<CommandLine[]> {
    for (const endMs = performance.now() + seconds * 1_000; performance.now() < endMs;) {
      // A prime, so that the numbers jump about.
      yield Array.from({ length: pipelineLength }, () =>
        lineOf(row, (count++ * 1_931) % elementCount),
      );
    }
  }
  const before = cpuMicroseconds(server.pid);
  await sendPipelines(server.port, pipelines());
  return (cpuMicroseconds(server.pid) - before) / count;
}
