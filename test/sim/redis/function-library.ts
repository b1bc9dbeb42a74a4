// The library of functions, whose version is a register: loading a new one writes it, and FUNCTION
// FLUSH deletes it.

import type { Marks } from "../marks.ts";
import { checkRegister } from "../checks/register-check.ts";
import { demand } from "../violation.ts";
import type { Call, RedisClient } from "./client.ts";
import { libraryOf } from "./script-texts.ts";
import { type Noted, registerCallOf } from "./strings.ts";

export class FunctionLibrary {
  readonly #noted: Noted[] = [];
  #versions = 0;

  /** A new version. Returns whether that was answered. */
  async load(client: RedisClient): Promise<boolean> {
    const version = `v${++this.#versions}`;
    const { call, done } = client.send(0, ["FUNCTION", "LOAD", "REPLACE", libraryOf(version)]);
    this.#noted.push({ call, write: version });
    await done;
    return call.isAnswered;
  }

  async flush(client: RedisClient): Promise<void> {
    const { call, done } = client.run(0, "FUNCTION FLUSH");
    this.#noted.push({ call, write: "" });
    await done;
  }

  async look(client: RedisClient): Promise<void> {
    const missed = /^ERR Function not found$/;
    const { call, done } = client.send(0, ["FCALL_RO", "version", "0"], { missed });
    this.#noted.push({ call, write: undefined });
    await done;
  }

  /** A call found no function. */
  noteMissed(call: Call): void {
    this.#noted.push({ call, write: undefined });
  }

  check(marks: Marks): void {
    const verdict = checkRegister(
      this.#noted.flatMap((noted) => {
        const { isMissed, callMs, returnMs } = noted.call;
        return isMissed
          ? [{ write: undefined, read: "", callMs, returnMs }]
          : registerCallOf(noted);
      }),
    );
    demand(verdict !== "not linearizable", "the library of functions is not linearizable");
    marks.count("redis library version", this.#versions);
  }
}
