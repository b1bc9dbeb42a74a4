// A client that runs scripts as client libraries do: by their SHA-1, with the text only where the
// cluster does not know it. Some calls are functions of a library instead.

import type { Plain } from "../../protocols/redis/support/command-world.ts";
import type { Call, RedisClient } from "./client.ts";
import type { FunctionLibrary } from "./function-library.ts";
import type { KnownScripts } from "./known-scripts.ts";
import type { ScriptText } from "./script-texts.ts";

/** Others may have flushed all scripts each time. */
const triesMax = 3;

export interface ScriptRun {
  readonly databaseIndex: number;
  readonly keys: readonly string[];
  readonly args?: readonly (string | number)[];
  /** An error of the script that is its right answer. */
  readonly expected?: RegExp;
  /** Hears of each call that may run the script, before it is answered. */
  readonly onCall?: (call: Call) => void;
}

export class ScriptClient {
  readonly client: RedisClient;
  readonly scripts: KnownScripts;
  readonly library: FunctionLibrary;

  constructor(client: RedisClient, scripts: KnownScripts, library: FunctionLibrary) {
    this.client = client;
    this.scripts = scripts;
    this.library = library;
  }

  /** What the script has answered; undefined when that is not known. */
  run(text: ScriptText, run: ScriptRun): Promise<Plain | undefined> {
    return this.client.rng.below(4) === 0
      ? this.#callFunction(text, run)
      : this.#evaluate(text, run);
  }

  async #evaluate(text: ScriptText, run: ScriptRun): Promise<Plain | undefined> {
    const { client, scripts } = this;
    const suffix = text.isReadOnly ? "_RO" : "";
    for (let tries = 0; tries < triesMax; tries++) {
      const call = await this.#send([`EVALSHA${suffix}`, text.sha1], run, /^NOSCRIPT /);
      scripts.noteLookup(text, call);
      if (!call.isMissed) {
        return call.replies?.[0];
      }
      if (client.rng.below(2) === 0) {
        const onCall = (each: Call): void => {
          run.onCall?.(each);
          if (text.isReadOnly) {
            scripts.noteRead(text, each);
          } else {
            scripts.noteStored(text, each);
          }
        };
        const { replies } = await this.#send([`EVAL${suffix}`, text.body], { ...run, onCall });
        return replies?.[0];
      }
      if (!(await scripts.load(client, text))) {
        return undefined;
      }
    }
    return undefined;
  }

  async #callFunction(text: ScriptText, run: ScriptRun): Promise<Plain | undefined> {
    const { client, library } = this;
    const name = text.isReadOnly ? "FCALL_RO" : "FCALL";
    for (let tries = 0; tries < triesMax; tries++) {
      const call = await this.#send([name, text.name], run, /^ERR Function not found$/);
      if (!call.isMissed) {
        return call.replies?.[0];
      }
      library.noteMissed(call);
      if (!(await library.load(client))) {
        return undefined;
      }
    }
    return undefined;
  }

  /** `missed` is how the member says that it does not know the script. */
  async #send(
    command: readonly [string, string],
    { databaseIndex, keys, args = [], expected, onCall }: ScriptRun,
    missed?: RegExp,
  ): Promise<Call> {
    const { call, done } = this.client.send(
      databaseIndex,
      [...command, String(keys.length), ...keys, ...args.map(String)],
      { expected, missed },
    );
    onCall?.(call);
    await done;
    return call;
  }
}
