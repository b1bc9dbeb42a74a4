// Sends Memcached's text to a port, on a connection of its own.

import { connect } from "node:net";

/** All replies to these lines. `last` matches their end, for a server that does not know `mn`. */
export async function askMemcached(port: number, lines: string, last?: RegExp): Promise<string> {
  const socket = connect(port, "127.0.0.1").setEncoding("latin1");
  socket.write(`${lines}\r\n${last === undefined ? "mn\r\n" : ""}`);
  let replies = "";
  for await (const text of socket) {
    replies += text;
    if ((last ?? /MN\r\n$/).test(replies)) {
      return replies.replace(/MN\r\n$/, "");
    }
  }
  throw new Error(`the connection was closed after ${JSON.stringify(replies)}`);
}
