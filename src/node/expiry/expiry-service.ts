// Connects the parts that expire and evict keys of the data store and enforce its quotas, and
// passes each applied command to them.

import { type DataStoreSettings, readSettings } from "../../state/apply/index.ts";
import { readClock } from "../../state/keyspace/index.ts";
import type { DataResult } from "../handle.ts";
import type { HistoryCompaction } from "../migration/history-compaction.ts";
import type { Parts } from "../parts.ts";
import type { ProposalGate } from "../proposals/proposal-gate.ts";
import { TrashService } from "../trash/trash-service.ts";
import { DataLimits } from "./data-limits.ts";
import { DataMaintainer, type DataMaintainerNode } from "./data-maintainer.ts";
import { DataSizes } from "./data-sizes.ts";
import { Eviction } from "./eviction.ts";
import { KeyUsageTracker } from "./key-usage-tracker.ts";
import { QuotaEnforcer } from "./quota-enforcer.ts";
import { RemovalDebt } from "./removal-debt.ts";
import { TableQuotaEnforcer } from "./table-quota.ts";

type ExpiryParts = Parts<
  | "config"
  | "clock"
  | "rng"
  | "logger"
  | "network"
  | "metrics"
  | "driver"
  | "machine"
  | "proposer"
  | "readIndex"
>;

export class ExpiryService {
  readonly maintainer: DataMaintainer;
  readonly quota: QuotaEnforcer;
  readonly tableQuota: TableQuotaEnforcer;
  readonly usage: KeyUsageTracker;
  readonly trash: TrashService;
  readonly #machine: ExpiryParts["machine"];
  readonly #limits: DataLimits;
  readonly #debt: RemovalDebt;

  constructor(parts: ExpiryParts, gate: ProposalGate, compaction: HistoryCompaction) {
    const { config, clock, metrics, machine, proposer } = parts;
    const limits = new DataLimits(config);
    const sizes = new DataSizes(parts);
    this.#machine = machine;
    this.#limits = limits;
    metrics.showData({
      store: () => machine.state.data,
      limits,
      sizeBytes: () => sizes.keyspaceBytes,
      read: (read) => machine.read(({ data }) => read(data)),
    });
    this.#debt = new RemovalDebt(
      {
        pauseWrites: (until) => proposer.queue.pauseOperations(until),
        onPaused: (elapsedMs) => metrics.work.removalWaitSeconds.inc(elapsedMs / 1_000),
      },
      clock,
    );
    this.usage = new KeyUsageTracker(parts);
    this.trash = new TrashService(parts, gate);
    this.quota = new QuotaEnforcer(parts, limits, sizes, this.#debt, gate, this.trash);
    this.tableQuota = new TableQuotaEnforcer(parts, sizes, gate, this.trash);
    const eviction = new Eviction(limits, this.usage.reads, parts, () => this.quota.cannotEvict());
    this.maintainer = new DataMaintainer(
      maintainedNode(parts, compaction, this.trash),
      eviction,
      this.#debt,
      clock,
    );
    this.#readSettings();
  }

  /** Must be called several times a second. */
  tick(nowMs: number): void {
    this.maintainer.tick(nowMs);
    this.usage.tick(nowMs);
    this.quota.followDeletions();
    this.trash.tick(this.maintainer.readMs);
  }

  /** Takes each result in log order. */
  applied(result: DataResult): void {
    if (result.kind === "dataReplaced") {
      this.#readSettings();
      this.#debt.clear();
    } else {
      this.#debt.applied(result, this.#machine.state.data);
      this.maintainer.applied(result);
    }
    if (result.kind === "dataSettings") {
      this.#useSettings(result.settings);
    } else if (result.kind === "dataMaintenance") {
      this.usage.countRemoved(result);
    }
    this.quota.applied(result);
    this.tableQuota.applied(result);
  }

  /** Of a store that was just opened. */
  #readSettings(): void {
    const found = this.#machine.read(({ data }) => {
      this.maintainer.time.stored = readClock(data);
      this.#useSettings(readSettings(data));
    });
    // A failure to read stops the member by itself.
    Promise.resolve(found).catch(() => undefined);
  }

  #useSettings(settings: DataStoreSettings): void {
    this.#limits.settings = settings;
    this.usage.trackFor(this.#limits.evictionPolicy);
  }
}

function maintainedNode(
  parts: ExpiryParts,
  compaction: HistoryCompaction,
  trash: TrashService,
): DataMaintainerNode {
  const { config, clock, network, logger, metrics, driver, machine, proposer, readIndex } = parts;
  return {
    self: config.memberId,
    network,
    logger,
    voters: () => machine.state.membership.confState.voters,
    leader: () => driver.status.leader,
    leadingTerm: () => {
      const { role, term } = driver.raft.status();
      return role === "leader" ? term : undefined;
    },
    linearize: () => readIndex.linearize(),
    state: () => machine.state,
    read: (read) => machine.read(read),
    isCaughtUp: () => {
      const { commit, term } = driver.raft.status();
      return machine.applied >= commit && machine.appliedTerm === term;
    },
    append: (kind, encoded) => proposer.append(kind, encoded),
    compactInMs: () => {
      const { data } = machine.state;
      return compaction.dueInMs(data.isCopying ? undefined : data.history);
    },
    discardOldestTrash: () => void trash.giveWay("keys").catch((error) => trash.report(error)),
    fault: (error) => metrics.fault("DataMaintenance", error, clock.monotonicMs()),
  };
}
