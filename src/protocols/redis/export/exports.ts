// The running exports of this member's clients (docs/decisions/large-commands.md).
//
// Each pins a revision, which holds disk space. So it ends with its connection or when its
// client stops asking, and only a few run at a time.

import { type Caller, type Clock, type Timer, utf8 } from "../../../base/index.ts";
import type { DataReads, OpenRead } from "../../../node/handle.ts";
import type { Acl } from "../commands/permissions/acl.ts";
import type { Command } from "../commands/command.ts";
import { commands } from "../commands/index.ts";
import { everything } from "../commands/permissions/roles.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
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

/** The client of an export. */
export interface Exporter {
  readonly caller: Caller;
  readonly acl: Acl | undefined;
}

interface Running {
  readonly content: FileExport;
  readonly read: Promise<OpenRead>;
  idle?: Timer;
}

export class Exports {
  readonly #data: Pick<DataReads, "openRead" | "read">;
  readonly #clock: Clock;
  readonly #running = new Map<Exporter, Running>();

  constructor(data: Pick<DataReads, "openRead" | "read">, clock: Clock) {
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
    if (this.#running.size >= exportsMax) {
      throw new ErrorReply(`TRYAGAIN this member runs ${exportsMax} exports already`);
    }
    const content = new FileExport(prefix);
    const read = this.#data.openRead(client.caller, [everything], (pinned) =>
      content.steps(pinned),
    );
    this.#running.set(client, { content, read });
    return this.next(client);
  }

  /** A piece of the file, 1 if it is the last one, and the counts of `FileExport`. */
  async next(client: Exporter): Promise<Reply> {
    const running = this.#running.get(client);
    if (running === undefined) {
      const idle = `its client has not asked for ${exportIdleMsMax / 1_000} seconds`;
      throw new ErrorReply(`ERR no export is under way: one ends when ${idle}`);
    }
    running.idle?.cancel();
    let isLast = true;
    try {
      isLast = await this.#fill(client, running);
    } finally {
      if (isLast) {
        this.end(client);
      } else if (this.#running.has(client)) {
        running.idle = this.#clock.after(exportIdleMsMax, () => this.end(client));
      }
    }
    const { file, keyCount, libraryCount, scannedCount, totalCount } = running.content;
    const piece = isLast ? file.end() : file.take();
    return [piece, isLast ? 1 : 0, keyCount, libraryCount, scannedCount, totalCount];
  }

  /** Resolves with whether the file is complete. */
  async #fill(client: Exporter, running: Running): Promise<boolean> {
    const read = await running.read;
    const untilMs = this.#clock.monotonicMs() + pieceMsMax;
    let outcome = await read.step();
    while (
      outcome === "taken" &&
      running.content.file.pieceBytes < pieceBytesTarget &&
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
    running?.idle?.cancel();
    // `next` reports a failure to begin.
    running?.read.then(
      (read) => read.close(),
      () => undefined,
    );
  }
}

/** An ACL user needs permission for the commands that would read the same. */
function checkPermission({ acl }: Exporter, name: string, argument: Uint8Array): void {
  const denial = acl?.denialOf(commands.get(name) as Command, [argument]);
  if (denial !== undefined) {
    throw denial;
  }
}
