// quoratepb.Recovery: the trash, the times of revisions, and what a continuous backup reads.

import { nobody } from "../../../base/index.ts";
import type {
  CallContext,
  MethodHandler,
  ReplyBytes,
  Service,
  StreamCall,
} from "../../../net/http2/index.ts";
import {
  LogReadRequest,
  LogReadResponse,
  RevisionTimesRequest,
  RevisionTimesResponse,
  StateCopyRequest,
  StateCopyResponse,
  TrashEntryRequest,
  TrashEntryResponse,
  TrashListRequest,
  TrashListResponse,
} from "../../../wire/index.ts";
import { AuditedCall } from "../call/audited-calls.ts";
import type { ApiContext } from "../call/context.ts";
import type { CallLimiter } from "./call-limiter.ts";
import { sendBackup, writeInPace } from "./snapshot.ts";

type Handler = (api: ApiContext, bytes: Uint8Array, call: CallContext) => Promise<ReplyBytes>;

const readersMax = 1_000;

export function recoveryService(api: ApiContext, backups: CallLimiter): Service {
  const unary = (handle: Handler): MethodHandler => ({
    kind: "unary",
    handle: (bytes, call) => handle(api, bytes, call),
  });
  return {
    name: "quoratepb.Recovery",
    methods: {
      TrashList: unary(listTrash),
      TrashRestore: unary(restoreTrash),
      TrashDelete: unary(deleteTrash),
      RevisionTimes: unary(revisionTimes),
      StateCopy: { kind: "stream", handle: (call) => sendBackup(api, backups, call, copyState) },
      LogRead: unary(logReader()),
    },
  };
}

async function listTrash(api: ApiContext, bytes: Uint8Array): Promise<ReplyBytes> {
  TrashListRequest.decode(bytes);
  const items = await api.handle.trash.list();
  return TrashListResponse.encode({ header: api.currentHeader(), items });
}

async function restoreTrash(api: ApiContext, bytes: Uint8Array, call: CallContext) {
  const { id } = TrashEntryRequest.decode(bytes);
  const { tableName } = await api.handle.trash.restore(api.callerOf(call), id);
  return TrashEntryResponse.encode({ header: api.currentHeader(), table: tableName });
}

async function deleteTrash(api: ApiContext, bytes: Uint8Array, call: CallContext) {
  await api.handle.trash.discard(api.callerOf(call), TrashEntryRequest.decode(bytes).id);
  return TrashEntryResponse.encode({ header: api.currentHeader(), table: "" });
}

async function revisionTimes(api: ApiContext, bytes: Uint8Array): Promise<ReplyBytes> {
  const { revisions, unixSeconds } = RevisionTimesRequest.decode(bytes);
  return api.handle.read<ReplyBytes>(nobody, true, ({ times, store: { revision } }) =>
    RevisionTimesResponse.encode({
      header: api.headerMessage(revision),
      unixSeconds: revisions.map((each) => (each <= revision && times.secondOf(each)) || 0),
      revision: (unixSeconds > 0 && times.revisionAt(unixSeconds - 1, revision)) || 0,
    }),
  );
}

async function copyState(api: ApiContext, call: StreamCall, bytes: Uint8Array): Promise<void> {
  StateCopyRequest.decode(bytes);
  const { chunks, ...place } = await api.handle.backupSource.copyState(api.callerOf(call));
  const write = (message: Partial<StateCopyResponse>): Promise<void> =>
    writeInPace(call, StateCopyResponse.encode(StateCopyResponse.create(message)));
  await write({ header: api.currentHeader(), ...place });
  for await (const chunk of chunks) {
    if (call.cancelled) {
      return;
    }
    await write({ chunk });
  }
}

/** A backup asks every second. The audit trail has the first call of each connection. */
function logReader(): Handler {
  const readers = new Set<string>();
  return async (api, bytes, call) => {
    const request = LogReadRequest.decode(bytes);
    const caller = api.callerOf(call);
    const reply = await api.handle.backupSource.readLog(caller, request);
    const reader = `${call.peer.address} ${caller.user}`;
    if (!readers.has(reader)) {
      if (readers.size === readersMax) {
        readers.clear();
      }
      readers.add(reader);
      new AuditedCall(api, call).record(`after entry ${request.after?.index ?? reply.last?.index}`);
    }
    return LogReadResponse.encode({ ...reply, header: api.currentHeader() });
  };
}
