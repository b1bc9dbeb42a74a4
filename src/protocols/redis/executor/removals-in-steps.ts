// Removes more elements than one entry of the log may: in several entries, each of which removes
// some of those that are meant. Others may see what is left between them. In a transaction or a
// script a command is one step, and is refused instead.
//
// Others write between the steps, and may trim the same key. So where a command says how many
// elements stay, each step says so too: one that counted what is too much would remove it twice.

import { emptyBytes, utf8 } from "../../../base/index.ts";
import { formatStreamId } from "../../../state/keyspace/index.ts";
import { latin1, optionOf, parseCount } from "../commands/arguments/arguments.ts";
import type { Command } from "../commands/command.ts";
import { tooLarge } from "../commands/limits.ts";
import { listRemovalCommand } from "../commands/lists/search.ts";
import { limitedRemovalCommand } from "../commands/sorted-sets/by-range.ts";
import {
  consumerRemovalCommand,
  pendingRemovalCommand,
} from "../commands/streams/removal-steps.ts";
import { parseTrimming } from "../commands/streams/trimming.ts";
import type { DataCommand } from "./contract.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import { type Run, type Step, StepSize } from "./step-size.ts";

/** Larger ones mean the same, and would not be written exactly. */
const boundMax = 2 ** 52;

/** Comparing so many elements of a list takes less than removing one. */
export const searchedPerRemoved = 8;

/** `stepMax`: elements that one entry removes. Undefined for what cannot be done in steps. */
type Removal = (
  run: Run,
  stepMax: number,
  args: readonly Uint8Array[],
) => Promise<Reply | undefined>;

/** Throws an error, so that the client sees it. 0 for "OK". */
function numberOf(reply: Reply): number {
  if (reply instanceof ErrorReply) {
    throw reply;
  }
  return typeof reply === "number" ? reply : 0;
}

/** They follow the key. */
function boundsOf(args: readonly Uint8Array[]): readonly [first: number, last: number] {
  const exact = (bound: number): number => Math.max(-boundMax, Math.min(boundMax, bound));
  return args.slice(1).map((arg) => exact(Number(latin1(arg)))) as [number, number];
}

/** Returns the sum of the replies, as does `leaveOnly`. */
async function removeSome(count: number, stepMax: number, remove: Step): Promise<number> {
  const size = new StepSize(stepMax);
  let removed = 0;
  for (let left = count; left > 0; left -= size.count) {
    removed += numberOf(await size.fit((most) => remove(Math.min(left, most))));
  }
  return removed;
}

async function leaveOnly(
  count: number,
  stepMax: number,
  sizeOf: () => Promise<Reply>,
  leave: Step,
): Promise<number> {
  const size = new StepSize(stepMax);
  let removed = 0;
  for (let left = Number.POSITIVE_INFINITY; left > count; left -= size.count) {
    left = numberOf(await sizeOf());
    removed += numberOf(await size.fit((most) => leave(Math.max(count, left - most))));
  }
  return removed;
}

/** Ranks, or places in a list, from the first to behind the last one. */
function partOf(args: readonly Uint8Array[], size: number): readonly [from: number, to: number] {
  const [first, last] = boundsOf(args);
  const from = Math.max(0, first < 0 ? size + first : first);
  return [from, Math.max(from, Math.min(size, (last < 0 ? size + last : last) + 1))];
}

/** Up to the member behind the first ones, again and again. */
const removeNames: Removal = async (run, stepMax, args) => {
  const [key, first, last] = args as [Uint8Array, Uint8Array, Uint8Array];
  const size = new StepSize(stepMax);
  let bound = "";
  const removeRange = (from: Uint8Array, to: Uint8Array) => run("zremrangebylex", [key, from, to]);
  const step: Step = async (most) => {
    const reply = await run("zrangebylex", [...args, ...["LIMIT", String(most), "1"].map(utf8)]);
    const [name] = Array.isArray(reply) ? (reply as readonly Reply[]) : [];
    bound = name instanceof Uint8Array ? latin1(name) : "";
    return removeRange(first, bound === "" ? last : Buffer.from(`(${bound}`, "latin1"));
  };
  for (let removed = 0; ;) {
    const count = numberOf(await size.fit(step));
    removed += count;
    if (bound === "") {
      return removed;
    }
    if (count === 0) {
      // Others have removed what stood before the bound.
      const member = Buffer.from(`[${bound}`, "latin1");
      removed += numberOf(await removeRange(member, member));
    }
  }
};

/** Until a step removes fewer than it may, or `total` are gone. */
async function removeByLimit(
  stepMax: number,
  remove: Step,
  total = Number.POSITIVE_INFINITY,
): Promise<number> {
  const size = new StepSize(stepMax);
  let removed = 0;
  const step: Step = (count) => remove(Math.min(count, total - removed));
  for (let count = stepMax; count === size.count && removed < total; removed += count) {
    count = numberOf(await size.fit(step));
  }
  return removed;
}

/** Unlike a bound, a limit also divides members of equal scores. */
const removeScores: Removal = (run, stepMax, args) =>
  removeByLimit(stepMax, (count) => run(limitedRemovalCommand.name, [...args, count]));

/** The cursor is a position, which does not move when others push and pop. */
const removeFromList: Removal = async (run, stepMax, args) => {
  const [key, limit, value] = args as [Uint8Array, Uint8Array, Uint8Array];
  const wanted = parseCount(limit) || Number.POSITIVE_INFINITY;
  const size = new StepSize(stepMax);
  let removed = 0;
  let cursor: Uint8Array | null = emptyBytes;
  const step: Step = (count) => {
    const matches = Math.sign(wanted) * Math.min(count, Math.abs(wanted) - removed);
    const part = [cursor as Uint8Array, count * searchedPerRemoved];
    return run(listRemovalCommand.name, [key, matches, value, ...part]);
  };
  while (cursor !== null && removed < Math.abs(wanted)) {
    const reply = await size.fit(step);
    if (reply instanceof ErrorReply) {
      return reply;
    }
    const [count, next] = reply as readonly [number, Uint8Array | null];
    removed += count;
    cursor = next;
  }
  return removed;
};

const removeConsumers: Removal = async (run, stepMax, args) => {
  const removeBy = ({ name }: Command): Promise<number> =>
    removeByLimit(stepMax, (count) => run(name, [...args.slice(1), count]));
  switch (optionOf(args[0])) {
    case "DELCONSUMER":
      return (await removeBy(pendingRemovalCommand)) + numberOf(await run("xgroup", args));
    case "DESTROY":
      await removeBy(consumerRemovalCommand);
      return run("xgroup", args);
    default:
      return undefined;
  }
};

/** With DELREF and ACKED, "~" is as exact as "=", and allows a limit. */
const removeFromStream: Removal = async (run, stepMax, args) => {
  const { bound, limit, policy } = parseTrimming(args);
  if (policy === "KEEPREF") {
    return undefined;
  }
  const strategy =
    bound.kind === "length" ? `MAXLEN ~ ${bound.length}` : `MINID ~ ${formatStreamId(bound.id)}`;
  const options = `${strategy} ${policy} LIMIT`.split(" ").map(utf8);
  const step: Step = (count) => run("xtrim", [args[0] as Uint8Array, ...options, count]);
  return removeByLimit(stepMax, step, limit || undefined);
};

const removals: Readonly<Record<string, Removal>> = {
  zremrangebylex: removeNames,
  async zremrangebyrank(run, stepMax, args) {
    const [key, start, stop] = args as [Uint8Array, Uint8Array, Uint8Array];
    const sizeOf = (): Promise<Reply> => run("zcard", [key]);
    const remove = (...ends: (Uint8Array | number)[]) => run("zremrangebyrank", [key, ...ends]);
    const size = numberOf(await sizeOf());
    const [first, last] = boundsOf(args);
    const [from, to] = partOf(args, size);
    if (from === 0) {
      return last < 0
        ? leaveOnly(-1 - last, stepMax, sizeOf, (count) => remove(start, -1 - count))
        : removeSome(to, stepMax, (count) => remove(0, count - 1));
    }
    if (to < size) {
      // Ranks in the middle move with each step.
      return undefined;
    }
    return first < 0
      ? removeSome(to - from, stepMax, (count) => remove(-count, -1))
      : leaveOnly(first, stepMax, sizeOf, (count) => remove(count, stop));
  },
  async ltrim(run, stepMax, args) {
    const key = args[0] as Uint8Array;
    const sizeOf = (): Promise<Reply> => run("llen", [key]);
    const trim = (start: number, stop: number) => run("ltrim", [key, start, stop]);
    const size = numberOf(await sizeOf());
    const [first, last] = boundsOf(args);
    const limited = (count: number): number => Math.min(count, size);
    if (first < 0 && last >= 0 && last < size - 1) {
      // Each bound is counted from the end that the other one cuts.
      return undefined;
    }
    // A bound that is counted from the other end comes first, while that is still whole.
    if (first < 0) {
      await leaveOnly(-first, stepMax, sizeOf, (count) => trim(-count, -1));
    } else if (last >= 0) {
      await leaveOnly(last + 1, stepMax, sizeOf, (count) => trim(0, count - 1));
    }
    await removeSome(limited(first), stepMax, (count) => trim(count, -1));
    await removeSome(limited(-1 - last), stepMax, (count) => trim(0, -1 - count));
    return "OK";
  },
  xtrim: removeFromStream,
  zremrangebyscore: removeScores,
  lrem: removeFromList,
  xgroup: removeConsumers,
};

/** `tooLarge` is the answer for what cannot be done in steps. Throws ErrorReply. */
export async function removeInSteps(
  run: Run,
  { name, args }: DataCommand,
  stepMax: number,
): Promise<Reply> {
  return (await removals[name]?.(run, stepMax, args)) ?? tooLarge;
}
