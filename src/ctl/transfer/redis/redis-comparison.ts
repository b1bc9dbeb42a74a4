// import --redis --verify: compares the source and the cluster key by key, and writes nothing.

import { isDeepStrictEqual } from "node:util";
import {
  HyperLogLog,
  isHyperLogLog,
  type RdbValue,
} from "../../../protocols/redis/rdb/saved-file.ts";
import { type Arguments, type Context, isSet } from "../../command-line/context.ts";
import { CommandError, exitCodes } from "../../command-line/failure.ts";
import { visible } from "../../output/visible.ts";
import { KeyPrefixes } from "../key-prefixes.ts";
import type { RedisConnection } from "./redis-connection.ts";
import { RedisDatabase } from "./redis-database.ts";
import { type ImportRun, type LossFlag, nameOf } from "./redis-import.ts";
import { readDump } from "./redis-large-values.ts";
import { RedisRefusal, type RedisReply } from "./redis-replies.ts";
import { databasesMax, librariesOf, type RedisKey, type RedisLibraryCode } from "./redis-source.ts";
import { librariesByName, Surplus } from "./redis-surplus.ts";

const batchKeysMax = 200;
const batchBytesMax = 4 * 1024 * 1024;
/** A server tells how long a key has left, and its time, in two replies. */
const deadlineToleranceMs = 1_000;

interface Expected extends Omit<RedisKey, "dumped"> {
  readonly dumped: Uint8Array | undefined;
}

export class RedisComparison implements ImportRun {
  readonly prefixes: KeyPrefixes;
  readonly #context: Context;
  readonly #argv: Arguments;
  readonly #target: RedisConnection;
  readonly #surplus: Surplus;
  #compared = 0;
  #differences = 0;

  constructor(
    context: Context,
    argv: Arguments,
    target: RedisConnection,
    databaseIndex: number | undefined,
  ) {
    this.prefixes = new KeyPrefixes(argv);
    this.#context = context;
    this.#argv = argv;
    this.#target = target;
    this.#surplus = new Surplus(this.prefixes, databaseIndex);
  }

  refuseUnless(flag: LossFlag, text: string, hint: string): void {
    if (!isSet(this.#argv, flag)) {
      throw new CommandError(exitCodes.error, text, hint);
    }
  }

  async check(keys: AsyncIterable<RedisKey>): Promise<void> {
    using progress = this.#context.progress("comparing");
    let batch: Expected[] = [];
    let batchBytes = 0;
    for await (const found of keys) {
      const key = this.prefixes.rename(found.key);
      if (key === undefined || !this.#surplus.note(found.databaseIndex, key)) {
        continue;
      }
      const isFull = batch.length === batchKeysMax || batchBytes > batchBytesMax;
      if (isFull || batch[0]?.databaseIndex !== found.databaseIndex) {
        await this.#compare(batch);
        [batch, batchBytes] = [[], 0];
      }
      const dumped = found.dumped();
      batch.push({ ...found, key, dumped });
      batchBytes += dumped?.length ?? 0;
      progress.count(++this.#compared, "keys");
    }
    await this.#compare(batch);
  }

  async #compare(batch: readonly Expected[]): Promise<void> {
    const databaseIndex = batch[0]?.databaseIndex ?? 0;
    if (databaseIndex >= databasesMax) {
      batch.forEach((expected) => this.#report(nameOf(expected), "the cluster lacks it"));
      return;
    }
    await RedisDatabase.select(this.#target, databaseIndex);
    const replies = await this.#target.runAll(
      batch.flatMap(({ key }) => [
        ["PEXPIRETIME", key],
        ["DUMP", key],
      ]),
    );
    for (const [at, expected] of batch.entries()) {
      const difference = await differenceOf(
        expected,
        replies[2 * at] ?? null,
        replies[2 * at + 1] ?? null,
      );
      if (difference !== undefined) {
        this.#report(nameOf(expected), difference);
      }
    }
  }

  async complete(libraries: readonly RedisLibraryCode[]): Promise<void> {
    // One shard does not tell which keys the others have.
    const surplus = isSet(this.#argv, "allow-shard")
      ? []
      : this.#surplus.keys(this.#context, this.#target);
    for await (const { databaseIndex, keys } of surplus) {
      keys.forEach((key) =>
        this.#report(nameOf({ databaseIndex, key }), "only the cluster has it"),
      );
    }
    if (this.#surplus.hasLibraries) {
      const [theirs, ours] = [
        librariesByName(libraries),
        librariesByName(await librariesOf(this.#target)),
      ];
      for (const name of new Set([...theirs.keys(), ...ours.keys()])) {
        if (theirs.get(name) !== ours.get(name)) {
          this.#report(
            `library of functions ${visible(Buffer.from(name))}`,
            "it differs, or one side lacks it",
          );
        }
      }
    }
  }

  #report(name: string, difference: string): void {
    this.#differences++;
    this.#context.io.line(`${name}: ${difference}`);
  }

  finish(): void {
    const summary = `${this.#compared} keys compared`;
    if (this.#differences > 0) {
      const hint = "import --redis --prune makes an exact copy";
      throw new CommandError(exitCodes.error, `${summary}, ${this.#differences} differences`, hint);
    }
    this.#context.io.line(`${summary}, no difference`);
  }
}

async function differenceOf(
  expected: Expected,
  deadline: RedisReply,
  dumped: RedisReply,
): Promise<string | undefined> {
  const refusal = [deadline, dumped].find((reply) => reply instanceof RedisRefusal);
  const theirs = expected.dumped && (await readDump(expected.dumped));
  if (refusal !== undefined || theirs === undefined) {
    return `it cannot be compared: ${refusal?.text ?? "its value cannot be read"}`;
  }
  const nowMs = Date.now();
  const content = contentOf(theirs, nowMs);
  const ours = dumped instanceof Uint8Array ? await readDump(dumped) : undefined;
  if (ours === undefined) {
    const hasExpired =
      expected.deadlineMs !== 0 && expected.deadlineMs <= nowMs + deadlineToleranceMs;
    return hasExpired || (theirs.type === "hash" && content.length === 0)
      ? undefined
      : "the cluster lacks it";
  }
  if (theirs.type !== ours.type || !isDeepStrictEqual(content, contentOf(ours, nowMs))) {
    return "its value differs";
  }
  const apartMs = Math.abs(Math.max(0, Number(deadline)) - expected.deadlineMs);
  return apartMs > deadlineToleranceMs ? "its expiry differs" : undefined;
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("latin1");
}

/** Servers differ in how they pack a HyperLogLog, and in when they cache its count. */
function withPlainRegisters(text: Uint8Array): Uint8Array {
  const counter = isHyperLogLog(text) ? HyperLogLog.read(text) : undefined;
  return counter?.registerValues ?? text;
}

/** What clients can tell of a value, whatever its encoding and the order in which it was saved. */
function contentOf(value: RdbValue, nowMs: number): readonly unknown[] {
  switch (value.type) {
    case "string":
      return [Buffer.from(withPlainRegisters(value.text))];
    case "list":
      return Array.from(value.elements, textOf);
    case "set":
      return Array.from(value.elements, textOf).sort();
    case "zset":
      return Array.from(value.members, ({ member, score }) => `${score} ${textOf(member)}`).sort();
    case "hash":
      return [...value.fields]
        .filter(({ deadlineMs }) => deadlineMs === 0 || deadlineMs > nowMs)
        .map(
          (each) =>
            `${each.deadlineMs} ${each.field.length} ${textOf(each.field)}${textOf(each.value)}`,
        )
        .sort();
    case "json":
      // Integers are compared by their text, which a double may not hold.
      return [
        JSON.parse(
          Buffer.from(value.text).toString(),
          (_, parsed: unknown, { source = "" }: { source?: string } = {}) =>
            /^-?\d{16,19}$/.test(source) ? BigInt(source) : parsed,
        ),
      ];
    case "bloom":
      return [
        value.shape.layers.map(({ capacity, itemCount, hashCount }) => [
          capacity,
          itemCount,
          hashCount,
        ]),
        value.bits.map(textOf),
      ];
    case "stream":
      return [
        value.state.lastId,
        Array.from(value.entries, ({ id, fields }) => [id, ...fields.map(textOf)]),
        new Map(
          value.groups.map(({ name, lastId, pending, consumers }) => [
            textOf(name),
            [
              lastId,
              new Map(pending.map(({ id, deliveries }) => [String(id), deliveries])),
              new Map(
                consumers.map((each) => [textOf(each.name), each.pending.map(String).sort()]),
              ),
            ],
          ]),
        ),
      ];
  }
}
