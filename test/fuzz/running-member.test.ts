// No request ends a member, or keeps it from starting again. Tests of a parser alone cannot show
// that: a number may pass it, and be too large only for the log or the store.

import { connect } from "node:net";
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { type Rng, SeededRng } from "../../src/base/index.ts";
import { pick } from "../sim/options.ts";
import { printed } from "../support/control.ts";
import { ClusterProcesses, type MemberProcess } from "../support/processes.ts";
import { chosenSeed } from "../support/seed.ts";
import { type Login, OddRequests, protocols } from "./odd-requests.ts";

const clientCount = 16;
const connectionsPerClient = 100;
/** A client leaves after so long without an answer: its command may wait for ever. */
const patienceMs = 50;

async function converse(port: number, text: string, rng: Rng): Promise<void> {
  const socket = connect({ port, host: "127.0.0.1", noDelay: true });
  const closed = new Promise((resolve) => socket.once("close", resolve));
  socket.on("error", () => undefined).resume();
  socket.setTimeout(patienceMs, () => socket.destroy());
  for (let at = 0; at < text.length && socket.writable; await setImmediate()) {
    const piece = text.slice(at, at + 1 + rng.below(pick(rng, [8, 400])));
    await new Promise((resolve) => socket.write(piece, "latin1", resolve));
    at += piece.length;
  }
  await closed;
}

async function pester(member: MemberProcess, stream: number, login?: Login): Promise<void> {
  const clients = Array.from({ length: clientCount }, async (_, client) => {
    const rng = new SeededRng(chosenSeed(), stream * clientCount + client);
    const requests = new OddRequests(rng, login);
    for (let count = 0; count < connectionsPerClient && member.running; count++) {
      await converse(member.options.clientPort, requests.conversation(pick(rng, protocols)), rng);
    }
  });
  await Promise.all(clients);
  // Clients do not wait for a busy member, so it may have hundreds of connections left to accept.
  if (member.running) {
    await fetch(`http://${member.endpoint}/version`, { headers: { connection: "close" } });
  }
  expectSound(member);
}

function expectSound({ log, running }: MemberProcess): void {
  expect(log.split("\n").filter((line) => line.includes('"level":"error"'))).toEqual([]);
  expect(running).toBe(true);
}

test("a member bears odd requests: without users, from a user, and from strangers", async () => {
  await using cluster = await ClusterProcesses.start(1, ["--bcrypt-cost=4"]);
  const member = cluster.members[0] as MemberProcess;
  await pester(member, 0);

  const prefixes = ["app:", "redis/0/app:", "memcached/app:"];
  for (const line of [
    "user add root:secret",
    "user add app:secret",
    "role add app",
    ...prefixes.map((prefix) => `role grant-permission app readwrite ${prefix} --prefix`),
    "user grant-role app app",
    "auth enable",
  ]) {
    await printed([`--endpoints=${member.endpoint}`, ...line.split(" ")]);
  }
  const user = { name: "app", password: "secret" };
  const login = { method: "POST", body: JSON.stringify(user) };
  const reply = await fetch(`http://${member.endpoint}/v3/auth/authenticate`, login);
  const { token } = (await reply.json()) as { token: string };
  await pester(member, 1, { ...user, token });
  await pester(member, 2);

  await member.stop("SIGKILL");
  await member.start();
  await printed([`--endpoints=${member.endpoint}`, "--user=app:secret", "put", "app:last", "1"]);
  expectSound(member);
}, 120_000);
