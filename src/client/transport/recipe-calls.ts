// The locks and elections that the server offers (v3lockpb, v3electionpb). Their calls wait on
// the server, so give them a signal or a `timeoutMs` (Number.POSITIVE_INFINITY for no limit).

import {
  CampaignRequest,
  type CampaignResponse,
  LeaderRequest,
  LeaderResponse,
  LockRequest,
  type LockResponse,
  ProclaimRequest,
  type ProclaimResponse,
  ResignRequest,
  type ResignResponse,
  UnlockRequest,
  type UnlockResponse,
} from "../../wire/index.ts";
import { AuthCalls } from "./auth-calls.ts";
import type { CallOptions } from "./channels.ts";
import { messagesOf } from "./messages.ts";
import { methods, observePath } from "./methods.ts";

/** The calls of the Election and Lock services, as part of Client. */
export class RecipeCalls extends AuthCalls {
  /** Stands for election, and resolves once elected. */
  campaign(
    request: Partial<CampaignRequest>,
    options: CallOptions = {},
  ): Promise<CampaignResponse> {
    return this.channels.call(methods.campaign, CampaignRequest.create(request), options);
  }

  /** Changes what the leader says of itself. */
  proclaim(
    request: Partial<ProclaimRequest>,
    options: CallOptions = {},
  ): Promise<ProclaimResponse> {
    return this.channels.call(methods.proclaim, ProclaimRequest.create(request), options);
  }

  leader(request: Partial<LeaderRequest>, options: CallOptions = {}): Promise<LeaderResponse> {
    return this.channels.call(methods.leader, LeaderRequest.create(request), options);
  }

  /**
   * What leaders say, as it changes, from one member, for as long as the iteration goes on. Fails
   * with ClientError when the member does; the next call begins with the leader of then.
   */
  async *observe(request: Partial<LeaderRequest>): AsyncGenerator<LeaderResponse, undefined> {
    const bytes = LeaderRequest.encode(LeaderRequest.create(request));
    const call = { path: observePath, request: bytes, requireLeader: true };
    for await (const reply of messagesOf(this.channels, call)) {
      yield LeaderResponse.decode(reply);
    }
  }

  resign(request: Partial<ResignRequest>, options: CallOptions = {}): Promise<ResignResponse> {
    return this.channels.call(methods.resign, ResignRequest.create(request), options);
  }

  /** Resolves once the lock is held; it is for as long as the lease lives, or until `unlock`. */
  lock(request: Partial<LockRequest>, options: CallOptions = {}): Promise<LockResponse> {
    return this.channels.call(methods.lock, LockRequest.create(request), options);
  }

  unlock(request: Partial<UnlockRequest>, options: CallOptions = {}): Promise<UnlockResponse> {
    return this.channels.call(methods.unlock, UnlockRequest.create(request), options);
  }
}
