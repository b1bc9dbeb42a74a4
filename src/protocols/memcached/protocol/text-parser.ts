// Reads requests of the text protocol, with those of the meta commands among them: a line, and for
// some commands a value of as many bytes as the line says.

import { protectedModeText } from "../../../admission/index.ts";
import type { Session } from "../session/session.ts";
import type { Input } from "./input.ts";
import { metaCommands } from "./meta-commands.ts";
import { countOf } from "./numbers.ts";
import { answerOnly, type Parser, type Request, Action } from "./request.ts";
import { PendingValue, textCommands, type TextCommand } from "./text-commands.ts";
import { logIn, loginBytesMax, lostLogin, unauthenticated } from "./text-login.ts";
import { splitLine, textOf } from "./words.ts";

/** As in Memcached, where only lines of keys to get may be longer. */
const lineBytesMax = 2_048;
/** @limit memcached: Length of a `get` line. The connection is closed. */
const getLineBytesMax = 1024 * 1024;

const lineEndBytes = 2;

const unknownCommand = answerOnly((output) => output.ascii("ERROR\r\n"));
const endConnection = new Action((session) => session.end());

const denial = new Action((session, output) => {
  output.ascii(`CLIENT_ERROR ${protectedModeText}\r\n`);
  session.end();
});

const commands: ReadonlyMap<string, TextCommand> = new Map([...textCommands, ...metaCommands]);

export class TextParser implements Parser {
  readonly #input: Input;
  #pending: PendingValue | undefined;
  /** At its last request; also without a password, as while authentication is off. */
  #wasLoggedIn = false;

  constructor(input: Input) {
    this.#input = input;
  }

  next(session: Session): Request | Action | undefined {
    if (session.client.isDenied) {
      return denial;
    }
    if (this.#pending === undefined) {
      const line = this.#input.line();
      if (line === undefined) {
        return this.#judgeLength();
      }
      const { isLoggedIn } = session.client;
      if (!isLoggedIn && (this.#wasLoggedIn || session.client.login !== undefined)) {
        return lostLogin;
      }
      this.#wasLoggedIn = isLoggedIn;
      const parsed = isLoggedIn ? this.#parse(line) : this.#parseLogin(line);
      if (!(parsed instanceof PendingValue)) {
        return parsed;
      }
      const refusal = parsed.refusalIn(session);
      if (refusal !== undefined) {
        this.#input.skip(parsed.sizeBytes + lineEndBytes);
        return refusal;
      }
      this.#pending = parsed;
    }
    return this.#complete(this.#pending);
  }

  #parse(line: Buffer): Request | Action | PendingValue {
    const words = splitLine(line);
    const [first] = words;
    const command = first === undefined ? undefined : commands.get(textOf(first));
    if (command === undefined) {
      // Of a browser that was led to this port.
      return textOf(words.at(-1) ?? line).startsWith("HTTP/") ? endConnection : unknownCommand;
    }
    const { wordsMin, wordsMax, parse } = command;
    return words.length < wordsMin || words.length > wordsMax ? unknownCommand : parse(words);
  }

  /** Name and password come as the value of any key. */
  #parseLogin(line: Buffer): Request | Action | PendingValue {
    const words = splitLine(line);
    const [name, , , , size] = words;
    const sizeBytes =
      name !== undefined && size !== undefined && textOf(name) === "set"
        ? countOf(size)
        : undefined;
    return sizeBytes !== undefined && sizeBytes <= loginBytesMax
      ? new PendingValue(sizeBytes, false, logIn)
      : unauthenticated;
  }

  #complete(pending: PendingValue): Request | Action | undefined {
    const { sizeBytes } = pending;
    const data = this.#input.take(sizeBytes + lineEndBytes);
    if (data === undefined) {
      return undefined;
    }
    this.#pending = undefined;
    const isWhole = data[sizeBytes] === 0x0d && data[sizeBytes + 1] === 0x0a;
    return isWhole ? pending.complete(data.subarray(0, sizeBytes)) : pending.badChunk;
  }

  #judgeLength(): Request | Action | undefined {
    const { sizeBytes } = this.#input;
    if (sizeBytes <= lineBytesMax) {
      return undefined;
    }
    if (!/^ {0,100}gets? /.test(textOf(this.#input.peek(120)))) {
      return endConnection;
    }
    return sizeBytes <= getLineBytesMax
      ? undefined
      : new Action((session, output) => {
          output.ascii("CLIENT_ERROR line is too long\r\n");
          session.end();
        });
  }
}
