// Diagnoses a call that got no reply: connects to each endpoint once more and describes what
// happens. Only a command that has already failed does this.

import type { Socket } from "node:net";
import { addressOf, socketTo } from "../address.ts";
import type { Connection } from "../connection.ts";
import { textOf } from "../command-line/failure.ts";

const probeTimeoutMs = 1_000;
/** The HTTP/2 connection preface, with empty settings. */
const preface = Buffer.concat([
  Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
  Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]),
]);
const settingsFrame = 4;
const tlsAlert = 0x15;

/** A line for each endpoint. */
export function diagnose(connection: Connection): Promise<string[]> {
  return Promise.all(
    connection.endpoints.map(
      async (endpoint) => `${endpoint}: ${await probe(connection, endpoint)}`,
    ),
  );
}

async function probe(connection: Connection, endpoint: string): Promise<string> {
  const address = addressOf(endpoint, connection.tls);
  let socket: Socket | undefined;
  try {
    socket = socketTo(address, { ALPNProtocols: ["h2"] });
    return await firstResponse(socket, address.tls !== undefined);
  } catch (error) {
    return textOf(error);
  } finally {
    socket?.destroy();
  }
}

/** Describes the server's first response. */
function firstResponse(socket: Socket, secure: boolean): Promise<string> {
  return new Promise((resolve) => {
    const timer = setTimeout(
      () => resolve("no answer; is the address right, and is it let through?"),
      probeTimeoutMs,
    );
    const done = (text: string): void => {
      clearTimeout(timer);
      resolve(text);
    };
    socket.once(secure ? "secureConnect" : "connect", () => socket.write(preface));
    socket.once("data", (bytes: Buffer) => done(answerText(bytes)));
    socket.once("error", (error) => done(faultText(error, secure)));
    socket.once("close", () =>
      done(
        secure
          ? "closes the connection; does it ask for a client's certificate (--cert, --key)?"
          : "closes the connection; if it speaks TLS, write https:// and give --cacert",
      ),
    );
  });
}

function answerText(bytes: Buffer): string {
  if (bytes[3] === settingsFrame) {
    return (
      "answers, but no call came back in time; endpoint status shows whether there is a leader, " +
      "--command-timeout gives a large request more time, and --dial-timeout a busy member"
    );
  }
  return bytes[0] === tlsAlert
    ? "speaks TLS: write https:// and give --cacert"
    : "answers, but does not speak gRPC";
}

const faults: readonly (readonly [RegExp, string])[] = [
  [/ECONNREFUSED/, "connection refused; is a member listening there?"],
  [/ENOENT/, "no such socket; is a member listening there?"],
  [/ENOTFOUND|EAI_AGAIN/, "no such host"],
  [/EHOSTUNREACH|ENETUNREACH/, "no way to that host"],
  [/wrong version number|packet length too long/, "does not speak TLS: write http://"],
  [
    /certificate required|handshake failure/,
    "asks for a client's certificate: give --cert and --key",
  ],
  [/self.signed|unable to (?:get|verify)|issuer/i, "its certificate is not signed by --cacert"],
  [/altnames|Hostname\/IP/, "its certificate is for another host"],
];

function faultText(error: Error, secure: boolean): string {
  const text = textOf(error);
  const code = "code" in error ? String(error.code) : "";
  const known = faults.find(([pattern]) => pattern.test(`${code} ${text}`))?.[1];
  const reason = text.replace(/^[0-9A-F]+:error:[^:]*:|\n[^]*$/g, "");
  return known === undefined ? reason : `${known}${secure ? ` (${reason})` : ""}`;
}
