// Retries a command that was too much work for one entry of the log: a write in several entries,
// and a read from a pipeline of writes as a long read.

import { tooLarge } from "../../commands/limits.ts";
import type { Reply } from "../../resp/reply.ts";
import { changesData, isJoined } from "../command-kinds.ts";
import type { CommandReads } from "../command-reads.ts";
import type { CommandWrites, OnTooLarge } from "../command-writes.ts";
import { retryInChunks, type Run } from "./calls.ts";
import type { LargeResults } from "./large-results.ts";

/**
 * The elements that one entry takes; other clients are served between two entries. What this many
 * need from disk is found by one dry run.
 */
const chunkElementsMax = 4_000;

const refuse: OnTooLarge = () => tooLarge;

export class ChunkedCommands {
  readonly #reads: CommandReads;
  readonly #writes: CommandWrites;
  readonly #results: LargeResults;

  constructor(reads: CommandReads, writes: CommandWrites, results: LargeResults) {
    this.#reads = reads;
    this.#writes = writes;
    this.#results = results;
  }

  readonly retry: OnTooLarge = async (caller, command, onExecuted) => {
    if (!changesData(command) && !isJoined(command)) {
      return (await this.#reads.pipeline(caller, [command], onExecuted))[0] as Reply;
    }
    const run: Run = async (name, args) => {
      const chunk = { ...command, name, args };
      const replies = changesData(chunk)
        ? this.#writes.pipeline(caller, [chunk], refuse, onExecuted)
        : this.#reads.pipeline(caller, [chunk]);
      return (await replies)[0] as Reply;
    };
    const store = () =>
      this.#results.store(caller, command, onExecuted, () => run(command.name, command.args));
    return retryInChunks(run, command, chunkElementsMax, store);
  };
}
