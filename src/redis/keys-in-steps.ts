// KEYS on a large database, as a series of SCANs. In one step it would need the whole index in
// memory, and keep the member from everything else for seconds, heartbeats included.

import { type Clock, totalLength, utf8 } from "../base/index.ts";
import type { KeySpace } from "../types/index.ts";
import { BulkStrings } from "./bulk-strings.ts";
import { latin1 } from "./commands/arguments.ts";
import { type Execution, tooLarge } from "./commands/execution.ts";
import type { DataCommand } from "./data-access.ts";
import type { Read } from "./member-reads.ts";
import { ErrorReply, type Reply } from "./reply.ts";

/** A database of so many keys is listed in one step. */
export const listedAtOnceMax = 100_000;
const stepKeys = utf8("5000");
/** Of the keys that are found. */
const foundBytesMax = 256 * 1024 * 1024;
/** "*", "?" and "[". Without one of them a pattern names a single key. */
const wildcards = [0x2a, 0x3f, 0x5b];

const [match, count] = [utf8("MATCH"), utf8("COUNT")];

type Replies = readonly Reply[];

/** Executes a read with the rights that the command needs. */
export type ReadFor = <T extends Replies | undefined>(read: Read<T>) => T | Promise<T>;

export function mayListInSteps({ name, args, inTransaction }: DataCommand): boolean {
  return (
    name === "keys" &&
    inTransaction === undefined &&
    wildcards.some((byte) => args[0]?.includes(byte))
  );
}

export class KeysInSteps {
  readonly #clock: Pick<Clock, "soon">;
  /** One at a time: together they would be no faster, and each holds what it has found. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(clock: Pick<Clock, "soon">) {
    this.#clock = clock;
  }

  /** `onExecuted` is called in the read that makes the reply. */
  async run(command: DataCommand, read: ReadFor, onExecuted: () => void): Promise<Replies> {
    const { databaseIndex, name, args } = command;
    const answer = (reply: Reply): Replies => {
      onExecuted();
      return [reply];
    };
    const ifFew = (execution: Execution, keySpace: KeySpace): Replies | undefined =>
      keySpace.database(databaseIndex).keyCount > listedAtOnceMax
        ? undefined
        : answer(execution.run(databaseIndex, name, args));
    const replies = await read(ifFew);
    if (replies !== undefined) {
      return replies;
    }
    const listing = this.#last.then(async () => {
      const reply = await this.#list(command, read);
      return read(() => answer(reply));
    });
    this.#last = listing.then(ignore, ignore);
    return listing;
  }

  async #list({ databaseIndex, args }: DataCommand, read: ReadFor): Promise<Reply> {
    const found = new BulkStrings("array");
    let foundBytes = 0;
    let cursor = utf8("0");
    do {
      await new Promise<void>((resolve) => this.#clock.soon(resolve));
      const words = [cursor, match, args[0] as Uint8Array, count, stepKeys];
      const [reply] = await read((execution) => [execution.run(databaseIndex, "scan", words)]);
      if (reply instanceof ErrorReply) {
        return reply;
      }
      const [next, keys] = reply as [Uint8Array, Uint8Array[]];
      keys.forEach((key) => found.add(key, 0, key.length));
      foundBytes += totalLength(keys);
      if (foundBytes > foundBytesMax) {
        return tooLarge;
      }
      cursor = next;
    } while (latin1(cursor) !== "0");
    return found;
  }
}

function ignore(): void {}
