// The client's calls of the trash, the times of revisions, and continuous backups. etcd does not
// have them.

import {
  LogReadRequest,
  type LogReadResponse,
  RevisionTimesRequest,
  type RevisionTimesResponse,
  StateCopyRequest,
  StateCopyResponse,
  type TrashEntryResponse,
  type TrashListResponse,
} from "../../wire/index.ts";
import type { CallOptions } from "./channels.ts";
import { messagesOf } from "./messages.ts";
import { methods, stateCopyPath } from "./methods.ts";
import { RecipeCalls } from "./recipe-calls.ts";

export class RecoveryCalls extends RecipeCalls {
  trashList(options: CallOptions = {}): Promise<TrashListResponse> {
    return this.channels.call(methods.trashList, {}, options);
  }

  /** Resolves once it has begun. It is over when the list no longer has the entry. */
  trashRestore(id: number, options: CallOptions = {}): Promise<TrashEntryResponse> {
    return this.channels.call(methods.trashRestore, { id }, options);
  }

  trashDelete(id: number, options: CallOptions = {}): Promise<TrashEntryResponse> {
    return this.channels.call(methods.trashDelete, { id }, options);
  }

  revisionTimes(
    request: Partial<RevisionTimesRequest>,
    options: CallOptions = {},
  ): Promise<RevisionTimesResponse> {
    return this.channels.call(methods.revisionTimes, RevisionTimesRequest.create(request), options);
  }

  /** From the member at `endpoint`. */
  logRead(
    endpoint: string,
    request: Partial<LogReadRequest>,
    options: CallOptions = {},
  ): Promise<LogReadResponse> {
    return this.channels.callTo(endpoint, methods.logRead, LogReadRequest.create(request), options);
  }

  async *stateCopy(): AsyncGenerator<StateCopyResponse, undefined> {
    const call = {
      path: stateCopyPath,
      request: StateCopyRequest.encode({}),
      requireLeader: false,
    };
    for await (const bytes of messagesOf(this.channels, call)) {
      yield StateCopyResponse.decode(bytes);
    }
  }
}
