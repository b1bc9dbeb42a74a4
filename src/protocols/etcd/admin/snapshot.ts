// Maintenance.Snapshot: sends the backup file in messages of 32 KiB, followed by its SHA-256. As
// in etcd, the remaining size that each message states excludes the hash.
//
// A backup occupies as much disk space as the state until it is sent. Therefore only a few are
// made at a time, and a backup whose client has disconnected is abandoned.

import { createHash } from "node:crypto";
import { noMember, QuorateError, system } from "../../../base/index.ts";
import type { StreamCall } from "../../../net/http2/index.ts";
import type { Backup } from "../../../node/handle.ts";
import { SnapshotRequest, SnapshotResponse } from "../../../wire/index.ts";
import type { ApiContext } from "../call/context.ts";
import { toRpcError } from "../call/errors.ts";
import { requiresLeader } from "../call/interceptor.ts";
import { onRequest } from "../call/one-request.ts";
import { cancelSignal } from "../recipes/recipes.ts";
import type { CallLimiter } from "./call-limiter.ts";

const blobBytes = 32 * 1024;
/** Read from the file at a time. */
const readBytes = 16 * blobBytes;

/** @limit all: Backups that a member makes at once. Further ones wait. */
export const backupsMax = 4;

export function sendBackup(
  api: ApiContext,
  limiter: CallLimiter,
  call: StreamCall,
  send: typeof sendSnapshot,
): Promise<void> {
  return onRequest(call, (bytes) =>
    limiter
      .run(call, () => send(api, call, bytes))
      .then(
        () => call.end(),
        (error: unknown) => call.end(toRpcError(error, api.logger)),
      ),
  );
}

export async function sendSnapshot(
  api: ApiContext,
  call: StreamCall,
  bytes: Uint8Array,
): Promise<void> {
  SnapshotRequest.decode(bytes);
  const startedMs = api.clock.monotonicMs();
  await catchUp(api, call);
  const backup = await api.handle.maintenance.backup(
    api.callerOf(call),
    api.options.storageVersion,
    cancelSignal(call),
  );
  try {
    await sendFile(api, call, backup);
  } finally {
    await backup.close();
  }
  const elapsedMs = Math.round(api.clock.monotonicMs() - startedMs);
  const fields = { sizeBytes: backup.sizeBytes, elapsedMs };
  api.logger.info(fields, call.cancelled ? "sending of a snapshot broke off" : "sent a snapshot");
}

/**
 * A member that lags first applies what was acknowledged. One that is cut off gives what it has, as
 * in etcd: that is how data is rescued after a majority has died. Not to a client that requires a
 * leader, though.
 */
async function catchUp({ handle, logger }: ApiContext, call: StreamCall): Promise<void> {
  try {
    if (handle.standing.leader !== noMember || requiresLeader(call)) {
      return await handle.read(system, true, () => {});
    }
  } catch (error) {
    if (!(error instanceof QuorateError) || requiresLeader(call)) {
      throw error;
    }
  }
  logger.warn({}, "a snapshot is requested without a quorum, and may lack the latest writes");
}

/** Resolves when the client can take more, or has gone. */
export async function writeInPace(call: StreamCall, message: Uint8Array): Promise<void> {
  if (!call.write(message)) {
    await new Promise<void>((resolve) => {
      call.onDrain(resolve);
      call.onCancel(resolve);
    });
  }
}

async function sendFile(api: ApiContext, call: StreamCall, backup: Backup): Promise<void> {
  const { sizeBytes } = backup;
  const hash = createHash("sha256");
  const write = async (blob: Uint8Array, remainingBytes: number): Promise<void> => {
    const message = SnapshotResponse.encode({
      // No header, in etcd too.
      header: undefined,
      remainingBytes,
      blob,
      version: api.options.storageVersion,
    });
    await writeInPace(call, message);
  };
  for (let at = 0; at < sizeBytes && !call.cancelled; at += readBytes) {
    const chunk = await backup.read(at, Math.min(readBytes, sizeBytes - at));
    hash.update(chunk);
    for (let from = 0; from < chunk.length && !call.cancelled; from += blobBytes) {
      const blob = chunk.subarray(from, from + blobBytes);
      await write(blob, sizeBytes - at - from - blob.length);
    }
  }
  if (!call.cancelled) {
    await write(hash.digest(), 0);
  }
}
