// Schedules the write-back of dirty pages so that a redo keeps to its bound: as late as possible,
// and at a bounded pace (docs/architecture/storage.md).
//
// Random writes change all groups at nearly the same time, so all would reach the bound together.
// Instead, the oldest are written early, just so many that each of the others can follow in time.

import type { Group } from "../tree/directory.ts";
import type { StoreState } from "../state.ts";

/** At most this many times the whole index is written while history grows by the bound. */
const pace = 2;
/** A small index may be written faster: about two bytes of it for each byte of history. */
const entriesPerByteMin = 1 / 32;
/** Of the bound. What is due may wait for this long, if it is too much for one checkpoint. */
const graceShare = 1 / 16;
/** This many times a byte of history counts at most (`StoreConfig.redoKeysMany`). */
const weightMax = 4;

/** Numbers of groups, from the oldest on. */
export interface DueGroups {
  readonly dueCount: number;
  /** These cannot wait. */
  readonly overdueCount: number;
}

/** `groups` are all that have changed, the oldest first. */
export function dueGroups(state: StoreState, groups: readonly Group[]): DueGroups {
  const { keys, leases, history } = state;
  const boundBytes = state.config.redoSizeBytesMax;
  const indexEntries = keys.total + leases.total + history.tree.total;
  const entriesPerByte = Math.max(entriesPerByteMin, (pace * indexEntries) / boundBytes);
  let entries = 0;
  let dueEntries = 0;
  let overdueCount = 0;
  for (const group of groups) {
    const redoBytes = redoBytesSince(group.dirtySince, state);
    const leftBytes = boundBytes * (1 - graceShare) - redoBytes;
    entries += entriesOf(group);
    dueEntries = Math.max(dueEntries, entries - (leftBytes > 0 ? leftBytes * entriesPerByte : 0));
    overdueCount += redoBytes > boundBytes ? 1 : 0;
  }
  let dueCount = 0;
  while (dueEntries > 0) {
    dueEntries -= entriesOf(groups[dueCount++] as Group);
  }
  return { dueCount, overdueCount };
}

/** Stands for the work of writing it: a patch is small, but takes nearly as long as its page. */
function entriesOf(group: Group): number {
  return group.total + 1;
}

/** What that history uses up of the nearer of a redo's two limits, in terms of that on bytes. */
function redoBytesSince(revision: number, { config, history, keys }: StoreState): number {
  const { events, bytes } = history.starts.since(revision);
  const weight = Math.min(weightMax, Math.max(1, keys.total / config.redoKeysMany));
  return Math.max(bytes * weight, (events / config.redoEventsMax) * config.redoSizeBytesMax);
}
