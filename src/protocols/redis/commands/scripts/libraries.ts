// Stores libraries of functions: a record for each library and one for each function, so that a
// call reads little whatever the size of its library.

import { compareBytes, utf8 } from "../../../../base/index.ts";
import {
  type Database,
  functionDatabase,
  type KeySpace,
} from "../../../../state/keyspace/index.ts";
import { RedisFunction, RedisLibrary } from "../../../../wire/index.ts";
import { ErrorReply } from "../../resp/reply.ts";
import { latin1 } from "../arguments/arguments.ts";
import type { ScriptEnvironment } from "../command.ts";
import type { Library, LoadedLibrary } from "./engine.ts";
import { libraryHeaderOf } from "./shebang.ts";

/** A library that is not stored yet. */
export interface NewLibrary extends LoadedLibrary {
  readonly name: string;
  readonly code: Uint8Array;
  readonly sha1: string;
}

/** The work charged for a library that fails to load, which may have taken as much. */
const failedLoadWork = 5_000_000;

/** Throws ErrorReply. */
export function loadLibrary(scripts: ScriptEnvironment, code: Uint8Array): NewLibrary {
  const { name } = libraryHeaderOf(code);
  const sha1 = scripts.engine.sha1Of(code);
  const { functions, steps } = load(scripts, { sha1, readText: () => textOf(code) });
  if (functions.size === 0) {
    throw new ErrorReply("ERR No functions registered");
  }
  return { name, code, sha1, functions, steps };
}

function load(scripts: ScriptEnvironment, library: Library): LoadedLibrary {
  let steps = failedLoadWork;
  try {
    const loaded = scripts.engine.load(library, scripts.loads);
    steps = loaded.steps;
    return loaded;
  } finally {
    scripts.took(steps);
  }
}

/** Without the first line's text, and with the line: errors tell the right number. */
function textOf(code: Uint8Array): Uint8Array {
  return code.subarray(libraryHeaderOf(code).sizeBytes);
}

const libraryPrefix = "l";
const functionPrefix = "f";

export class FunctionLibraries {
  readonly #keySpace: KeySpace;

  constructor(keySpace: KeySpace) {
    this.#keySpace = keySpace;
  }

  get #database(): Database {
    return this.#keySpace.database(functionDatabase);
  }

  #library(name: string): RedisLibrary | undefined {
    const record = this.#database.string(utf8(libraryPrefix + name));
    return record === undefined ? undefined : RedisLibrary.decode(record);
  }

  has(name: string): boolean {
    return this.#database.has(utf8(libraryPrefix + name));
  }

  /** `calledName` is in lower case. */
  functionOf(calledName: string): RedisFunction | undefined {
    const record = this.#database.string(utf8(functionPrefix + calledName));
    return record === undefined ? undefined : RedisFunction.decode(record);
  }

  /** All functions of a library that exists, in the order of their registration. */
  functionsOf(name: string): readonly RedisFunction[] {
    const called = this.#library(name)?.functions ?? [];
    return called.map((calledName) => this.functionOf(calledName) as RedisFunction);
  }

  /** Of a library that exists. */
  codeOf(name: string): Uint8Array {
    return (this.#library(name) as RedisLibrary).code;
  }

  /**
   * For the engine, which mostly has its text already. The record is read all the same: reads are
   * counted, and members must agree on them.
   */
  libraryOf({ library, sha1 }: RedisFunction): Library {
    const record = this.#database.string(utf8(libraryPrefix + library)) as Uint8Array;
    return { sha1, readText: () => textOf(RedisLibrary.decode(record).code) };
  }

  /** The names of all libraries, in order. */
  names(): readonly string[] {
    return this.#keys(libraryPrefix)
      .sort(compareBytes)
      .map((key) => latin1(key).slice(1));
  }

  get functionCount(): number {
    return this.#keys(functionPrefix).length;
  }

  #keys(prefix: string): Uint8Array[] {
    const { keys } = this.#database.scan(0, Number.MAX_SAFE_INTEGER);
    return keys.filter((key) => key[0] === prefix.charCodeAt(0));
  }

  /** Stores libraries in place of those of the same names. Throws ErrorReply, and stores none. */
  add(libraries: readonly NewLibrary[]): void {
    this.#check(libraries, (calledName) => this.functionOf(calledName)?.library);
    libraries.forEach(({ name }) => this.delete(name));
    libraries.forEach((library) => this.#store(library));
  }

  /** The same in place of all libraries. */
  replaceAll(libraries: readonly NewLibrary[]): void {
    this.#check(libraries, () => undefined);
    this.clear();
    libraries.forEach((library) => this.#store(library));
  }

  /** `ownerOf` tells which library has a function of that name. */
  #check(
    libraries: readonly NewLibrary[],
    ownerOf: (calledName: string) => string | undefined,
  ): void {
    const names = new Set<string>();
    for (const { name } of libraries) {
      if (names.has(name)) {
        throw new ErrorReply(`ERR Library '${name}' already exists`);
      }
      names.add(name);
    }
    const taken = new Set<string>();
    for (const { functions } of libraries) {
      for (const [calledName, { name }] of functions) {
        const owner = ownerOf(calledName);
        if (taken.has(calledName) || (owner !== undefined && !names.has(owner))) {
          throw new ErrorReply(`ERR Function ${name} already exists`);
        }
        taken.add(calledName);
      }
    }
  }

  #store({ name: library, code, sha1, functions }: NewLibrary): void {
    const database = this.#database;
    const record = RedisLibrary.encode({ code, functions: [...functions.keys()] });
    database.setString(utf8(libraryPrefix + library), record);
    for (const [calledName, { name, description, flags }] of functions) {
      const descriptions = description === undefined ? [] : [description];
      database.setString(
        utf8(functionPrefix + calledName),
        RedisFunction.encode({ name, description: descriptions, flags, library, sha1 }),
      );
    }
  }

  /** Returns whether there was such a library. */
  delete(name: string): boolean {
    const library = this.#library(name);
    for (const calledName of library?.functions ?? []) {
      this.#database.delete(utf8(functionPrefix + calledName));
    }
    return this.#database.delete(utf8(libraryPrefix + name));
  }

  clear(): void {
    this.#keySpace.clear([functionDatabase]);
  }
}
