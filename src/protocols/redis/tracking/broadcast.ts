// The keys under one prefix that one entry of the log has changed, for BCAST mode. All clients with
// that prefix share it, and those with the same permissions share the message too.

import type { ClientAccess } from "../acl/client-access.ts";
import { Invalidation } from "./invalidation.ts";

export interface ChangedKey {
  /** Its index among the events of the entry. */
  readonly at: number;
  readonly key: Uint8Array;
  /** The key, with a character for each byte. */
  readonly name: string;
  readonly databaseIndex: number;
}

export class Broadcast {
  readonly time: number;
  readonly prefix: string;
  /** In their order; not empty. */
  readonly keys: readonly ChangedKey[];
  /** Unique within its prefix. */
  readonly #id: string;
  /** Caches the messages for runs of broadcasts that end with this one. */
  readonly #messages = new Map<string, Invalidation | undefined>();

  constructor(time: number, prefix: string, keys: readonly ChangedKey[]) {
    this.time = time;
    this.prefix = prefix;
    this.keys = keys;
    this.#id = `${time}.${keys[0]?.at}.${keys.length}`;
  }

  /** Splits it into what came before that position, and the rest. */
  split(time: number, at: number): readonly [Broadcast | undefined, Broadcast | undefined] {
    if (time !== this.time) {
      return time > this.time ? [this, undefined] : [undefined, this];
    }
    const count = this.keys.findIndex((each) => each.at >= at);
    if (count <= 0) {
      return count < 0 ? [this, undefined] : [undefined, this];
    }
    const part = (keys: readonly ChangedKey[]): Broadcast => new Broadcast(time, this.prefix, keys);
    return [part(this.keys.slice(0, count)), part(this.keys.slice(count))];
  }

  /** Names each key once that the client may read; undefined if there is none. */
  static messageOf(
    run: readonly Broadcast[],
    access: Pick<ClientAccess, "mayRead" | "permissionsId">,
  ): Invalidation | undefined {
    const id = `${run.map((each) => each.#id).join()} ${access.permissionsId}`;
    const messages = (run.at(-1) as Broadcast).#messages;
    if (!messages.has(id)) {
      const readable = new Map<string, Uint8Array>();
      for (const { keys } of run) {
        for (const { key, name, databaseIndex } of keys) {
          if (access.mayRead(databaseIndex, key)) {
            readable.set(name, key);
          }
        }
      }
      messages.set(id, readable.size === 0 ? undefined : new Invalidation([...readable.values()]));
    }
    return messages.get(id);
  }
}
