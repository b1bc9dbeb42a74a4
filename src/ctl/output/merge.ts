// Merges two versions of a text for an editor. Lines that both begin or end with appear once. The
// lines that differ appear one version after the other, between the conflict marks of git.

/** `theirs` is the newer one in the store, and `label` names it. */
export function withConflict(
  mine: Uint8Array,
  theirs: Uint8Array,
  label = "deleted meanwhile",
): string {
  const [ours, others] = [mine, theirs].map((bytes) => Buffer.from(bytes).toString().split("\n"));
  const a = ours ?? [];
  const b = others ?? [];
  let start = 0;
  while (start < a.length && start < b.length && a[start] === b[start]) {
    start++;
  }
  let end = 0;
  while (end < Math.min(a.length, b.length) - start && a.at(-1 - end) === b.at(-1 - end)) {
    end++;
  }
  return [
    ...a.slice(0, start),
    "<<<<<<< your text",
    ...a.slice(start, a.length - end),
    "=======",
    ...b.slice(start, b.length - end),
    `>>>>>>> ${label}`,
    ...a.slice(a.length - end),
  ].join("\n");
}
