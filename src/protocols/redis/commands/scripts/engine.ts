// The interface of the script engine. The engine is injected, since it uses WebAssembly, which the
// deterministic core may not load. Every member must have the same one.

import type { Work } from "../../../../state/keyspace/index.ts";
import type { Reply } from "../../resp/reply.ts";
import type { ScriptLoads } from "./load-costs.ts";

export interface Script {
  /** In hexadecimal digits. */
  readonly sha1: string;
  readonly text: Uint8Array;
}

/** A library of functions. Its first line is left out, but not the end of that. */
export interface Library {
  /** Of the whole code, in hexadecimal digits. */
  readonly sha1: string;
  readonly readText: () => Uint8Array;
}

/** As a library has registered it. */
export interface LibraryFunction {
  readonly name: string;
  readonly description: Uint8Array | undefined;
  readonly flags: readonly string[];
}

export interface LoadedLibrary {
  /** By their names in lower case. */
  readonly functions: ReadonlyMap<string, LibraryFunction>;
  /** What loading it takes: the same on every member, whether it was loaded before or not. */
  readonly steps: number;
}

/** What a running script can call. */
export interface ScriptHost {
  /** From 0 to below 1; the same on every member. */
  readonly random: () => number;
  /** Of the command that runs the script. */
  readonly work: Work;
  readonly loads?: ScriptLoads | undefined;
  /** Whether there is a command of that name that scripts may call. */
  knows(name: Uint8Array): boolean;
  /** Whether the script's caller is permitted a command that is known. */
  permits(name: Uint8Array, args: readonly Uint8Array[]): boolean;
  /** Executes a command. Its name is in lower case. */
  call(name: string, args: readonly Uint8Array[], usesReply: boolean): Reply;
  /** Called in the end with the work that the script has taken. */
  took(steps: number): void;
}

export interface ScriptEngine {
  /** The engine for a feature level: a script's result must not depend on a member's version. */
  atLevel(featureLevel: number): ScriptEngine;
  sha1Of(text: Uint8Array): string;
  /** Throws ErrorReply for a text that does not compile. */
  check(script: Script, loads?: ScriptLoads): void;
  /**
   * Runs a script from the beginning, with nothing left of those before it. Throws AbortingError
   * when it needs too many steps or too much memory. What `host` throws passes through.
   */
  run(
    script: Script,
    keys: readonly Uint8Array[],
    args: readonly Uint8Array[],
    host: ScriptHost,
  ): Reply;
  /** Executes a library, which registers its functions. Throws ErrorReply. */
  load(library: Library, loads?: ScriptLoads): LoadedLibrary;
  /**
   * Runs a function of a library that can be loaded, as `run` does a script. `name` is in lower
   * case.
   */
  call(
    library: Library,
    name: string,
    keys: readonly Uint8Array[],
    args: readonly Uint8Array[],
    host: ScriptHost,
  ): Reply;
}
