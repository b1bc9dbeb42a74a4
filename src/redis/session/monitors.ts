// MONITOR: connections that see every command of this member's Redis clients as it comes in.

import { utf8 } from "../../base/index.ts";
import type { Request } from "../protocol/request-parser.ts";
import type { CalledLine } from "../commands/called-commands.ts";
import { shownArguments } from "../statistics/shown-arguments.ts";
import type { RedisMember } from "./member.ts";
import type { Session } from "./session.ts";

/** Of an argument, bytes. */
const shownBytesMax = 1_024;

export class Monitors {
  readonly #sessions = new Set<Session>();

  get isEmpty(): boolean {
    return this.#sessions.size === 0;
  }

  has(session: Session): boolean {
    return this.#sessions.has(session);
  }

  add(session: Session): void {
    this.#sessions.add(session);
  }

  remove(session: Session): void {
    this.#sessions.delete(session);
  }

  /** `known` is the name as it stands in the table. */
  tell({ databaseIndex, link, member }: Session, known: string, { name, args }: Request): void {
    this.#send(member, `${databaseIndex} ${link.address}`, [name, ...shownArguments(known, args)]);
  }

  /** What a script has called. */
  tellCalled(lines: readonly CalledLine[], member: RedisMember): void {
    for (const { databaseIndex, name, args } of this.isEmpty ? [] : lines) {
      this.#send(member, `${databaseIndex} lua`, [utf8(name), ...args]);
    }
  }

  #send({ clock }: RedisMember, origin: string, words: readonly Uint8Array[]): void {
    const seconds = (clock.wallMs() / 1_000).toFixed(6);
    const line = `+${seconds} [${origin}] ${words.map(quoted).join(" ")}\r\n`;
    for (const monitor of this.#sessions) {
      if (monitor.mayAdminister("monitor", [])) {
        monitor.link.send(Buffer.from(line, "latin1"));
      } else {
        monitor.link.drop();
      }
    }
  }
}

/** In quotes, with escapes for what is not printable. */
function quoted(bytes: Uint8Array): string {
  const text = Buffer.from(bytes.subarray(0, shownBytesMax)).toString("latin1");
  const escaped = text.replace(/["\\]|[^\x20-\x7e]/g, (character) =>
    character === '"' || character === "\\"
      ? `\\${character}`
      : `\\x${character.charCodeAt(0).toString(16).padStart(2, "0")}`,
  );
  return `"${escaped}"`;
}
