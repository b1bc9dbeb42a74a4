// Logging in over the text protocol, as Memcached has it: the first command of a connection stores
// "user password" under any key.

import { fromUtf8Exactly, QuorateError } from "../../base/index.ts";
import { answerOnly, Turn } from "./request.ts";
import { splitLine } from "./words.ts";

export const loginBytesMax = 1_024;

export const unauthenticated = answerOnly((output) =>
  output.ascii("CLIENT_ERROR unauthenticated\r\n"),
);

export function logIn(value: Buffer): Turn {
  return new Turn(async (session, output) => {
    const [name, password] = splitLine(value);
    if (name === undefined || password === undefined) {
      output.ascii("CLIENT_ERROR bad authentication token format\r\n");
      return;
    }
    try {
      await session.logIn(fromUtf8Exactly(name), fromUtf8Exactly(password));
      output.ascii("STORED\r\n");
    } catch (error) {
      if (!(error instanceof QuorateError)) {
        throw error;
      }
      output.ascii("CLIENT_ERROR authentication failure\r\n");
    }
  });
}
