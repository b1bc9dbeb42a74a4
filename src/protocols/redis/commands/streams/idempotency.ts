// IDMP and IDMPAUTO of XADD, by which a producer can repeat a message whose reply it has lost, and
// XCFGSET.

import { compareBytes, concatBytes, utf8 } from "../../../../base/index.ts";
import {
  encodeFields,
  type ProducedMessage,
  type ProducerSettings,
  StreamProducers,
} from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { type Args, noSuchKey, optionOf, parseCount, syntaxError } from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineCommand } from "../command.ts";
import { type Stream, streamOf } from "./access.ts";

export interface Idempotency {
  readonly producer: Uint8Array;
  /** Undefined where the fields stand for it. */
  readonly idempotentId: Uint8Array | undefined;
}

/** Undefined if no such option stands at `at`. Throws ErrorReply. */
export function parseIdempotency(
  args: Args,
  at: number,
  isSecond: boolean,
): Idempotency | undefined {
  const option = optionOf(args[at]);
  const producer = args[at + 1];
  const idempotentId = option === "IDMP" ? args[at + 2] : undefined;
  if (producer === undefined || (idempotentId === undefined && option !== "IDMPAUTO")) {
    return undefined;
  }
  if (isSecond) {
    throw new ErrorReply(`${syntaxError}, IDMP/IDMPAUTO specified multiple times`);
  }
  if (producer.length === 0 || idempotentId?.length === 0) {
    const empty = producer.length === 0 ? "producer" : "idempotent";
    throw new ErrorReply(`${syntaxError}, ${option} requires a non-empty ${empty} ID`);
  }
  return { producer, idempotentId };
}

export function messageOf(
  { scripts, work }: CommandContext,
  { producer, idempotentId }: Idempotency,
  fields: Args,
): ProducedMessage {
  if (idempotentId !== undefined) {
    return { producer, idempotentId };
  }
  // Their order does not count: clients take them from maps.
  const pairs = Array.from({ length: fields.length / 2 }, (_, at) =>
    encodeFields(fields.slice(2 * at, 2 * at + 2)),
  );
  const content = concatBytes(pairs.sort(compareBytes));
  work.keep(fields.length, content.length);
  return { producer, idempotentId: utf8(scripts.engine.sha1Of(content)) };
}

/** For XINFO. Only of streams that use it, since clients of Redis 7.4 may refuse further fields. */
export function producerFacts(
  { nowMs }: CommandContext,
  { collection }: Stream,
): Record<string, Reply> {
  const facts = new StreamProducers(collection, nowMs).facts();
  return facts === undefined
    ? {}
    : {
        "idmp-duration": facts.durationSeconds,
        "idmp-maxsize": facts.messagesMax,
        "pids-tracked": facts.producers,
        "iids-tracked": facts.messages,
        "iids-added": facts.added,
        "iids-duplicates": facts.duplicates,
      };
}

const settings = new Map<string, { field: keyof ProducerSettings; max: number; unit: string }>([
  ["IDMP-DURATION", { field: "durationSeconds", max: 86_400, unit: "seconds" }],
  ["IDMP-MAXSIZE", { field: "messagesMax", max: 10_000, unit: "entries" }],
]);

function parseSettings(options: Args): Partial<ProducerSettings> {
  if (options.length === 0) {
    throw new ErrorReply("ERR At least one parameter must be specified");
  }
  const given: Partial<Record<keyof ProducerSettings, number>> = {};
  for (let at = 0; at < options.length; at += 2) {
    const option = optionOf(options[at]);
    const [setting, text] = [settings.get(option), options[at + 1]];
    if (setting === undefined || text === undefined) {
      throw new ErrorReply(syntaxError);
    }
    if (setting.field in given) {
      throw new ErrorReply(`ERR ${option} specified multiple times`);
    }
    const value = parseCount(text);
    if (value < 1 || value > setting.max) {
      throw new ErrorReply(`ERR ${option} must be between 1 and ${setting.max} ${setting.unit}`);
    }
    given[setting.field] = value;
  }
  return given;
}

export const settingsCommand: Command = defineCommand("stream", {
  name: "xcfgset",
  arity: -2,
  flags: ["write", "fast"],
  execute({ database, nowMs }, [key, ...options]) {
    const { collection, entries } = streamOf(database, key as Uint8Array);
    if (!entries.exists) {
      throw new ErrorReply(noSuchKey);
    }
    new StreamProducers(collection, nowMs).configure(parseSettings(options));
    return "OK";
  },
});
