// Models the cluster's script cache: scripts stay from their load until a flush.

import type { Marks } from "../marks.ts";
import { demand } from "../violation.ts";
import { Call, type RedisClient } from "./client.ts";
import type { ScriptText } from "./script-texts.ts";

/** No write times out sooner. */
const timeoutMsMin = 1_000;

export interface ScriptUses {
  /** Calls that bring the text. */
  readonly stored: Call[];
  /** EVAL_RO, whose answer does not tell whether storing the text has failed. */
  readonly offered: Call[];
  /** Calls that need it to be there. */
  readonly lookups: Call[];
}

export class KnownScripts {
  readonly #uses = new Map<ScriptText, ScriptUses>();
  readonly #flushes: Call[] = [];

  #usesOf(text: ScriptText): ScriptUses {
    const uses = this.#uses.get(text) ?? { stored: [], offered: [], lookups: [] };
    this.#uses.set(text, uses);
    return uses;
  }

  noteStored(text: ScriptText, call: Call): void {
    this.#usesOf(text).stored.push(call);
  }

  noteRead(text: ScriptText, call: Call): void {
    this.#usesOf(text).offered.push(call);
  }

  noteLookup(text: ScriptText, call: Call): void {
    this.#usesOf(text).lookups.push(call);
  }

  /** Returns whether that was answered. */
  async load(client: RedisClient, text: ScriptText): Promise<boolean> {
    const { call, done } = client.send(0, ["SCRIPT", "LOAD", text.body]);
    this.noteStored(text, call);
    await done;
    return call.isAnswered;
  }

  async flush(client: RedisClient): Promise<void> {
    const { call, done } = client.run(0, "SCRIPT FLUSH");
    this.#flushes.push(call);
    await done;
  }

  check(marks: Marks): void {
    marks.count("redis scripts flushed", this.#flushes.length);
    for (const [{ name }, uses] of this.#uses) {
      const fault = faultOfScript(uses, this.#flushes);
      demand(fault === undefined, () => `the script ${name} ${fault}`);
      const { lookups } = uses;
      marks.count("redis script missed", lookups.filter(({ isMissed }) => isMissed).length);
      marks.count("redis script found", lookups.filter(({ isAnswered }) => isAnswered).length);
    }
  }
}

/** A write that has timed out may still be executed, after the read was answered. */
function asWrite(read: Call): Call {
  return read.returnMs - read.callMs < timeoutMsMin ? read : new Call(read.callMs);
}

/** Why no order of the calls, true to real time, explains what was found; undefined for none. */
export function faultOfScript(
  { stored, offered, lookups }: ScriptUses,
  flushes: readonly Call[],
): string | undefined {
  const emptied = flushes.filter(({ isRefused }) => !isRefused);
  const possible = [...stored, ...offered.map(asWrite)];
  for (const lookup of lookups) {
    const at = lookup.callMs.toFixed(1);
    if (lookup.isMissed) {
      const isLost = stored.some(
        (store) =>
          store.isAnswered &&
          store.isBefore(lookup) &&
          !emptied.some((flush) => !flush.isBefore(store) && !lookup.isBefore(flush)),
      );
      if (isLost) {
        return `was not known at ${at}, and nobody had flushed it`;
      }
    } else if (lookup.isAnswered) {
      const isThere = possible.some(
        (store) =>
          !store.isRefused &&
          !lookup.isBefore(store) &&
          !emptied.some((flush) => store.isBefore(flush) && flush.isBefore(lookup)),
      );
      if (!isThere) {
        return `was known at ${at}, and nobody had stored it since it was flushed`;
      }
    }
  }
  return undefined;
}
