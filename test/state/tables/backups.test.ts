// Backups and point-in-time restores against a model, while their source goes on changing.

import { describe, expect, test } from "vitest";
import { SeededRng } from "../../../src/base/index.ts";
import {
  type Backup,
  backups,
  findTable,
  readCounts,
  type RecordKind,
  recoveryWindowOf,
  reservedBytesOf,
} from "../../../src/state/tables/index.ts";
import { chosenSeed } from "../../support/seed.ts";
import { dayMs, definitionOf, HistoryWorld, hourMs } from "./history-world.ts";

const tableName = "source";
type Texts = ReadonlyMap<string, string>;

class World extends HistoryWorld {
  constructor(itemCount: number) {
    super();
    this.create(tableName);
    for (let id = 0; id < itemCount; id++) {
      this.write(tableName, `${id}`, "first");
    }
  }

  setRecovery(isEnabled: boolean, periodDays?: number) {
    return this.apply({ kind: "updateRecovery", tableName, isEnabled, periodDays });
  }

  backUp(): Backup {
    return this.apply({ kind: "createBackup", tableName, name: "nightly" });
  }

  restore({ backupId }: Backup, name: string) {
    const target = definitionOf(name);
    return this.apply({ kind: "restoreBackup", tableName, backupId, arn: "ARN", target });
  }

  deleteBackup({ backupId }: Backup): void {
    this.apply({ kind: "deleteBackup", tableName, backupId, arn: "ARN" });
  }

  restoreTo(unixMs: number | undefined, name: string) {
    const tableId = this.table(tableName).id;
    const target = definitionOf(name);
    return this.apply({ kind: "restoreToTime", tableName, tableId, unixMs, target });
  }

  expectTable(name: string, texts: Texts): void {
    const { id, indexes, restore } = this.table(name);
    expect(restore?.isInProgress).toBe(false);
    expect(Object.fromEntries(this.texts(name))).toEqual(Object.fromEntries(texts));
    expect(readCounts(this.store, id).itemCount).toBe(texts.size);
    expect(this.count("indexEntry", [id, indexes[0]?.id ?? 0])).toBe(texts.size);
  }

  expectNo(...kinds: RecordKind[]): void {
    expect(kinds.filter((kind) => this.count(kind) > 0)).toEqual([]);
  }
}

/** Changes a source at random, and remembers what each backup and restore must come to. */
class Model {
  readonly world = new World(700);
  readonly current = this.world.texts(tableName);
  readonly moments: [unixMs: number, texts: Texts][] = [];
  readonly backups: [Backup, Texts][] = [];
  readonly restores: [name: string, texts: Texts][] = [];
  readonly #rng: SeededRng;

  constructor(seed: number) {
    this.#rng = new SeededRng(seed);
  }

  round(): void {
    const rng = this.#rng;
    for (let left = rng.below(60); left > 0; left--) {
      // Some items change again and again, and some did not exist at first.
      const id = `${rng.below(rng.below(2) === 0 ? 3 : 900)}`;
      const text = rng.below(3) === 0 ? undefined : `${rng.below(1_000)}`;
      this.world.write(tableName, id, text);
      if (text === undefined) {
        this.current.delete(id);
      } else {
        this.current.set(id, text);
      }
    }
    // Else the next changes share the millisecond of these, and of a copy that begins now.
    if (rng.below(2) === 0) {
      this.moments.push([this.world.now.unixMs, new Map(this.current)]);
      this.world.clockMs += 1 + rng.below(2) * rng.below(hourMs);
    }
    this.world.step();
  }

  backUp(): void {
    this.backups.push([this.world.backUp(), new Map(this.current)]);
  }

  restoreToTime(): void {
    const name = `restored${this.restores.length}`;
    const [unixMs, texts] = this.moments[this.#rng.below(this.moments.length + 2)] ?? [];
    this.world.restoreTo(unixMs, name);
    this.restores.push([name, texts ?? new Map(this.current)]);
  }

  /** Also that nothing stays behind once the source and the backups are deleted. */
  deleteSourceAndCheck(): void {
    const { world } = this;
    expect(world.count("copy")).toBeGreaterThan(0);
    const { id } = world.table(tableName);
    world.delete(tableName);
    world.create(tableName);
    world.write(tableName, "0", "of another table");
    world.settle();
    for (const [backup, texts] of this.backups) {
      expect(backup.counts.itemCount).toBe(texts.size);
      world.restore(backup, `from${backup.id}`);
      this.restores.push([`from${backup.id}`, texts]);
    }
    world.settle();
    this.restores.forEach(([name, texts]) => world.expectTable(name, texts));
    world.settle(hourMs);
    this.backups.forEach(([backup]) => world.deleteBackup(backup));
    world.settle();
    expect(world.count("item", [id])).toBe(0);
    world.expectNo(
      "backup",
      "backupItem",
      "beforeImage",
      "historyOrder",
      "recovery",
      "copy",
      "job",
    );
  }
}

describe("while the source changes, and is deleted in the end", () => {
  test("each backup is of the moment at which it was asked for", () => {
    const model = new Model(chosenSeed());
    for (let round = 0; round <= 60; round++) {
      model.round();
      // Some overlap, and between others the table keeps no history.
      if (round % 20 < 2) {
        model.backUp();
      }
    }
    model.deleteSourceAndCheck();
  });

  test("each restore is of its millisecond", () => {
    const model = new Model(chosenSeed());
    model.world.setRecovery(true);
    for (let round = 0; round <= 120; round++) {
      model.round();
      if (round % 15 === 0) {
        model.restoreToTime();
      } else if (round % 50 === 0) {
        model.backUp();
      }
    }
    model.deleteSourceAndCheck();
  });
});

describe("a copy", () => {
  test("of a small table is complete at once, and needs no history", () => {
    const world = new World(20);
    const backup = world.backUp();
    expect(backup.status).toBe("AVAILABLE");
    world.restore(backup, "target");
    world.expectTable("target", world.texts(tableName));
    world.write(tableName, "0", "second");
    world.expectNo("beforeImage", "historyOrder", "copy");
  });

  test("takes about a megabyte in a step", () => {
    const world = new World(0);
    for (let id = 0; id < 10; id++) {
      world.write(tableName, `${id}`, "large", { filling: { S: "x".repeat(390_000) } });
    }
    const backup = world.backUp();
    expect(world.count("backupItem")).toBeLessThanOrEqual(3);
    world.settle();
    expect(world.count("backupItem")).toBe(10);
    expect(backups.find(world.store, backup)?.status).toBe("AVAILABLE");
    expect(world.table(tableName).keepsHistory).toBe(false);
  });

  test("passes an item with more versions than a step lists", () => {
    const world = new World(5);
    world.setRecovery(true);
    const moments: [number, Texts][] = [];
    for (let version = 0; version < 2_500; version++) {
      world.write(tableName, "2", `${version}`);
      if (version % 1_200 === 0) {
        moments.push([world.now.unixMs, world.texts(tableName)]);
      }
      world.clockMs++;
    }
    moments.forEach(([unixMs]) => world.restoreTo(unixMs, `at${unixMs}`));
    world.settle();
    moments.forEach(([unixMs, texts]) => world.expectTable(`at${unixMs}`, texts));
  });

  test("keeps its backup and its target from being deleted or copied", () => {
    const world = new World(600);
    const backup = world.backUp();
    expect(() => world.deleteBackup(backup)).toThrow("Backup is being created");
    expect(() => world.restore(backup, "target")).toThrow("Backup is being created");
    world.settle();
    world.restore(backup, "target");
    world.clockMs += hourMs;
    expect(() => world.deleteBackup(backup)).toThrow("being used to restore");
    expect(() => world.catalog({ kind: "deleteTable", name: "target" })).toThrow("being created");
    expect(() => world.apply({ kind: "createBackup", tableName: "target", name: "early" })).toThrow(
      "retry later",
    );
    expect(world.restore(backup, "target")).toHaveProperty("occupant");
  });

  test("reserves what it has yet to store, and is refused if others have the room", () => {
    const world = new World(0);
    const flags = { L: Array.from({ length: 100 }, () => ({ BOOL: false })) };
    for (let id = 0; id < 1_000; id++) {
      world.write(tableName, `${id}`, "its JSON is seven times its size", { flags });
    }
    const { storedBytes } = readCounts(world.store, world.table(tableName).id);
    const command = { kind: "createBackup", tableName, name: "nightly" } as const;
    const backUp = () => world.apply({ ...command, roomBytes: 1.5 * storedBytes });
    const startBytes = world.store.liveBytes;
    backUp();
    expect(backUp).toThrow("no room");
    do {
      const claimedBytes = world.store.liveBytes - startBytes + reservedBytesOf(world.store);
      expect(claimedBytes / storedBytes).toBeGreaterThan(0.97);
      expect(claimedBytes / storedBytes).toBeLessThan(1.01);
    } while (world.step());
    expect(reservedBytesOf(world.store)).toBe(0);
  });

  test("of a table that was emptied since goes by its size at that time", () => {
    const world = new World(1_000);
    world.setRecovery(true);
    const [unixMs, texts] = [world.now.unixMs, world.texts(tableName)];
    const { id: tableId } = world.table(tableName);
    const { storedBytes } = readCounts(world.store, tableId);
    world.clockMs++;
    texts.forEach((_, id) => world.write(tableName, id));
    const target = definitionOf("target");
    const command = { kind: "restoreToTime", tableName, tableId, unixMs, target } as const;
    expect(() => world.apply({ ...command, roomBytes: storedBytes })).toThrow("no room");
    world.apply(command);
    Array.from({ length: 20 }, () => world.step());
    world.expectTable("target", texts);
  });

  test("is refused while fifty are under way", () => {
    const world = new World(300);
    Array.from({ length: 50 }, () => world.backUp());
    expect(() => world.backUp()).toThrow("Subscriber limit exceeded");
    expect(world.count("backup")).toBe(50);
  });
});

describe("the history", () => {
  const earliestOf = (world: World) =>
    recoveryWindowOf(world.store, world.table(tableName).id, world.now)?.earliestUnixMs ?? 0;

  test("is trimmed after the period, and a longer period does not bring it back", () => {
    const world = new World(1);
    world.setRecovery(true, 2);
    const startMs = world.now.unixMs;
    for (const day of [1, 2, 3, 4]) {
      world.settle(dayMs);
      world.write(tableName, "0", `day ${day}`);
    }
    world.settle(hourMs);
    expect(world.count("beforeImage")).toBe(2);
    expect(earliestOf(world)).toBe(startMs + 2 * dayMs + hourMs);
    expect(world.restoreTo(earliestOf(world) - 1, "early")).toHaveProperty("missedWindow");
    expect(findTable(world.store, "early")).toBeUndefined();
    world.setRecovery(true, 35);
    expect(earliestOf(world)).toBe(startMs + 2 * dayMs);
    world.restoreTo(earliestOf(world), "target");
    world.expectTable("target", new Map([["0", "day 2"]]));
  });

  test("stays for a restore that has begun, though recovery is disabled", () => {
    const world = new World(600);
    world.setRecovery(true);
    const [unixMs, texts] = [world.now.unixMs, world.texts(tableName)];
    world.clockMs++;
    texts.forEach((_, id) => world.write(tableName, id));
    world.restoreTo(unixMs, "target");
    world.setRecovery(false);
    world.settle(40 * dayMs);
    world.settle(hourMs);
    world.expectTable("target", texts);
    world.expectNo("beforeImage", "historyOrder", "job");
  });

  test("from before a gap is not used, even within the same second", () => {
    const world = new World(1);
    world.setRecovery(true);
    world.clockMs += 100;
    world.write(tableName, "0", "recorded");
    world.setRecovery(false);
    world.write(tableName, "0", "not recorded");
    world.setRecovery(true);
    world.restoreTo(earliestOf(world), "target");
    world.expectTable("target", new Map([["0", "not recorded"]]));
  });

  test.each([-400 * dayMs, -hourMs / 2, hourMs / 2, 400 * dayMs])(
    "is exact before and after the date was corrected by %d ms",
    (byMs) => {
      const world = new World(1);
      world.setRecovery(true);
      const moments: [number, Texts][] = [];
      const pass = (): void => {
        world.settle(60_000);
        moments.push([world.now.unixMs, world.texts(tableName)]);
        world.settle(60_000);
        world.write(tableName, "0", `${moments.length}`);
      };
      for (const correctionMs of [byMs, -byMs, 0]) {
        pass();
        pass();
        world.clockMs++;
        world.correctDate(correctionMs);
      }
      world.settle(60_000);
      moments.forEach(([unixMs], at) => world.restoreTo(unixMs, `at${at}`));
      moments.forEach(([, texts], at) => world.expectTable(`at${at}`, texts));
    },
  );

  test("takes a date that came twice for the later one, and one that was skipped for the jump", () => {
    const world = new World(1);
    world.setRecovery(true);
    const unixMs = world.now.unixMs + hourMs / 2;
    world.clockMs += hourMs;
    world.write(tableName, "0", "second");
    world.clockMs++;
    world.correctDate(-hourMs);
    world.clockMs += hourMs;
    world.correctDate(dayMs);
    world.write(tableName, "0", "third");
    world.restoreTo(unixMs, "twice");
    world.restoreTo(world.now.unixMs - hourMs, "skipped");
    world.expectTable("twice", new Map([["0", "second"]]));
    world.expectTable("skipped", new Map([["0", "second"]]));
    expect(world.restoreTo(world.now.unixMs + hourMs, "future")).toHaveProperty("missedWindow");
  });

  test("keeps its order when the date is set back", () => {
    const world = new World(1);
    world.setRecovery(true);
    world.clockMs += hourMs;
    const unixMs = world.now.unixMs - 1;
    world.write(tableName, "0", "second");
    world.correctDate(-hourMs / 2);
    world.write(tableName, "0", "third");
    world.restoreTo(undefined, "latest");
    world.restoreTo(unixMs, "earlier");
    world.expectTable("latest", new Map([["0", "third"]]));
    world.expectTable("earlier", new Map([["0", "first"]]));
  });
});
