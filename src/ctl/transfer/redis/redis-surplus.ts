// What the cluster has and the source of an import has not, for --prune and --verify.

import { crc32 } from "node:zlib";
import type { Context } from "../../command-line/context.ts";
import { failIfInterrupted } from "../../command-line/failure.ts";
import type { KeyPrefixes } from "../key-prefixes.ts";
import type { RedisConnection } from "./redis-connection.ts";
import { RedisDatabase } from "./redis-database.ts";
import { databasesMax, type RedisLibraryCode } from "./redis-source.ts";

/** One Set takes no more than 16 million. */
const setCount = 64;

export interface SurplusKeys {
  readonly databaseIndex: number;
  readonly database: RedisDatabase;
  readonly keys: readonly Uint8Array[];
}

export class Surplus {
  readonly #prefixes: KeyPrefixes;
  readonly #databaseIndex: number | undefined;
  readonly #names = Array.from({ length: setCount }, () => new Set<string>());

  /** It looks at the prefix and the database that the import writes to; at all unless told. */
  constructor(prefixes: KeyPrefixes, databaseIndex: number | undefined) {
    this.#prefixes = prefixes;
    this.#databaseIndex = databaseIndex;
  }

  /** Libraries belong to no prefix and no database. */
  get hasLibraries(): boolean {
    const { takesAll, to } = this.#prefixes;
    return takesAll && to.length === 0 && this.#databaseIndex === undefined;
  }

  /** The source has this key, by its name in the cluster. Returns whether that is news. */
  note(databaseIndex: number, key: Uint8Array): boolean {
    const [names, name] = this.#placeOf(databaseIndex, key);
    return names.size < names.add(name).size;
  }

  #placeOf(databaseIndex: number, key: Uint8Array): readonly [Set<string>, string] {
    const name = Buffer.concat([Uint8Array.of(databaseIndex), key]);
    return [this.#names[crc32(name) % setCount] as Set<string>, name.toString("latin1")];
  }

  /** Once all keys of the source are noted. */
  async *keys(context: Context, target: RedisConnection): AsyncGenerator<SurplusKeys, void> {
    using progress = context.progress("looking for other keys");
    const interruption = context.io.interruption();
    const all = Array.from({ length: databasesMax }, (_, index) => index);
    let seen = 0;
    for (const databaseIndex of this.#databaseIndex === undefined ? all : [this.#databaseIndex]) {
      const database = await RedisDatabase.select(target, databaseIndex);
      for await (const page of database.pages(this.#prefixes.to)) {
        failIfInterrupted(interruption);
        progress.count((seen += page.length), "keys");
        const keys = page.filter((key) => {
          const [names, name] = this.#placeOf(databaseIndex, key);
          return !names.has(name);
        });
        yield { databaseIndex, database, keys };
      }
    }
  }
}

/** Their codes, by their names. */
export function librariesByName(codes: readonly RedisLibraryCode[]): Map<string, string> {
  const texts = codes.map((code) => Buffer.from(code ?? "").toString());
  return new Map(texts.map((text) => [/^#!.*\sname=["']?(\w+)/i.exec(text)?.[1] ?? "", text]));
}
