// MONITOR: streams every command of this member's Redis clients as it arrives. Those of a
// transaction are shown when it is executed.

import { type Clock, utf8 } from "../../../base/index.ts";
import { aclSubjectOf } from "../commands/permissions/acl.ts";
import type { CallRecord } from "../commands/scripts/called-commands.ts";
import { type CommandSpec, shownArguments } from "../commands/spec.ts";
import type { Session } from "./session.ts";

/** Longer arguments are truncated. */
const shownBytesMax = 1_024;

export class Monitors {
  /** Each with a check of whether it is still permitted. */
  readonly #sessions = new Map<Session, () => boolean>();
  readonly #clock: Pick<Clock, "wallMs">;
  readonly #specs: ReadonlyMap<string, CommandSpec>;

  constructor(clock: Pick<Clock, "wallMs">, specs: ReadonlyMap<string, CommandSpec>) {
    this.#specs = specs;
    this.#clock = clock;
  }

  get isEmpty(): boolean {
    return this.#sessions.size === 0;
  }

  has(session: Session): boolean {
    return this.#sessions.has(session);
  }

  add(session: Session, isPermitted: () => boolean): void {
    this.#sessions.set(session, isPermitted);
  }

  hasLostPermission(session: Session): boolean {
    return this.#sessions.get(session)?.() === false;
  }

  remove(session: Session): void {
    this.#sessions.delete(session);
  }

  /** As in Redis, administration is not shown. `typedName` is as the client wrote it. */
  feed({ link }: Session, line: CallRecord, typedName: Uint8Array = utf8(line.name)): void {
    const { databaseIndex, name, args } = line;
    const command = this.#specs.get(name) as CommandSpec;
    if (!aclSubjectOf(command, args).categories.includes("admin")) {
      const words = [typedName, ...shownArguments(command, args)];
      this.#send(`${databaseIndex} ${link.address}`, words);
    }
  }

  /** Shows the commands that EXEC has executed, none if it was aborted, and then EXEC itself. */
  feedTransaction(session: Session, executed: readonly CallRecord[]): void {
    if (!this.isEmpty) {
      executed.forEach((line) => this.feed(session, line));
      this.feed(session, { databaseIndex: session.databaseIndex, name: "exec", args: [] });
    }
  }

  /** Shows the commands that a script has called. */
  feedScriptCalls(lines: readonly CallRecord[]): void {
    for (const { databaseIndex, name, args } of this.isEmpty ? [] : lines) {
      this.#send(`${databaseIndex} lua`, [utf8(name), ...args]);
    }
  }

  #send(origin: string, words: readonly Uint8Array[]): void {
    const seconds = (this.#clock.wallMs() / 1_000).toFixed(6);
    const line = `+${seconds} [${origin}] ${words.map(quoted).join(" ")}\r\n`;
    // All monitors share it while they have not read it.
    const encoded = Buffer.from(line, "latin1");
    for (const monitor of this.#sessions.keys()) {
      monitor.link.send(encoded);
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
