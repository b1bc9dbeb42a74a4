// The running exports of this member's clients (docs/decisions/large-commands.md).
//
// Each pins a revision, which holds disk space. So it ends with its connection or when its
// client stops asking, and only a few run at a time.

import { type Caller, type Clock, emptyBytes, type Timer, utf8 } from "../../../base/index.ts";
import type { DataReads, OpenRead } from "../../../node/handle.ts";
import type { PinnedReader } from "../../../state/records/contract.ts";
import type { Acl } from "../commands/permissions/acl.ts";
import type { Command } from "../commands/command.ts";
import { commands } from "../commands/index.ts";
import { everything } from "../commands/permissions/roles.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import { ChangeExport } from "./change-export.ts";
import { FileExport } from "./file-export.ts";

/**
 * Each may hold a batch of values, which has up to 64 MiB.
 * @limit redis: Exports that a member runs at once. Further ones wait.
 */
const exportsMax = 2;
/** @limit redis: Time for which nobody reads an export. It fails. */
export const exportIdleMsMax = 60_000;
const pieceBytesTarget = 1024 * 1024;
/** After this time a piece is sent however short it is: a longer request is logged as slow. */
const pieceMsMax = 150;

const noExport = new ErrorReply(
  `ERR no export is under way: one ends when its client has not asked for ${exportIdleMsMax / 1_000} seconds`,
);

/** The client of an export. */
export interface Exporter {
  readonly caller: Caller;
  readonly acl: Acl | undefined;
}

interface Running {
  readonly content: FileExport;
  readonly read: Promise<OpenRead>;
  idle?: Timer;
  /** Only of EXPORT CHANGES. Its pin stays after the last piece, for the next one to compare. */
  readonly round?: Round;
}

interface Round {
  /** Once the read is open. */
  opened?: { readonly pinned: PinnedReader; readonly changes: ChangeExport };
  /** The one before it, until this one is done. */
  older: Running | undefined;
  isDone: boolean;
}

export class Exports {
  readonly #data: Pick<DataReads, "openRead" | "read" | "revision">;
  readonly #clock: Clock;
  readonly #running = new Map<Exporter, Running>();

  constructor(data: Pick<DataReads, "openRead" | "read" | "revision">, clock: Clock) {
    this.#data = data;
    this.#clock = clock;
  }

  /** Pins the data as it is now, and resolves with the first piece. */
  begin(client: Exporter, prefix: Uint8Array): Promise<Reply> {
    this.end(client);
    checkPermission(client, "scan", utf8("0"));
    if (prefix.length === 0) {
      checkPermission(client, "function", utf8("dump"));
    }
    this.#checkRoom();
    const content = new FileExport(prefix);
    const read = this.#data.openRead(client.caller, [everything], (pinned) =>
      content.steps(pinned),
    );
    this.#running.set(client, { content, read });
    return this.next(client);
  }

  /** The same for what has changed since the client's last call, in the data of all protocols. */
  beginChanges(client: Exporter, isFirst: boolean): Promise<Reply> {
    const older = isFirst ? undefined : this.#running.get(client);
    if (isFirst) {
      this.end(client);
      this.#checkRoom();
    } else if (older?.round?.isDone !== true) {
      throw noExport;
    }
    older?.idle?.cancel();
    const content = new FileExport(emptyBytes);
    const round: Round = { older, isDone: false };
    const read = this.#data.openRead(client.caller, [everything], (pinned) => {
      const changes = new ChangeExport(content, pinned, older?.round?.opened?.pinned);
      round.opened = { pinned, changes };
      return changes.steps(this.#data.revision);
    });
    this.#running.set(client, { content, read, round });
    return this.next(client);
  }

  #checkRoom(): void {
    if (this.#running.size >= exportsMax) {
      throw new ErrorReply(`TRYAGAIN this member runs ${exportsMax} exports already`);
    }
  }

  /**
   * A piece of the file, 1 if it is the last one, the counts of `FileExport`, and a piece of the
   * lines. After the last piece of changes it only keeps the pin.
   */
  async next(client: Exporter): Promise<Reply> {
    const running = this.#running.get(client);
    if (running === undefined) {
      throw noExport;
    }
    running.idle?.cancel();
    const { round } = running;
    const wasDone = round?.isDone === true;
    let isLast: boolean;
    try {
      isLast = wasDone || (await this.#fill(client, running));
    } catch (error) {
      this.end(client);
      throw error;
    }
    if (isLast && round === undefined) {
      this.end(client);
    } else if (this.#running.has(client)) {
      running.idle = this.#clock.after(exportIdleMsMax, () => this.end(client));
    }
    if (wasDone) {
      return "OK";
    }
    if (isLast && round !== undefined) {
      close(round.older);
      [round.older, round.isDone] = [undefined, true];
    }
    const { file, keyCount, libraryCount, scannedCount, totalCount } = running.content;
    const piece = isLast ? file.end() : file.take();
    const lines = round?.opened?.changes.take() ?? emptyBytes;
    return [piece, isLast ? 1 : 0, keyCount, libraryCount, scannedCount, totalCount, lines];
  }

  /** Resolves with whether the file is complete. */
  async #fill(client: Exporter, running: Running): Promise<boolean> {
    const read = await running.read;
    const changes = running.round?.opened?.changes;
    const untilMs = this.#clock.monotonicMs() + pieceMsMax;
    let outcome = await read.step();
    while (
      outcome === "taken" &&
      running.content.file.pieceBytes + (changes?.pieceBytes ?? 0) < pieceBytesTarget &&
      this.#clock.monotonicMs() < untilMs
    ) {
      outcome = await read.step();
    }
    if (outcome === "lost") {
      throw new ErrorReply("ERR the member has fallen behind and was sent a snapshot: begin again");
    }
    // The export ends if the permission is revoked.
    await this.#data.read(client.caller, [everything], false, () => undefined);
    running.content.takeKeys().forEach((key) => checkPermission(client, "dump", key));
    return outcome === "done";
  }

  end(client: Exporter): void {
    const running = this.#running.get(client);
    this.#running.delete(client);
    close(running);
    close(running?.round?.older);
  }
}

function close(running: Running | undefined): void {
  running?.idle?.cancel();
  // `next` reports a failure to begin.
  running?.read.then(
    (read) => read.close(),
    () => undefined,
  );
}

/** An ACL user needs permission for the commands that would read the same. */
function checkPermission({ acl }: Exporter, name: string, argument: Uint8Array): void {
  const denial = acl?.denialOf(commands.get(name) as Command, [argument]);
  if (denial !== undefined) {
    throw denial;
  }
}
