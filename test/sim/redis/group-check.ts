// Checks the final state of a stream and its consumer group against the calls of jobs.ts.

import type { Plain } from "../../protocols/redis/support/command-world.ts";
import type { Call } from "./client.ts";

export interface Entry {
  readonly id: string;
  readonly job: string;
}

export interface GroupCalls {
  /** Those of the same job have IDMP. */
  readonly adds: { readonly job: string; readonly call: Call }[];
  readonly deliveries: {
    readonly consumer: string;
    readonly isClaim: boolean;
    readonly call: Call;
  }[];
  readonly acknowledgments: { readonly id: string; readonly call: Call }[];
}

export interface GroupState {
  /** That has read it. Others may still have been under way. */
  readonly call: Call;
  readonly entries: readonly Entry[];
  readonly lastDeliveredId: string;
  readonly pending: readonly {
    readonly id: string;
    readonly consumer: string;
    readonly deliveryCount: number;
  }[];
}

/** Those in a reply, however it is nested. */
export function entriesOf(reply: Plain | readonly Plain[]): Entry[] {
  const words = ([reply] as unknown[]).flat(Number.POSITIVE_INFINITY).map(String);
  return words.flatMap((word, at) =>
    word === "job" ? [{ id: words[at - 1] as string, job: words[at + 1] as string }] : [],
  );
}

/** Undefined if there is none. */
export function faultOfGroup(calls: GroupCalls, end: GroupState): string | undefined {
  const faults = [
    ...faultsOfAdds(calls, end),
    ...faultsOfDeliveries(calls, end),
    ...end.entries.flatMap((_, at) => [...faultsOfEntry(calls, end, at)]),
  ];
  return faults[0];
}

const isDone = (call: Call, end: GroupState): boolean => call.isAnswered && call.isBefore(end.call);

function* faultsOfAdds({ adds }: GroupCalls, end: GroupState): Iterable<string> {
  const placeOf = (job: string): number => end.entries.findIndex((entry) => entry.job === job);
  for (const [at, { job }] of end.entries.entries()) {
    if (placeOf(job) !== at) {
      yield `${job} was added twice`;
    }
    const tries = adds.filter((add) => add.job === job && !add.call.isRefused);
    const [first] = tries;
    if (first === undefined) {
      yield `nobody has added ${job}`;
    } else if (
      adds.some(
        (add) => add.call.isAnswered && add.call.isBefore(first.call) && placeOf(add.job) > at,
      )
    ) {
      yield `${job} stands before an earlier one`;
    }
  }
  for (const { job, call } of adds) {
    if (isDone(call, end) && end.entries[placeOf(job)]?.id !== call.replies?.[0]) {
      yield `${job} is not at ${String(call.replies?.[0])}`;
    }
  }
}

function* faultsOfDeliveries({ deliveries }: GroupCalls, end: GroupState): Iterable<string> {
  const told = new Set<string>();
  for (const { isClaim, call } of deliveries) {
    for (const { id, job } of entriesOf(call.replies ?? [])) {
      if (!isClaim && told.has(id)) {
        yield `${id} was delivered as new twice`;
      }
      if (!isClaim) {
        told.add(id);
      }
      if (isDone(call, end) && !end.entries.some((entry) => entry.id === id && entry.job === job)) {
        yield `${job} was delivered as ${id}, and is not there`;
      }
    }
  }
}

function* faultsOfEntry(calls: GroupCalls, end: GroupState, at: number): Iterable<string> {
  const { id } = end.entries[at] as Entry;
  const has = (call: Call): boolean => entriesOf(call.replies ?? []).some((told) => told.id === id);
  const mayHave = (call: Call): boolean => !call.isRefused && (!call.isAnswered || has(call));
  const surely = calls.deliveries.filter(({ call }) => isDone(call, end) && has(call));
  const possibly = calls.deliveries.filter(({ call }) => mayHave(call));
  const acknowledgments = calls.acknowledgments.filter((each) => each.id === id);
  const pending = end.pending.find((each) => each.id === id);
  if (at > end.entries.findIndex((entry) => entry.id === end.lastDeliveredId)) {
    if (surely.length > 0 || pending !== undefined) {
      yield `${id} was delivered, and would be again`;
    }
    return;
  }
  if (!possibly.some(({ isClaim }) => !isClaim)) {
    yield `${id} was skipped`;
  }
  if (acknowledgments.filter(({ call }) => call.replies?.[0] === 1).length > 1) {
    yield `${id} was acknowledged twice`;
  }
  if (pending === undefined) {
    if (!acknowledgments.some(({ call }) => !call.isRefused && call.replies?.[0] !== 0)) {
      yield `${id} is neither pending nor acknowledged`;
    }
    return;
  }
  if (acknowledgments.some(({ call }) => isDone(call, end))) {
    yield `${id} was acknowledged, and is pending`;
  }
  const owner = possibly.find(({ consumer }) => consumer === pending.consumer);
  if (owner === undefined || surely.some(({ call }) => owner.call.isBefore(call))) {
    yield `${id} is pending for ${pending.consumer}, who was not the last to get it`;
  }
  const claimsIn = (deliveries: typeof surely) =>
    deliveries.filter(({ isClaim }) => isClaim).length;
  const claimCount = pending.deliveryCount - 1;
  if (claimCount < claimsIn(surely) || claimCount > claimsIn(possibly)) {
    yield `${id} counts ${pending.deliveryCount} deliveries`;
  }
}
