// Accounts between which clients transfer money: they read two under WATCH and write both with
// EXEC. Whatever happens, the sum of all accounts stays what it was.

import type { Marks } from "../marks.ts";
import { demand } from "../violation.ts";
import type { RedisClient } from "./client.ts";
import type { ScriptClient } from "./script-client.ts";
import { sum, transfer } from "./script-texts.ts";

const accounts = ["account0", "account1", "account2", "account3"];
/** A pipeline yields after it. */
const slowScript = "EVAL for\tat=1,200000\tdo\tend 0";

/** Its second call meets a limit that Redis does not have. */
const refusedScript = "EVAL redis.call('DECR',KEYS[1])redis.pcall('SRANDMEMBER','s',-2e6) 1";

export class Accounts {
  readonly #marks: Marks;

  constructor(marks: Marks) {
    this.#marks = marks;
  }

  async play(client: RedisClient): Promise<void> {
    const { rng } = client;
    if (rng.below(3) === 0) {
      await this.#audit(client);
      return;
    }
    const first = rng.below(accounts.length);
    const second = (first + 1 + rng.below(accounts.length - 1)) % accounts.length;
    const from = accounts[first] as string;
    const to = accounts[second] as string;
    if (client.transactInVain !== undefined && rng.below(8) === 0) {
      await client.transactInVain(0, [`DECR ${from}`, `${refusedScript} ${to}`]).done;
      return;
    }
    const watched = await client.watch(0, [from, to]);
    const look = client.run(0, `GET ${from}`, `GET ${to}`);
    await look.done;
    if (watched === undefined || look.call.replies === undefined) {
      return;
    }
    const [fromHas, toHas] = look.call.replies.map(Number) as [number, number];
    const amount = 1 + rng.below(100);
    // Its own transfer changes what this client has watched.
    const isStale = rng.below(4) === 0 && (await this.#move(client, from, to));
    const lines = [`SET ${from} ${fromHas - amount}`, `SET ${to} ${toHas + amount}`];
    const { call, done } = client.transact(0, lines, watched);
    await done;
    if (call.isAnswered) {
      const isAborted = call.replies === undefined;
      demand(isAborted || !isStale, `a transfer was made though ${from} had changed`);
      this.#marks.hit(isAborted ? "redis transfer aborted" : "redis transfer");
    }
  }

  /** The same by scripts, which need to watch nothing. */
  async playScript(scripts: ScriptClient): Promise<void> {
    const { rng } = scripts.client;
    if (rng.below(3) === 0) {
      const all = await scripts.run(sum, { databaseIndex: 0, keys: accounts });
      demand(all === undefined || all === 0, () => `a script found ${String(all)} on all accounts`);
      return;
    }
    const first = rng.below(accounts.length);
    const second = (first + 1 + rng.below(accounts.length - 1)) % accounts.length;
    const keys = [accounts[first] as string, accounts[second] as string];
    if (rng.below(5) === 0) {
      const lines = [`DECR ${keys[0]}`, slowScript, `INCR ${keys[1]}`];
      await scripts.client.transactEach(0, lines, lines).done;
      return;
    }
    const has = await scripts.run(transfer, { databaseIndex: 0, keys, args: [1 + rng.below(100)] });
    this.#marks.count("redis transfer by a script", has === undefined ? 0 : 1);
  }

  /** Returns whether it has surely changes. */
  async #move(client: RedisClient, from: string, to: string): Promise<boolean> {
    const [take, give] = [`DECR ${from}`, `INCR ${to}`];
    const { call, done } =
      client.rng.below(2) === 0
        ? client.transact(0, [take, give])
        : client.transactEach(0, [take, give], [give, take]);
    await done;
    return call.isAnswered;
  }

  async #audit(client: RedisClient): Promise<void> {
    const { call, done } = client.run(0, `MGET ${accounts.join(" ")}`);
    await done;
    if (call.replies !== undefined) {
      const sums = (call.replies[0] as readonly (string | null)[]).map(Number);
      const all = sums.reduce((total, each) => total + each, 0);
      demand(all === 0, () => `the accounts have ${sums.join(", ")}, together ${all}`);
      this.#marks.hit("redis accounts read");
    }
  }

  async settle(client: RedisClient): Promise<void> {
    await this.#audit(client);
  }
}
