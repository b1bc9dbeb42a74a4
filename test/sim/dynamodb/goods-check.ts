// Holds the indexes and the stream of a table to its items, and to what its clients were told.

import { isDeepStrictEqual } from "node:util";
import type { Call } from "./client.ts";
import { goodsKey, type IndexPlan } from "./tables.ts";

/** Every write gives an item a `stamp` that no other has. */
export type Good = Readonly<Record<string, { readonly S?: string; readonly N?: string }>>;

export interface StreamRecord {
  readonly eventName: string;
  /** Only where the time to live has deleted the item. */
  readonly userIdentity?: object;
  readonly dynamodb: {
    readonly SequenceNumber: string;
    readonly ApproximateCreationDateTime: number;
    readonly Keys: Good;
    readonly OldImage?: Good;
    readonly NewImage?: Good;
  };
}

export interface Write {
  readonly place: string;
  /** Undefined for a deletion. */
  readonly stamp: string | undefined;
  call: Call<{ readonly Attributes?: Good }>;
  /** Whether its reply has the item that it replaced. */
  readonly returnsOld: boolean;
}

export function placeOf(good: Good): string {
  return `${good["shelf"]?.S}/${good["slot"]?.N}`;
}

function stampOf(good: Good | undefined): string | undefined {
  return good?.["stamp"]?.S;
}

function faultOfCopy(
  name: string,
  copy: readonly Good[],
  due: readonly Good[],
): string | undefined {
  const [copies, dues] = [Map.groupBy(copy, placeOf), Map.groupBy(due, placeOf)];
  const place = [...copies.keys(), ...dues.keys()].find(
    (each) => !isDeepStrictEqual(copies.get(each), dues.get(each)),
  );
  const shown = (goods: Map<string, Good[]>): string => JSON.stringify(goods.get(place!) ?? []);
  return (
    place && `${name} differs from its table at ${place}: ${shown(copies)}, not ${shown(dues)}`
  );
}

export function faultOfIndex(
  { name, key, projected }: IndexPlan,
  entries: readonly Good[],
  goods: readonly Good[],
): string | undefined {
  const isProjected = (attribute: string): boolean =>
    projected === undefined || [...goodsKey, ...key, ...projected].includes(attribute);
  const due = goods
    .filter((good) => key.every((attribute) => attribute in good))
    .map((good) => Object.fromEntries(Object.entries(good).filter(([it]) => isProjected(it))));
  return faultOfCopy(`the index ${name}`, entries, due);
}

/** Each record begins where the last one of its item ended, and together they give the table. */
function faultOfReplay(
  records: readonly StreamRecord[],
  goods: readonly Good[],
): string | undefined {
  const replayed = new Map<string, Good | undefined>();
  let last = -1n;
  for (const { eventName, dynamodb } of records) {
    const { SequenceNumber, Keys, OldImage, NewImage } = dynamodb;
    if (BigInt(SequenceNumber) <= last) {
      return `the stream has ${SequenceNumber} after ${last}`;
    }
    const event = NewImage === undefined ? "REMOVE" : OldImage ? "MODIFY" : "INSERT";
    if (eventName !== event || !isDeepStrictEqual(OldImage, replayed.get(placeOf(Keys)))) {
      return `the stream's ${eventName} of ${placeOf(Keys)} does not follow from the record before`;
    }
    last = BigInt(SequenceNumber);
    replayed.set(placeOf(Keys), NewImage);
  }
  const left = [...replayed.values()].filter((good) => good !== undefined);
  return faultOfCopy("the stream", left, goods);
}

function canBeCause({ place, stamp, call, returnsOld }: Write, record: StreamRecord): boolean {
  const { Keys, OldImage, NewImage } = record.dynamodb;
  const isOldTold = returnsOld && call.reply !== undefined;
  return (
    call.refusal === undefined &&
    stamp === stampOf(NewImage) &&
    place === placeOf(Keys) &&
    (!isOldTold || isDeepStrictEqual(call.reply?.Attributes, OldImage))
  );
}

/** Each record has a write of its own, in the order of real time, and each write its record. */
function faultOfCauses(
  records: readonly StreamRecord[],
  writes: readonly Write[],
): string | undefined {
  // A deletion of unknown outcome could be the cause of any other's record, so they come last.
  const unmatched = writes.toSorted((a, b) => Number(!a.call.reply) - Number(!b.call.reply));
  let latestCallMs = 0;
  for (const record of records) {
    const { Keys, OldImage, NewImage, ApproximateCreationDateTime } = record.dynamodb;
    const name = `the ${record.eventName} of ${placeOf(Keys)} (${stampOf(NewImage ?? OldImage)})`;
    if (record.userIdentity !== undefined) {
      // The record's time is rounded down to a second.
      if (!(Number(OldImage?.["expires"]?.N) < ApproximateCreationDateTime + 1)) {
        return `${name} came before the item had expired`;
      }
      continue;
    }
    const at = unmatched.findIndex((write) => canBeCause(write, record));
    if (at < 0) {
      return `${name} is in the stream without a write of its own`;
    }
    const [{ call }] = unmatched.splice(at, 1) as [Write];
    if (call.returnMs < latestCallMs) {
      return `${name} is in the stream behind a write that began after it was acknowledged`;
    }
    latestCallMs = Math.max(latestCallMs, call.callMs);
  }
  // To delete an item that is not there changes nothing.
  const lost = unmatched.find(({ stamp, call }) => call.reply && (stamp ?? call.reply.Attributes));
  return lost && `the stream lacks the write of ${lost.place} (${lost.stamp ?? "a deletion"})`;
}

/** `writes` are in the order of their calls. */
export function faultOfStream(
  records: readonly StreamRecord[],
  writes: readonly Write[],
  goods: readonly Good[],
): string | undefined {
  return faultOfReplay(records, goods) ?? faultOfCauses(records, writes);
}
