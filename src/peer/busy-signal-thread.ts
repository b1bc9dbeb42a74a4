// The thread that sends a member's busy signals (busy-signals.ts).

import type { Socket } from "node:net";
import type { MemberId } from "../base/index.ts";
import type { Route } from "./transport.ts";

export interface ThreadSettings {
  /** One number in shared memory, which the main thread raises at each tick. */
  readonly ticks: Int32Array;
  readonly tickMs: number;
  /** After so many missed ticks the main thread counts as hung. */
  readonly missedTicksMax: number;
}

/** Replaces the connection to a member. */
export interface ThreadCommand {
  readonly to: MemberId;
  /** Undefined to have none. */
  readonly connection?: {
    readonly serial: number;
    readonly route: Route;
    readonly hello: Uint8Array;
  };
}

/** What the thread reports when a connection has ended. */
export interface Closing {
  readonly serial: number;
  readonly reason: string;
}

/**
 * The thread is made of this function's text, since a module would have to be found by its path in
 * a bundle. So it must use nothing else of this file.
 */
export function runBusySignalThread(): void {
  const { parentPort, workerData } = process.getBuiltinModule("node:worker_threads");
  const { ticks, tickMs, missedTicksMax } = workerData as ThreadSettings;
  const sockets = new Map<MemberId, Socket>();

  parentPort?.on("message", ({ to, connection }: ThreadCommand) => {
    sockets.get(to)?.destroy();
    sockets.delete(to);
    if (connection !== undefined) {
      const { host, port, tls } = connection.route;
      // The main thread has checked the names at this address, and nothing is read from it here.
      const options = { ...tls, host, port, checkServerIdentity: (): undefined => undefined };
      const socket =
        tls === undefined
          ? process.getBuiltinModule("node:net").connect({ host, port })
          : process.getBuiltinModule("node:tls").connect(options);
      socket.on("error", () => socket.destroy());
      socket.on("close", () => {
        const reason = socket.errored?.message ?? "the other side closed the connection";
        parentPort.postMessage({ serial: connection.serial, reason } satisfies Closing);
      });
      // A member that refuses the hello closes the connection.
      socket.setNoDelay(true).resume().write(connection.hello);
      sockets.set(to, socket);
    }
  });

  let seenTicks = 0;
  let missedTicks = 0;
  let seenCpuMs = 0;
  setInterval(() => {
    const nowTicks = Atomics.load(ticks, 0);
    missedTicks = nowTicks === seenTicks ? missedTicks + 1 : 0;
    seenTicks = nowTicks;
    if (missedTicks === 0 || missedTicks > missedTicksMax) {
      return;
    }
    const [all, own] = [process.cpuUsage(), process.threadCpuUsage()];
    const cpuMs = (all.user + all.system - own.user - own.system) / 1000;
    // A member that waits for its disk is not busy, and had better be replaced.
    const isWorking = cpuMs - seenCpuMs > tickMs / 100;
    seenCpuMs = cpuMs;
    // The two timers drift, so one look may fall between two ticks that are on time.
    if (missedTicks > 1 && isWorking) {
      for (const socket of sockets.values()) {
        if (socket.writableLength === 0) {
          socket.write("\0");
        }
      }
    }
  }, tickMs);
}
