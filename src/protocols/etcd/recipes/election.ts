// v3electionpb.Election: leaders by name, each with a value that it proclaims. The oldest key
// under the name is the leader's. Its create revision identifies the leadership in every later
// step.

import {
  type ErrorCode,
  QuorateError,
  isContenderKey,
  type Revision,
  toRevision,
} from "../../../base/index.ts";
import type { CallContext, ReplyBytes, Service, StreamCall } from "../../../net/http2/index.ts";
import {
  CampaignRequest,
  CampaignResponse,
  Event,
  type KeyValue,
  LeaderRequest,
  LeaderResponse,
  type LeaderKey,
  ProclaimRequest,
  ProclaimResponse,
  ResignRequest,
  ResignResponse,
} from "../../../wire/index.ts";
import type { ApiContext } from "../call/context.ts";
import { toRpcError } from "../call/errors.ts";
import { Contender } from "./contender.ts";
import { NewestReplies } from "./newest-replies.ts";
import { onRequest } from "../call/one-request.ts";
import {
  cancelSignal,
  createdAt,
  deleteOp,
  prefixOf,
  prefixRange,
  putOp,
  recipeError,
  Recipes,
  unknownError,
} from "./recipes.ts";

const notLeader = "election: not leader";
const deniedCodes = new Set<ErrorCode>(["userEmpty", "invalidAuthToken", "permissionDenied"]);

export function electionService(api: ApiContext): Service {
  const election = (call: CallContext): Election => new Election(api, call);
  return {
    name: "v3electionpb.Election",
    methods: {
      Campaign: { kind: "unary", handle: (bytes, call) => election(call).campaign(bytes, call) },
      Proclaim: { kind: "unary", handle: (bytes, call) => election(call).proclaim(bytes) },
      Leader: { kind: "unary", handle: (bytes, call) => election(call).leader(bytes) },
      Observe: { kind: "stream", handle: (call) => election(call).observe(call) },
      Resign: { kind: "unary", handle: (bytes, call) => election(call).resign(bytes) },
    },
  };
}

/** A pair as its observers get it, and the revision of its header. */
interface Observed {
  readonly pair: KeyValue;
  readonly revision: Revision;
}

class Election {
  readonly #api: ApiContext;
  readonly #recipes: Recipes;

  constructor(api: ApiContext, call: CallContext) {
    this.#api = api;
    this.#recipes = new Recipes(api, call);
  }

  async campaign(bytes: Uint8Array, call: CallContext): Promise<ReplyBytes> {
    const { name, lease: wanted, value } = CampaignRequest.decode(bytes);
    const signal = cancelSignal(call);
    try {
      const lease = await this.#recipes.session(wanted);
      const contender = new Contender(this.#recipes, name, lease, notLeader);
      const header = this.#api.headerMessage(await this.#stand(contender, value, signal));
      const { key, createRevision: rev } = contender;
      const leader = { name, key, rev, lease: BigInt.asIntN(64, lease) };
      return CampaignResponse.encode({ header, leader });
    } catch (error) {
      throw recipeError(error);
    }
  }

  /** Resolves, once the contender leads, with the revision at which it entered. */
  async #stand(contender: Contender, value: Uint8Array, signal: AbortSignal): Promise<Revision> {
    const { revision, isOldest } = await contender.enter(value);
    try {
      if (!isOldest) {
        await contender.waitUntilOldest(signal);
      }
      return revision;
    } catch (error) {
      // A client that has gone, or has lost its permissions, must not come to lead.
      if (signal.aborted || (error instanceof QuorateError && deniedCodes.has(error.code))) {
        await contender.withdraw();
      }
      throw error;
    }
  }

  async proclaim(bytes: Uint8Array): Promise<ReplyBytes> {
    const { leader, value } = ProclaimRequest.decode(bytes);
    try {
      const revision = await this.#proclaim(required(leader), value);
      return ProclaimResponse.encode({ header: this.#api.headerMessage(revision) });
    } catch (error) {
      throw recipeError(error);
    }
  }

  async #proclaim(leader: LeaderKey, value: Uint8Array): Promise<number> {
    const lease = await this.#recipes.session(leader.lease);
    const result = await this.#recipes.txn({
      compare: [createdAt(leader.key, leader.rev)],
      success: [putOp({ key: leader.key, value, lease })],
    });
    if (!result.succeeded) {
      throw unknownError(notLeader);
    }
    return result.revision;
  }

  async resign(bytes: Uint8Array): Promise<ReplyBytes> {
    const { leader } = ResignRequest.decode(bytes);
    try {
      const revision = await this.#resign(required(leader));
      return ResignResponse.encode({ header: this.#api.headerMessage(revision) });
    } catch (error) {
      throw recipeError(error);
    }
  }

  async #resign(leader: LeaderKey): Promise<number> {
    const result = await this.#recipes.txn({
      compare: [createdAt(leader.key, leader.rev)],
      success: [deleteOp(leader.key)],
    });
    return result.revision;
  }

  async leader(bytes: Uint8Array): Promise<ReplyBytes> {
    const { name } = LeaderRequest.decode(bytes);
    try {
      const { pair, revision } = await this.#recipes.oldest(prefixOf(name));
      if (pair === undefined) {
        throw unknownError("election: no leader");
      }
      return this.#leaderResponse({ pair, revision });
    } catch (error) {
      throw recipeError(error);
    }
  }

  observe(call: StreamCall): Promise<void> {
    const signal = cancelSignal(call);
    const replies = new NewestReplies(call);
    return onRequest(call, (bytes) =>
      this.#observe(bytes, replies, signal).catch((error: unknown) => {
        call.end(toRpcError(recipeError(error), this.#api.logger));
      }),
    );
  }

  /**
   * Sends each leader and each value it proclaims, until the client goes. One that reads slowly
   * misses some, never the newest (as with etcd's Election.Observe).
   */
  async #observe(bytes: Uint8Array, replies: NewestReplies, signal: AbortSignal): Promise<void> {
    const prefix = prefixOf(LeaderRequest.decode(bytes).name);
    for (;;) {
      const { pair, revision } = await this.#recipes.oldest(prefix);
      const current =
        pair === undefined ? await this.#nextLeader(prefix, revision, signal) : { pair, revision };
      if (current === undefined) {
        continue;
      }
      replies.write(this.#leaderResponse(current));
      await this.#recipes.watch(
        { key: current.pair.key },
        current.revision,
        signal,
        (events, eventsRevision) => {
          for (const { event } of events) {
            if (event.kind === "delete") {
              return true;
            }
            const { kv } = Event.decode(event.message);
            if (kv !== undefined) {
              replies.write(this.#leaderResponse({ pair: kv, revision: eventsRevision }));
            }
          }
          return undefined;
        },
      );
    }
  }

  /** The first contender put under a prefix after `revision`. */
  #nextLeader(
    prefix: Uint8Array,
    revision: Revision,
    signal: AbortSignal,
  ): Promise<Observed | undefined> {
    return this.#recipes.watch(prefixRange(prefix), revision, signal, (events) => {
      const pair = events
        .filter(({ event }) => event.kind === "put")
        .map(({ event }) => Event.decode(event.message).kv)
        .find((kv) => kv !== undefined && isContenderKey(kv.key, prefix));
      return pair === undefined ? undefined : { pair, revision: toRevision(pair.modRevision) };
    });
  }

  #leaderResponse({ pair, revision }: Observed): Uint8Array {
    return LeaderResponse.encode({ header: this.#api.headerMessage(revision), kv: pair });
  }
}

function required(leader: LeaderKey | undefined): LeaderKey {
  if (leader === undefined) {
    throw unknownError('"leader" field must be provided');
  }
  return leader;
}
