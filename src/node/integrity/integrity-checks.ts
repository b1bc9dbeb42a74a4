// Runs the checks for damaged data: comparing both stores with the other members', and scrubbing.

import { type MemberId, system } from "../../base/index.ts";
import type { HistoryCompaction } from "../migration/history-compaction.ts";
import type { Parts } from "../parts.ts";
import {
  type ComparedParts,
  type ComparedStore,
  comparedData,
  comparedKeys,
} from "./compared-stores.ts";
import { CorruptionCheck, type CorruptionCheckNode } from "./corruption-check.ts";
import type { Hasher } from "./hasher.ts";
import { checkInitialHashes } from "./initial-check.ts";
import { Scrubber } from "./scrubber.ts";
import { isDataRecord } from "../../state/mvcc/index.ts";

type IntegrityParts = ComparedParts & Parts<"logger" | "driver" | "proposer" | "checkpointer">;

export class IntegrityChecks {
  readonly keys: ComparedStore;
  readonly data: ComparedStore;
  readonly #parts: IntegrityParts;
  readonly #periodic: readonly CorruptionCheck[];
  readonly #scrubber: Scrubber;

  constructor(parts: IntegrityParts, hasher: Hasher, compaction: Pick<HistoryCompaction, "hold">) {
    const { config, clock, logger, lifecycle, driver, machine, proposer, checkpointer } = parts;
    this.#parts = parts;
    this.keys = comparedKeys(parts, hasher);
    this.data = comparedData(parts, hasher, compaction);
    const node: CorruptionCheckNode = {
      isLeader: () => driver.isLeader,
      members: this.#members,
      propose: (kind, encoded) => proposer.propose(kind, encoded, system),
    };
    const schedule = config.corruptionCheck ?? { everyMs: 0, afterCompactionMs: 0 };
    this.#periodic = [this.keys, this.data].map(
      (store) => new CorruptionCheck(node, store, schedule, logger),
    );
    this.#scrubber = new Scrubber(
      () => checkpointer.openEngine,
      clock,
      lifecycle.fail,
      (key) =>
        machine.read(
          ({ store, data }) =>
            store.isOrphan(key) || (isDataRecord(key) && data.readHistory?.isOrphan(key) !== false),
        ),
    );
  }

  start(): void {
    if (this.#parts.config.scrub === true) {
      this.#scrubber.start();
    }
  }

  /** See initial-check.ts. */
  async checkAgainstOthers(): Promise<void> {
    const { config, clock, logger } = this.#parts;
    const node = { self: config.memberId, members: this.#members };
    for (const store of [this.keys, this.data].filter((each) => each.isUsed())) {
      await checkInitialHashes(node, store, clock, logger);
    }
  }

  tick(nowMs: number): void {
    this.#periodic.forEach((check) => check.tick(nowMs));
  }

  stop(): void {
    this.#scrubber.stop();
    this.keys.hashes.stop();
    this.data.hashes.stop();
  }

  readonly #members = (): MemberId[] =>
    this.#parts.machine.state.membership.members().map(({ id }) => id);
}
