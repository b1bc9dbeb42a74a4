// Strings in a database of their own, which is emptied now and then. For the second opinion on
// linearizability each key is a register, and FLUSHDB a deletion in all of them.

import type { Plain } from "../../protocols/redis/support/command-world.ts";
import type { Marks } from "../marks.ts";
import { checkRegister } from "../checks/register-check.ts";
import type { RegisterCall } from "../checks/register-check.ts";
import { demand } from "../violation.ts";
import type { Call, RedisClient } from "./client.ts";
import type { ScriptClient } from "./script-client.ts";
import { exchange, release } from "./script-texts.ts";

const databaseIndex = 1;
/** Keys in use at a time. Each is left for a new one after so many calls. */
const keys = 2;
const callsPerKeyMax = 100;

export interface Noted {
  readonly call: Call;
  /** What it writes, "" for a deletion; undefined for a read. */
  readonly write: string | undefined;
  /** What it has done, by its reply, where that depends; undefined when that says nothing. */
  readonly effectOf?: (reply: Plain) => Effect | undefined;
}

type Effect = Pick<RegisterCall, "read" | "write">;

export class Strings {
  readonly #noted = new Map<string, Noted[]>();
  readonly #flushes: Noted[] = [];
  /** What was there when somebody last knew. */
  readonly #last = new Map<string, string>();
  #begun = 0;
  /** By scripts. */
  #written = 0;

  #next(): { readonly number: number; readonly key: string } {
    const number = this.#begun++;
    const key = `string${(number % keys) + keys * Math.floor(number / (keys * callsPerKeyMax))}`;
    return { number, key };
  }

  #note(key: string, noted: Noted): void {
    const all = this.#noted.get(key) ?? [];
    all.push(noted);
    this.#noted.set(key, all);
  }

  async play(client: RedisClient): Promise<void> {
    const { number, key } = this.#next();
    const chance = client.rng.below(40);
    if (chance === 0) {
      const { call, done } = client.run(databaseIndex, "FLUSHDB");
      this.#flushes.push({ call, write: "" });
      await done;
      return;
    }
    const write = chance < 16 ? `v${number}` : chance < 22 ? "" : undefined;
    const line =
      write === undefined ? `GET ${key}` : write === "" ? `DEL ${key}` : `SET ${key} ${write}`;
    const { call, done } = client.run(databaseIndex, line);
    this.#note(key, { call, write });
    await done;
    if (call.isAnswered) {
      this.#last.set(key, write ?? String(call.replies?.[0] ?? ""));
    }
  }

  /** Writes or deletes what is there, if it is still what was there before. */
  async playScript(scripts: ScriptClient): Promise<void> {
    const { number, key } = this.#next();
    const last = this.#last.get(key) ?? "";
    const isRelease = last !== "" && scripts.client.rng.below(2) === 0;
    const write = isRelease ? "" : `v${number}`;
    const effectOf = (reply: Plain): Effect | undefined => {
      if (isRelease) {
        return reply === 1 ? { read: last, write } : undefined;
      }
      return { read: String(reply), write: reply === last ? write : undefined };
    };
    const reply = await scripts.run(isRelease ? release : exchange, {
      databaseIndex,
      keys: [key],
      args: isRelease ? [last] : [last, write],
      onCall: (call) => this.#note(key, { call, write, effectOf }),
    });
    const effect = reply === undefined ? undefined : effectOf(reply);
    if (effect !== undefined) {
      this.#last.set(key, effect.write ?? effect.read ?? "");
    }
    this.#written += effect?.write === undefined ? 0 : 1;
  }

  check(marks: Marks): void {
    marks.count("redis database emptied", this.#flushes.length);
    marks.count("redis string written by a script", this.#written);
    for (const [key, noted] of this.#noted) {
      const verdict = checkRegister([...noted, ...this.#flushes].flatMap(registerCallOf));
      demand(verdict !== "not linearizable", () => `the string ${key} is not linearizable`);
      marks.hit(`redis register ${verdict}`);
    }
  }
}

export function registerCallOf({ call, write, effectOf }: Noted): RegisterCall[] {
  const { callMs, returnMs, replies, isAnswered, isRefused } = call;
  if (isRefused || (write === undefined && !isAnswered)) {
    return [];
  }
  if (effectOf !== undefined && isAnswered) {
    const effect = effectOf(replies?.[0] ?? null);
    return effect === undefined ? [] : [{ ...effect, callMs, returnMs }];
  }
  const read = write === undefined ? String(replies?.[0] ?? "") : undefined;
  return [{ write, read, callMs, returnMs }];
}
