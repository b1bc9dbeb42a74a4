// Mutants of what the log is applied to: storage, snapshots, watches, leases.

import type { Mutant } from "./mutant.ts";

export const stateMutants: readonly Mutant[] = [
  {
    name: "read-not-waiting-for-apply",
    bug: "a read does not wait until its index is applied",
    file: "src/node/reads/pending-reads.ts",
    find: "if (index <= applied) {",
    replace: "if (index <= applied || index > 0) {",
  },
  {
    name: "cut-before-sync",
    bug: "the log is cut behind a state that is not synced",
    file: "src/node/checkpoints/checkpointer.ts",
    find: "await this.#engine.write(operations, { sync });",
    replace: "await this.#engine.write(operations, { sync: false });",
  },
  {
    name: "applied-index-apart",
    bug: "the applied index is written apart from the state",
    file: "src/node/checkpoints/checkpointer.ts",
    find: "await this.#engine.write(operations, { sync });",
    replace:
      "await this.#engine.write(operations.slice(-1), { sync: false });\n" +
      "    await this.#engine.write(operations.slice(0, -1), { sync });",
  },
  {
    name: "snapshot-without-point",
    bug: "a state is streamed under an index that it does not stand at",
    file: "src/node/checkpoints/checkpointer.ts",
    find: "used = { value: use(meta, this.#engine) };",
    replace:
      "const index = (meta.index + 1) as typeof meta.index;\n" +
      "      used = { value: use({ ...meta, index }, this.#engine) };",
  },
  {
    name: "install-without-quiesce",
    bug: "a received state is put in place while the old one is being read",
    file: "src/node/apply/state-machine.ts",
    find: "    this.#replacing = Promise.withResolvers<void>();\n    await this.#loader.drain();\n",
    replace: "",
  },
  {
    name: "expiry-of-old-leader",
    bug: "leases that a deposed leader saw expire are revoked",
    file: "src/state/apply/lease-commands.ts",
    find: "if (term === position.term) {\n    for (const wireId of ids) {",
    replace: "if (term <= position.term) {\n    for (const wireId of ids) {",
  },
  {
    name: "renew-without-round",
    bug: "a renewal is acknowledged by a leader that may have been replaced",
    file: "src/node/leases/lease-service.ts",
    find: "    await this.#node.linearize();\n    if (!this.#node.isLeader()) {",
    replace: "    if (!this.#node.isLeader()) {",
  },
  {
    name: "promote-without-extension",
    bug: "a new leader counts leases from times before it led",
    file: "src/state/lease/lease-clock.ts",
    find: "return this.#promotedMs + this.#extensionMs + this.#table.countedTtlSeconds(row) * 1000;",
    replace: "return this.#promotedMs + this.#table.countedTtlSeconds(row) * 300;",
  },
  {
    name: "progress-overtakes",
    bug: "progress is told to watchers that are behind",
    file: "src/state/watch/hub.ts",
    find: "if (watcher.quiet && hasProgress(watcher, revision) && stream.sink.writable) {",
    replace: "if (revision > 0) {",
  },
  {
    name: "slow-watcher-skips",
    bug: "a watcher that fell behind loses the revision at which it did",
    file: "src/state/watch/hub.ts",
    find: "this.#registry.fallBehind(watcher, revision);",
    replace: "this.#registry.fallBehind(watcher, next);",
  },
  {
    name: "future-watch-early",
    bug: "a watch of the future gets events before its start",
    file: "src/state/watch/hub.ts",
    find: "if (watcher.next > revision) {",
    replace: "if (watcher.next > revision + 1_000_000) {",
  },
  {
    name: "replay-after-install",
    bug: "events come again after a received state was put in place",
    file: "src/state/watch/registry.ts",
    find: "watcher.next = floor > watcher.next ? floor : watcher.next;",
    replace: "watcher.next = seen;",
    flags: ["--faults", "leaveBehind,stalledReads"],
  },
  {
    name: "txn-sees-own-writes",
    bug: "a nested txn compares with what the txn itself has written",
    file: "src/state/apply/txn.ts",
    find: "responses: this.operations(nested),",
    replace: "responses: this.operations({ ...nested, operations: nested.operations.slice(1) }),",
  },
  {
    name: "executed-again",
    bug: "the last entry is executed again after a restart",
    file: "src/node/apply/replicated-state.ts",
    find: "applied: { index, term },",
    replace: "applied: { index: Math.max(1, index - 1) as LogIndex, term },",
  },
  {
    name: "compaction-drops-newest",
    bug: "compaction takes a tombstone at the revision it keeps, and with it that revision",
    file: "src/state/mvcc/compaction/compaction.ts",
    find: "if (head.deleted && revision < compacted) {",
    replace: "if (head.deleted && revision <= compacted) {",
    also: {
      file: "src/state/mvcc/compaction/sweep.ts",
      find: "return block.lastRevision <= redoRevision && block.lastRevision < walked;",
      replace: "return block.lastRevision <= Math.max(walked, redoRevision);",
    },
  },
  {
    name: "walked-too-early",
    bug: "what compaction has marked counts as done before it is on disk",
    file: "src/state/mvcc/compaction/compaction.ts",
    find: "const { redoRevision, walked } = state.durable;",
    replace:
      "const { redoRevision, walked } = { redoRevision: state.revision, walked: state.walked };",
  },
  {
    name: "txn-reads-compacted",
    bug: "a txn reads at a compacted revision what this member happens to have left",
    file: "src/state/apply/range.ts",
    find: 'return revision < lowest ? "compacted" : undefined;',
    replace: 'return revision < Math.min(lowest, 0) ? "compacted" : undefined;',
  },
  {
    name: "update-promotes",
    bug: "a change of a learner's address makes it a voter",
    file: "src/state/membership/membership.ts",
    find: "this.#members.set(id, { ...member, peerUrls: [...step.peerUrls] });",
    replace:
      "this.#members.set(id, { ...member, peerUrls: [...step.peerUrls], isLearner: false });",
  },
  {
    name: "events-doubled",
    bug: "the events of one txn come again when a watcher has fallen behind",
    file: "src/state/watch/catch-up.ts",
    find: "this.#covered = commits.at(-1)?.revision ?? to;",
    replace:
      "const last = commits[commits.length - 1]?.revision ?? to;\n" +
      "  this.#covered = ((commits.at(-1)?.events.length ?? 0) > 1 ? last - 1 : last) as Revision;",
  },
  {
    name: "events-split",
    bug: "the events of one txn come in a response each",
    file: "src/state/watch/hub.ts",
    find:
      "      watcher.next = next;\n" +
      "      watcher.quiet = false;\n" +
      "      this.#eventsDelivered += events.length;\n" +
      '      sink.notify({ kind: "events", watchId: watcher.id, revision, events });\n',
    replace:
      "      watcher.next = next;\n" +
      "      watcher.quiet = false;\n" +
      "      for (const event of events) {\n" +
      '        sink.notify({ kind: "events", watchId: watcher.id, revision, events: [event] });\n' +
      "      }\n",
  },
  {
    name: "apply-by-clock",
    bug: "an expired lease ends only where the member's own clock has it as the next to end",
    file: "src/state/apply/lease-commands.ts",
    find: "if (parts.lessor.has(id)) {\n        yield* endLease(parts, id, commits);",
    replace:
      "if (parts.lessor.firstByTimeLeft(0, 1)[0] === id) {\n" +
      "        yield* endLease(parts, id, commits);",
  },
  {
    name: "apply-by-quota",
    bug: "a put is refused where it is applied when the member's own store has grown too large",
    file: "src/state/apply/commands.ts",
    find: "    execute: executePut,",
    replace:
      "    execute: (parts, request, commits) =>\n" +
      "      parts.store.sizeInUseBytes > 16_384\n" +
      '        ? { kind: "error", code: "noSpace" }\n' +
      "        : executePut(parts, request, commits),",
  },
];
