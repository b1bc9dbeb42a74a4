// Clients that send random commands, on data and on their connection, and go at any moment.

import { connect } from "node:net";
import { SeededRng } from "../../../../src/base/index.ts";
import { binaryDialect } from "../../memcached/compare/binary-requests.ts";
import { textDialect } from "../../memcached/compare/text-requests.ts";
import { drawSequence } from "../compare/compare.ts";
import type { CommandLine } from "../compare/connection.ts";

const clientCount = 20;

/** `;` separates commands, `|` words to choose from. `ID` is that of some client. */
const templates = `
  HELLO 2|3
  RESET|QUIT|MONITOR|READONLY|UNWATCH|MULTI|EXEC|DISCARD|PING|INFO|FLUSHALL|ROLE
  SELECT 0|1
  SWAPDB 0 1
  MULTI;SET|RPUSH|PUBLISH k|l 1
  MULTI;INCR n;SUBSCRIBE|PSUBSCRIBE|SSUBSCRIBE|WATCH k|l;EXEC
  MULTI;INCR n;CLIENT TRACKING ON|OFF;GET k;EXEC
  MULTI;INCR n;MONITOR|PING;EXEC
  WATCH k|l|missing;MULTI;DEL k|l;EXEC
  SUBSCRIBE|SSUBSCRIBE|UNSUBSCRIBE|SUNSUBSCRIBE k|l|__redis__:invalidate|__keyspace@0__:k
  PSUBSCRIBE|PUNSUBSCRIBE *|k*|__key*
  PUBLISH|SPUBLISH k|l text
  CLIENT TRACKING ON BCAST|OPTIN|OPTOUT|NOLOOP;GET k
  HELLO 3;CLIENT TRACKING ON|OFF;MGET k l
  CLIENT TRACKING ON REDIRECT ID
  CLIENT CACHING|REPLY|NO-TOUCH YES|NO|ON|OFF|SKIP
  CLIENT KILL ID ID
  CLIENT UNBLOCK ID ERROR|TIMEOUT
  CLIENT LIST|INFO|TRACKINGINFO|UNPAUSE
  CLIENT PAUSE 1|3 WRITE|ALL
  OBJECT IDLETIME k|l
  BLPOP|BRPOP l|k l|m 0|0.002
  BLMOVE l|m l|m|k LEFT|RIGHT LEFT 0|0.002
  BLMOVEM l|m l|m|k LEFT RIGHT 0|0.002 COUNT|EXACTLY 1|3 OBO|BULK
  BZMOVE z z|k|y MIN|MAX 0|0.002 COUNT 1|3
  BRPOPLPUSH l m 0|0.002
  BLMPOP 0|0.002 2 l m LEFT COUNT 1|3
  BZPOPMIN|BZPOPMAX z 0|0.002
  BZMPOP 0|0.002 1 z MIN COUNT 1|3
  XREAD BLOCK 0|2 STREAMS x|k $|0|+
  XREADGROUP GROUP g c|d BLOCK 0|2 STREAMS x >|>|0
  XGROUP CREATE x g $ MKSTREAM;XADD x MAXLEN 5 * f v
  XGROUP DESTROY x g
  RPUSH l|m 1 2
  ZADD z 1|2 a|b 3 c
  SET k|l|x v PX 1|5|1000
  DEL k|l|m|x|z
  RENAME l|x|z k|m|x
  EVAL|EVAL_RO return(redis.call(ARGV[1],KEYS[1],1)) 1 l|k RPUSH|PUBLISH|LINDEX`
  .trim()
  .split(/\n */);

function drawLines(rng: SeededRng, ids: readonly string[]): CommandLine[] {
  const pick = <T>(all: readonly T[]): T => all[rng.below(all.length)] as T;
  if (rng.below(8) === 0) {
    return drawSequence(rng).slice(0, 5);
  }
  return pick(templates)
    .split(";")
    .map((line) =>
      line.split(" ").map((word, at, words) => {
        const isId = word === "ID" && words[at + 1] !== "ID";
        return isId ? pick(ids) : pick(word.split("|"));
      }),
    );
}

function encode(line: CommandLine): string {
  return `*${line.length}\r\n${line.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`;
}

/** One connection. Resolves with what was answered. */
function visit(
  port: number,
  rng: SeededRng,
  ids: readonly string[],
  login: string,
): Promise<string> {
  const dialect = [textDialect, binaryDialect][rng.below(16)];
  const draw = (): string => dialect?.draw(rng) ?? drawLines(rng, ids).map(encode).join("");
  const socket = connect(port, "127.0.0.1");
  const goOn = (left: number): void => {
    if (left > 0) {
      const text = draw();
      const length = rng.below(30) === 0 ? rng.below(text.length) : text.length;
      socket.write(text.slice(0, length), "latin1");
      setTimeout(goOn, rng.below(2) * rng.below(6), left - 1);
    } else if (rng.below(4) === 0) {
      socket.end();
    } else if (!socket.destroyed) {
      socket.resetAndDestroy();
    }
  };
  socket.once("connect", () => {
    socket.write(dialect === undefined ? login + encode(["CLIENT", "ID"]) : "");
    goOn(1 + rng.below(5));
  });
  let answered = "";
  socket.setEncoding("latin1").on("data", (text: string) => {
    answered += text;
  });
  socket.on("error", () => undefined);
  return new Promise((resolve) => socket.once("close", () => resolve(answered)));
}

/** Resolves with the number of connections that were answered. */
export async function runRestlessClients(
  ports: readonly number[],
  seed: number,
  durationMs: number,
  login?: CommandLine,
): Promise<number> {
  const rng = new SeededRng(seed);
  const untilMs = performance.now() + durationMs;
  const ids = ["1"];
  let count = 0;
  const comeAndGo = async (): Promise<void> => {
    while (performance.now() < untilMs) {
      const port = ports[rng.below(ports.length)] as number;
      const answered = await visit(port, rng, ids, login === undefined ? "" : encode(login));
      if (/internal error/.test(answered)) {
        throw new Error(`an internal error among these answers: ${JSON.stringify(answered)}`);
      }
      const id = /^:(\d+)/m.exec(answered)?.[1];
      if (id !== undefined) {
        // That of a client which is there now, or soon.
        ids[count++ % clientCount] = String(Number(id) + rng.below(clientCount));
      }
    }
  };
  await Promise.all(Array.from({ length: clientCount }, comeAndGo));
  return count;
}
