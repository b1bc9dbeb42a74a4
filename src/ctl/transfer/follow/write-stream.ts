// Turns a master's stream into the writes of whole transactions.

import { requestBytesOf } from "../redis/redis-connection.ts";
import { ReplyReader } from "../redis/redis-replies.ts";
import { databasesMax } from "../redis/redis-source.ts";
import { type Transaction, Unsupported, type Write } from "../redis/replica-writer.ts";
import type { StreamPlace } from "./replica-link.ts";

export interface ShardPosition extends StreamPlace {
  /** The one that is selected there. */
  readonly databaseIndex: number;
}

export interface PlacedTransaction extends Transaction {
  /** Behind it. */
  readonly position: ShardPosition;
}

export interface Scope {
  /** The only database that is followed; undefined for all. */
  readonly databaseIndex: number | undefined;
  /** The master is one of several. */
  readonly isShard: boolean;
}

/** The destination cannot be brought up to date by writes. */
export class CopyNeeded extends Error {}

type Command = readonly Buffer[];

function wordOf(word: Buffer | undefined): string {
  return word?.toString("latin1", 0, 64).toUpperCase() ?? "";
}

export class WriteStream {
  /** Behind the transactions that were returned. */
  position: ShardPosition;
  readonly #scope: Scope;
  readonly #commands = new ReplyReader();
  #offset: number;
  #databaseIndex: number;
  /** Of the transaction that has not ended. */
  readonly #writes: Write[] = [];
  #isOpen = false;

  constructor(position: ShardPosition, scope: Scope) {
    this.position = position;
    this.#scope = scope;
    this.#offset = position.offset;
    this.#databaseIndex = position.databaseIndex;
  }

  /** Throws Unsupported and CopyNeeded. */
  push(chunk: Buffer): PlacedTransaction[] {
    const transactions: PlacedTransaction[] = [];
    for (const command of this.#commands.push(chunk) as unknown as Command[]) {
      const name = wordOf(command[0]);
      this.#offset += requestBytesOf(command);
      if (name === "MULTI" || name === "EXEC") {
        this.#isOpen = name === "MULTI";
      } else if (name === "SELECT") {
        this.#databaseIndex = Number(wordOf(command[1]));
      } else if (name !== "PING" && name !== "REPLCONF") {
        this.#writes.push(...this.#writesOf(name, command));
      }
      if (!this.#isOpen) {
        const { id } = this.position;
        this.position = { id, offset: this.#offset, databaseIndex: this.#databaseIndex };
        transactions.push({ writes: this.#writes.splice(0), position: this.position });
      }
    }
    return transactions;
  }

  #writesOf(name: string, command: Command): Write[] {
    const databaseIndex = this.#databaseIndex;
    const { databaseIndex: only, isShard } = this.#scope;
    if (isShard && name.startsWith("FLUSH")) {
      throw new CopyNeeded("one shard was emptied");
    }
    // The streams of two shards have no order, so the key might be deleted after it has arrived.
    if (name === "RESTORE-ASKING" || name === "TRIMSLOTS" || name === "CLUSTER") {
      throw new Unsupported("slots move between the shards");
    }
    if (only !== undefined) {
      const others = otherDatabasesOf(name, command);
      const used = name === "SWAPDB" ? others : [databaseIndex, ...others];
      if (used.includes(only) && used.some((index) => index !== only)) {
        throw new Unsupported(`${name} between database ${only} and another one`);
      }
      if (name === "FLUSHALL") {
        return [{ databaseIndex: only, words: ["FLUSHDB"] }];
      }
      if (!used.includes(only) || name === "FUNCTION") {
        return [];
      }
    }
    if (databaseIndex >= databasesMax) {
      throw new Unsupported(`${name} in database ${databaseIndex}: there are ${databasesMax}`);
    }
    const isTrim = name === "XADD" || name === "XTRIM";
    return [{ databaseIndex, words: isTrim ? withoutLimit(command) : command }];
  }
}

/** Those that it names. */
function otherDatabasesOf(name: string, command: Command): number[] {
  const copyTo = name === "COPY" ? command.findLastIndex((word) => wordOf(word) === "DB") : -1;
  const words = name === "SWAPDB" ? [1, 2] : name === "MOVE" ? [2] : copyTo > 2 ? [copyTo + 1] : [];
  return words.map((at) => Number(wordOf(command[at])));
}

/** How many words follow an option of XADD. */
const optionWords: Readonly<Record<string, number>> = { MAXLEN: 2, MINID: 2, IDMP: 2, IDMPAUTO: 1 };

/** A master makes `~` exact, but leaves its LIMIT, which replicas ignore and clients may not send. */
function withoutLimit(command: Command): Command {
  for (let at = 2; at < command.length; at++) {
    const option = wordOf(command[at]);
    if (option === "LIMIT") {
      return command.toSpliced(at, 2);
    }
    if (/^\d/.test(option)) {
      break;
    }
    const isBare = /^M(?:AXLEN|INID)$/.test(option) && wordOf(command[at + 1]) !== "=";
    at += isBare ? 1 : (optionWords[option] ?? 0);
  }
  return command;
}
