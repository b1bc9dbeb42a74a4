// The order in which AWS's errors list the names of attributes, which is that of Java's HashSet.

const bucketsMin = 16;
const loadFactor = 0.75;

function hashOf(name: string): number {
  let hash = 0;
  for (let at = 0; at < name.length; at++) {
    hash = (Math.imul(31, hash) + name.charCodeAt(at)) | 0;
  }
  return hash ^ (hash >>> 16);
}

/** Each name once. */
export function inHashSetOrder(names: Iterable<string>): string[] {
  const distinct = [...new Set(names)];
  const buckets = Math.max(bucketsMin, 2 ** Math.ceil(Math.log2(distinct.length / loadFactor)));
  return distinct
    .map((name) => ({ name, bucket: hashOf(name) & (buckets - 1) }))
    .sort((a, b) => a.bucket - b.bucket)
    .map(({ name }) => name);
}
