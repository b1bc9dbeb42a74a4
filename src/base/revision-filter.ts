// The revision filters of a range request, for the store and for ranges that are read in chunks.

/** 0 stands for no bound. */
interface RevisionFilter {
  readonly minModRevision: number;
  readonly maxModRevision: number;
  readonly minCreateRevision: number;
  readonly maxCreateRevision: number;
}

export function hasFilter(query: RevisionFilter): boolean {
  return (
    query.minModRevision !== 0 ||
    query.maxModRevision !== 0 ||
    query.minCreateRevision !== 0 ||
    query.maxCreateRevision !== 0
  );
}
