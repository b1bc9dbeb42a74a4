// A DynamoDB client without a connection: calls the handler of an operation at a member, and waits
// until its timeout.

import {
  QuorateError,
  release03Level,
  SeededRng,
  StorageError,
  system,
} from "../../../src/base/index.ts";
import type { QuorateNode } from "../../../src/node/index.ts";
import type { Handler, Input, RequestContext } from "../../../src/protocols/dynamodb/context.ts";
import { DynamoDbError } from "../../../src/protocols/dynamodb/errors.ts";
import { DynamoDbExecutor } from "../../../src/protocols/dynamodb/executor.ts";
import { operationsByTarget } from "../../../src/protocols/dynamodb/operations/index.ts";
import { TableError } from "../../../src/state/tables/index.ts";
import type { SimMember } from "../member.ts";
import { answerWithinMs, pick } from "../options.ts";
import type { SimProcess } from "../process.ts";
import { briefly, demand, Violation } from "../violation.ts";
import type { World } from "../world.ts";

/** What a client knows of a call that has ended for it. */
export interface Call<Reply = unknown> {
  readonly callMs: number;
  /** Infinity if the outcome is unknown: the call may take effect at any later time. */
  readonly returnMs: number;
  readonly reply?: Reply;
  /** The name of the exception, or "notSent". The call has done nothing. */
  readonly refusal?: string;
}

type Ending = Pick<Call, "reply" | "refusal">;

const notSent: Ending = { refusal: "notSent" };
const triesWithinMs = 100_000;

const handlers = new Map<string, Handler>(
  Object.values(operationsByTarget).flatMap((byName) => Object.entries(byName)),
);

/** All clients of a process share its executor, which batches their writes. */
const contexts = new WeakMap<SimProcess, RequestContext>();

function contextOf({ clock }: SimProcess, handle: QuorateNode): RequestContext {
  const executor = new DynamoDbExecutor(handle, clock);
  return { executor, handle, clock, caller: system, region: "us-east-1", authority: "" };
}

/** Requests and replies go through JSON, so that a client shares no object with a member. */
async function serve(
  process: SimProcess,
  node: QuorateNode,
  operation: string,
  body: string,
): Promise<Ending> {
  const context = contexts.getOrInsertComputed(process, () => contextOf(process, node));
  const handler = handlers.get(operation) as Handler;
  try {
    const reply = await node.features.use(release03Level, async () =>
      handler(JSON.parse(body) as Input, context),
    );
    const json =
      reply instanceof Uint8Array ? Buffer.from(reply).toString() : JSON.stringify(reply);
    return { reply: JSON.parse(json) };
  } catch (error) {
    if (error instanceof DynamoDbError || error instanceof TableError) {
      return { refusal: `${error.type}: ${error.message}` };
    }
    // A member that cannot read its disk stops, and whoever asked it has no answer.
    if (error instanceof QuorateError || error instanceof StorageError) {
      return error instanceof QuorateError && error.code === "clusterUpgrading" ? notSent : {};
    }
    throw error;
  }
}

export class DynamoDbClient {
  readonly rng: SeededRng;
  readonly #world: World;
  readonly #number: number;
  #healed: readonly SimMember[] | undefined;

  constructor(world: World, number: number) {
    this.rng = new SeededRng(world.options.seed, 500 + number);
    this.#world = world;
    this.#number = number;
  }

  get nowMs(): number {
    return this.#world.scheduler.nowMs;
  }

  pause(forMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.#world.scheduler.after(forMs, resolve);
    });
  }

  /** From now on it asks only these, and with patience. */
  relyOn(healed: readonly SimMember[]): void {
    this.#healed = healed;
  }

  /** Of any member. An exception that is not `expected` fails the run. */
  async call<Reply>(operation: string, input: object, expected?: RegExp): Promise<Call<Reply>> {
    const world = this.#world;
    const callMs = this.nowMs;
    const member = pick(this.rng, this.#healed ?? world.members);
    const body = JSON.stringify(input);
    this.#trace(() => `asks ${member.name} for ${operation} ${body}`);
    const ending = await this.#send(member, operation, body);
    this.#trace(() => `gets ${JSON.stringify(ending)}`);
    const { reply, refusal } = ending;
    demand(
      refusal === undefined || ending === notSent || expected?.test(refusal) === true,
      () => `${member.name} answered ${operation} with ${refusal}`,
    );
    const isKnown = reply !== undefined || refusal !== undefined;
    world.marks.hit(`dynamodb call ${reply ? "answered" : isKnown ? "refused" : "unanswered"}`);
    world.note(JSON.stringify(ending).length);
    return { ...ending, callMs, returnMs: isKnown ? this.nowMs : Infinity } as Call<Reply>;
  }

  #send({ process, node }: SimMember, operation: string, body: string): Promise<Ending> {
    if (process === undefined || node === undefined) {
      return Promise.resolve(notSent);
    }
    const { options, scheduler } = this.#world;
    const { promise, resolve } = Promise.withResolvers<Ending>();
    const patienceMs = this.#healed === undefined ? options.patienceMs : answerWithinMs;
    const patience = scheduler.after(patienceMs, () => resolve({}));
    process.run(() => {
      serve(process, node, operation, body).then(
        (ending) => {
          patience.cancel();
          resolve(ending);
        },
        // Also if the client has given up.
        (error: unknown) => this.#world.fail(error),
      );
    });
    return promise;
  }

  /** Tries until `attempt` gives something; for members that were healed. */
  async until<T>(what: string, attempt: () => Promise<T | undefined | false>): Promise<T> {
    const untilMs = this.nowMs + triesWithinMs;
    while (this.nowMs < untilMs) {
      const result = await attempt();
      if (result !== undefined && result !== false) {
        return result;
      }
      await this.pause(500);
    }
    throw new Violation(`a healed quorum was waited for in vain: ${what}`);
  }

  /** All items of a table or an index, read in pages while nobody writes. */
  async scan<Item>(source: { TableName: string; IndexName?: string }): Promise<Item[]> {
    const items: Item[] = [];
    let start: object | undefined;
    do {
      const input = { ...source, Limit: 5 + this.rng.below(50), ExclusiveStartKey: start };
      const page = await this.until(`a scan of ${briefly(source)}`, async () => {
        return (await this.call<{ Items: Item[]; LastEvaluatedKey?: object }>("Scan", input)).reply;
      });
      items.push(...page.Items);
      start = page.LastEvaluatedKey;
    } while (start !== undefined);
    return items;
  }

  #trace(line: () => string): void {
    if (this.#world.traces) {
      this.#world.trace(`dynamodb ${this.#number} ${line().slice(0, 200)}`);
    }
  }
}
