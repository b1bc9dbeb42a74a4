// Logging in over the text protocol, as Memcached has it: the first command of a connection stores
// "user password" under any key.

import { fromUtf8Exactly } from "../../../base/index.ts";
import { refusalOfLogin } from "../refusals.ts";
import { answerOnly, Action, writeRefusalLine } from "./request.ts";
import { splitLine } from "./words.ts";

export const loginBytesMax = 1_024;

const unauthenticatedLine = "CLIENT_ERROR unauthenticated\r\n";

export const unauthenticated = answerOnly((output) => output.ascii(unauthenticatedLine));

/**
 * Clients log in only when they connect. On a connection that stayed open, the values that they go
 * on to store would be taken for names and passwords.
 */
export const lostLogin: Action = new Action((session, output) => {
  output.ascii(unauthenticatedLine);
  session.end();
});

export function logIn(value: Buffer): Action {
  return new Action(async (session, output) => {
    const [name, password] = splitLine(value);
    if (name === undefined || password === undefined) {
      output.ascii("CLIENT_ERROR bad authentication token format\r\n");
      return;
    }
    try {
      await session.logIn(fromUtf8Exactly(name), fromUtf8Exactly(password));
      output.ascii("STORED\r\n");
    } catch (error) {
      writeRefusalLine(output, refusalOfLogin(error));
    }
  });
}
