// ACL LOG: the logins and commands that this member has denied recently.

import { utf8 } from "../../../base/index.ts";
import { DoubleReply, mapReplyOf, type Reply } from "../resp/reply.ts";

/** As in Redis, equal denials within a minute share an entry. */
const groupingMs = 60_000;

/** Names have a character for each byte. */
export interface Denial {
  readonly reason: "auth" | "channel" | "command" | "key";
  readonly context: "lua" | "multi" | "toplevel";
  readonly object: string;
  readonly user: string;
}

interface Entry extends Denial {
  readonly id: number;
  readonly count: number;
  readonly client: string;
  readonly firstMs: number;
  readonly lastMs: number;
}

export class AclLog {
  entriesMax = 128;
  /** By denial; the latest is last. */
  readonly #entries = new Map<string, Entry>();
  #nextId = 0;

  /** `client` is the line of CLIENT INFO. */
  add(denial: Denial, client: string, nowMs: number): void {
    const name = JSON.stringify(denial);
    const old = this.#entries.get(name);
    const counted =
      old !== undefined && nowMs - old.lastMs <= groupingMs
        ? { ...old, count: old.count + 1 }
        : { ...denial, id: this.#nextId++, count: 1, firstMs: nowMs };
    this.#entries.delete(name);
    this.#entries.set(name, { ...counted, client, lastMs: nowMs });
    while (this.#entries.size > this.entriesMax) {
      const [oldest] = this.#entries.keys();
      this.#entries.delete(oldest as string);
    }
  }

  clear(): void {
    this.#entries.clear();
  }

  /** The latest first. */
  list(count: number, nowMs: number): Reply {
    return [...this.#entries.values()]
      .reverse()
      .slice(0, count)
      .map((entry) => replyOf(entry, nowMs));
  }
}

function replyOf(entry: Entry, nowMs: number): Reply {
  const fields: Readonly<Record<string, Reply>> = {
    count: entry.count,
    reason: utf8(entry.reason),
    context: utf8(entry.context),
    object: Buffer.from(entry.object, "latin1"),
    username: Buffer.from(entry.user, "latin1"),
    "age-seconds": new DoubleReply(Math.floor(nowMs - entry.lastMs) / 1_000),
    "client-info": utf8(entry.client),
    "entry-id": entry.id,
    "timestamp-created": Math.floor(entry.firstMs),
    "timestamp-last-updated": Math.floor(entry.lastMs),
  };
  return mapReplyOf(fields);
}
