// watch: delivers every change to its watchers, in order, without gaps or repeats.
//
// WatchHub gets each commit of the store once and finds the watchers whose range it touches. A
// watcher that has fallen behind is brought up from the store's history. Nothing is queued for a
// slow client: the hub keeps only the revision that its watcher needs next.
//
// Rules
// - Synchronous and pure, like the store that it reads through its contract (mvcc/contract.ts).
// - The events of one revision reach a watcher together.
//
// Read next: contract.ts (what the front ends see), hub.ts, registry.ts, catch-up.ts. Watchers are
// found by key in range-index.ts.

export { WatchHub, type WatchHubOptions, type WatchHubStats } from "./hub.ts";
