// The data of the other protocols in a snapshot: saved, restored, and unknown to etcd.

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import {
  newestFeatureLevel,
  release02Level,
  release03Level,
  SeededRng,
  utf8,
} from "../../../src/base/index.ts";
import { openMember, realClock, restoreSnapshot } from "../../../src/node/index.ts";
import { makeBackup } from "../../../src/node/backup/backup.ts";
import { loading } from "../../../src/node/loading/loading.ts";
import { diskAt } from "../../../src/storage/index.ts";
import { KeySpace, transientDatabase } from "../../../src/state/keyspace/index.ts";
import { openData } from "../../../src/node/apply/open-data.ts";

const members = [{ name: "default", peerUrls: ["http://localhost:2380"] }];
const rng = new SeededRng(1);
const options = { memoryBudgetBytes: 1024 * 1024, progressNotifyIntervalMs: 0, rng };

test.each([release02Level, release03Level])(
  "a restored member has all of level %i",
  async (value) => {
    const directory = await mkdtemp(join(tmpdir(), "quorate-data-"));
    try {
      const founding = { members, token: "t", state: "new", forceNewCluster: false } as const;
      const place = diskAt(join(directory, "first"));
      const first = await openMember(place, "default", founding, rng, options);
      const { engine } = first.disk;
      const store = await openData(engine, { value }, {});
      // Longer than any key of bbolt, too.
      const keys = Array.from({ length: 1_500 }, (_, i) =>
        utf8(`${i}`.padStart(i === 7 ? 90_000 : 4)),
      );
      // Together more than a restore writes at a time.
      const valueOf = (i: number): Uint8Array => utf8(`value ${i}`.padEnd(8_000));
      store.transact((transaction) => {
        keys.forEach((key, i) => transaction.put(key, valueOf(i)));
      });
      store.transact((transaction) => transaction.delete(keys[3] as Uint8Array));
      store.transact((transaction) => {
        const keySpace = new KeySpace(transaction, transaction);
        keySpace
          .database(transientDatabase)
          .setString(utf8("places"), utf8("of a client that waits"));
        keySpace.database(0).setString(utf8("key"), utf8("of a client"));
        keySpace.flush();
      });
      await engine.write((store.history ?? store.records).checkpoint().operations, { sync: true });

      const conf = {
        voters: [],
        learners: [],
        votersOutgoing: [],
        learnersNext: [],
        autoLeave: false,
      };
      const { index, term } = first.opened.applied;
      const source = {
        view: () => Promise.resolve({ meta: { index, term, conf }, view: engine.view() }),
        createFile: () => first.disk.createScratchFile?.(),
        clock: realClock,
      };
      const file = await makeBackup(source, "3.6.0", new AbortController().signal);
      const path = join(directory, "snapshot.db");
      await writeFile(path, await file.read(0, file.sizeBytes));
      await file.close();
      await first.disk.close();

      const dataDirectory = join(directory, "second");
      const how = { skipHashCheck: true, bumpRevision: 0, markCompacted: false };
      await restoreSnapshot(path, {
        dataDirectory,
        name: "default",
        members,
        token: "t",
        rng,
        ...how,
      });
      const second = await openMember(diskAt(dataDirectory), "default", founding, rng, options);
      const { data, features } = second.opened.state;
      expect(features.value).toBe(newestFeatureLevel);
      const read = <T>(work: () => T): Promise<T> =>
        loading(second.disk.engine, data.records, work);
      const range = [utf8(" "), Uint8Array.of(0xff)] as const;
      expect(await read(() => data.count(...range))).toBe(keys.length - 1);
      for (const i of [0, 7, 700, 1_499]) {
        expect(await read(() => data.value(keys[i] as Uint8Array))).toEqual(valueOf(i));
      }
      expect(await read(() => data.value(keys[3] as Uint8Array))).toBe(undefined);
      // But nobody waits any more.
      const sizes = await read(() => {
        const keySpace = new KeySpace(data);
        return [0, transientDatabase].map((database) => keySpace.database(database).keyCount);
      });
      expect(sizes).toEqual([1, 0]);
      await second.disk.close();
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  },
);
