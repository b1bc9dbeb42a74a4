// Reads and changes one Redis key. A change is a script that first compares what it is based on, so
// it overwrites no other client's change, and leaves the rest of a busy collection free to change.

import type { RedisElement, RedisElements, RedisKey, RedisValue } from "../../data/replies.ts";
import type { Gateway } from "../gateway.ts";
import { Refusal } from "../questions.ts";
import { integerOf, runCommands, type Word } from "./commands.ts";

/** A command on the key. */
export interface Step {
  /** Its name, and the arguments behind the key. */
  readonly words: readonly Word[];
  /** What it must answer for the next steps to be taken: "=" and a text, a SHA-1, or "nil". */
  readonly expected?: string;
  /** Set if another answer is no conflict, but a mistake of the user. */
  readonly refusal?: string;
}

/**
 * Each step is its expectation, the number of its words, and these. Answers 0, or the number of the
 * step whose answer was unexpected.
 */
const script = `-- A change from Quorate's dashboard.
local at, step = 1, 1
while at <= #ARGV do
  local expected, last = ARGV[at], at + 1 + ARGV[at + 1]
  local reply = redis.pcall(ARGV[at + 2], KEYS[1], unpack(ARGV, at + 3, last))
  if type(reply) == 'table' then
    if reply.err then return reply end
    reply = reply.ok or reply[1]
  end
  if type(reply) == 'number' then reply = string.format('%.0f', reply) end
  if expected ~= '' then
    local isText = expected:sub(1, 1) == '='
    local found = not reply and 'nil' or isText and '=' .. reply or redis.sha1hex(reply)
    if found ~= expected then return step end
  end
  at, step = last + 1, step + 1
end
return 0`;

export class RemoteKey {
  readonly database: number;
  /** In base64. */
  readonly key: string;
  readonly #gateway: Gateway;

  constructor(gateway: Gateway, database: number, key: string) {
    this.#gateway = gateway;
    this.database = database;
    this.key = key;
  }

  /** Undefined for no such key, as below. */
  async describe(): Promise<RedisKey | undefined> {
    return (await this.#read<RedisKey[]>("redis-describe", { keys: [this.key] }))?.[0];
  }

  value(isWhole = false): Promise<RedisValue | undefined> {
    return this.#read("redis-value", { isWhole });
  }

  elements(type: string, search: object): Promise<RedisElements | undefined> {
    return this.#read("redis-elements", { type, ...search });
  }

  element(type: string, id: string): Promise<RedisElement | undefined> {
    return this.#read("redis-element", { type, id });
  }

  /** Runs one command on it, whose answer is a number. */
  async count(name: string, ...args: readonly Word[]): Promise<number | undefined> {
    const words = [name, { base64: this.key }, ...args];
    return integerOf(await runCommands(this.#gateway, this.database, [words]));
  }

  /**
   * Takes the steps atomically, if the key has that type. False if it has not, or a step got
   * another answer than it expected. Steps that expect something come before those that write.
   */
  async change(type: string, steps: readonly Step[]): Promise<boolean> {
    const all: readonly Step[] = [{ words: ["TYPE"], expected: `=${type}` }, ...steps];
    const args = all.flatMap(({ words, expected = "" }) => [expected, `${words.length}`, ...words]);
    const words = ["EVAL", script, "1", { base64: this.key }, ...args];
    const failed = integerOf(await runCommands(this.#gateway, this.database, [words]));
    const refusal = all[(failed ?? 0) - 1]?.refusal;
    if (refusal !== undefined) {
      throw new Refusal(`${refusal} Nothing was saved.`);
    }
    return failed === 0;
  }

  /** False if it has been written since it had that version; without one it is deleted anyway. */
  async delete(version: RedisValue["version"] | undefined): Promise<boolean> {
    const commands = [["MULTI"], ["DEL", { base64: this.key }], ["EXEC"]];
    const watched = version && { key: this.key, ...version };
    return (await runCommands(this.#gateway, this.database, commands, watched)).kind !== "null";
  }

  async #read<Reply>(question: string, more: object): Promise<Reply | undefined> {
    const request = { database: this.database, key: this.key, ...more };
    return (await this.#gateway.ask<Reply | null>(question, request)) ?? undefined;
  }
}
