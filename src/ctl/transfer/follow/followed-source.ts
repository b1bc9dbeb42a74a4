// Finds the masters behind the address that --follow was given, also after a failover.

import { CommandError, exitCodes } from "../../command-line/failure.ts";
import { isOutage, RedisConnection, type RedisTimeouts } from "../redis/redis-connection.ts";
import { type Shard, shardsOf } from "../redis/redis-shards.ts";
import { informationOf, isMember, type RedisUrl } from "../redis/redis-source.ts";

/** Earlier ones send times to live, which would begin anew when they arrive. */
const majorVersionMin = 7;

export class FollowedSource {
  readonly url: RedisUrl;
  readonly timeouts: RedisTimeouts;
  #known: readonly Shard[] = [];

  constructor(url: RedisUrl, timeouts: RedisTimeouts) {
    this.url = url;
    this.timeouts = timeouts;
  }

  /** Rejects with CommandError. */
  async shards(): Promise<readonly Shard[]> {
    let failure: unknown;
    for (const url of [this.url, ...this.#known.map(({ master }) => master)]) {
      try {
        this.#known = await this.#ask(url);
        return this.#known;
      } catch (error) {
        if (!isOutage(error)) {
          throw error;
        }
        failure ??= error;
      }
    }
    throw failure;
  }

  async #ask(url: RedisUrl): Promise<readonly Shard[]> {
    using node = await RedisConnection.open(url, this.timeouts);
    const refuse = (text: string, hint: string): never => {
      throw new CommandError(exitCodes.error, `${url.name} ${text}`, hint);
    };
    if (await isMember(node)) {
      refuse("is a member of Quorate", "make-mirror follows another cluster");
    }
    const fields =
      (await informationOf(node)) ?? refuse("does not answer INFO", "give a user with +info");
    if (Number.parseInt(fields.get("redis_version") ?? "", 10) < majorVersionMin) {
      refuse("is older than Redis 7.0", "upgrade it, or stop its writers and import with --prune");
    }
    return fields.get("cluster_enabled") === "1"
      ? await shardsOf(node, url)
      : [{ slots: "", master: url }];
  }
}
