// Removes the file that a killed process left of its unix socket, since nobody could listen there
// otherwise. The file is removed only if it is a socket on which nobody answers. Anything else is
// left, and the listener fails with its own error.

import { lstatSync, unlinkSync } from "node:fs";
import { connect } from "node:net";

/** Removes the socket at `path` if nobody listens on it; never rejects. */
export async function clearStaleSocket(path: string): Promise<void> {
  const isSocket = lstatSync(path, { throwIfNoEntry: false })?.isSocket() ?? false;
  if (!isSocket) {
    return;
  }
  const isAnswered = await new Promise<boolean>((resolve) => {
    const socket = connect({ path });
    socket.once("connect", () => {
      socket.destroy();
      resolve(true);
    });
    socket.once("error", (error: NodeJS.ErrnoException) => resolve(error.code !== "ECONNREFUSED"));
  });
  if (!isAnswered) {
    unlinkSync(path);
  }
}
