// Parses the text format of Prometheus, in which members report their metrics.

/** A histogram at one moment, or the difference between two moments. */
export interface Buckets {
  /** Upper bounds, ascending, the last one infinite, and how many values were at most that. */
  readonly bounds: readonly number[];
  readonly counts: readonly number[];
}

type Labels = Readonly<Record<string, string>>;

export interface Sample {
  readonly labels: Labels;
  readonly value: number;
}

const samplePattern = /^([A-Za-z_:][\w:]*)(?:\{(.*)\})? (\S+)/;
const labelPattern = /(\w+)="((?:[^"\\]|\\.)*)"/g;

export class MetricsText {
  readonly #samples = new Map<string, Sample[]>();

  constructor(text: string) {
    for (const line of text.split("\n")) {
      const match = line.startsWith("#") ? null : samplePattern.exec(line);
      if (match !== null) {
        const [, name = "", labels = "", value = ""] = match;
        const sample = { labels: parseLabels(labels), value: numberOf(value) };
        const others = this.#samples.get(name);
        if (others === undefined) {
          this.#samples.set(name, [sample]);
        } else {
          others.push(sample);
        }
      }
    }
  }

  /** One for each series. */
  samples(name: string): readonly Sample[] {
    return this.#samples.get(name) ?? [];
  }

  /** The sum of the series that `select` accepts; undefined if there is none. */
  sum(name: string, select: (labels: Labels) => boolean = () => true): number | undefined {
    const chosen = this.samples(name).filter(({ labels }) => select(labels));
    return chosen.length === 0 ? undefined : chosen.reduce((total, { value }) => total + value, 0);
  }

  label(name: string, label: string): string | undefined {
    return this.samples(name)[0]?.labels[label];
  }

  histogram(name: string, select: (labels: Labels) => boolean = () => true): Buckets | undefined {
    const byBound = new Map<number, number>();
    for (const { labels, value } of this.samples(`${name}_bucket`)) {
      if (select(labels)) {
        const bound = numberOf(labels["le"] ?? "");
        byBound.set(bound, (byBound.get(bound) ?? 0) + value);
      }
    }
    const bounds = [...byBound.keys()].sort((a, b) => a - b);
    return bounds.length === 0
      ? undefined
      : { bounds, counts: bounds.map((bound) => byBound.get(bound) ?? 0) };
  }
}

function parseLabels(text: string): Labels {
  const labels: Record<string, string> = {};
  for (const [, name = "", value = ""] of text.matchAll(labelPattern)) {
    labels[name] = value.replaceAll(/\\(.)/g, (_, sign: string) => (sign === "n" ? "\n" : sign));
  }
  return labels;
}

function numberOf(text: string): number {
  return text === "+Inf" ? Number.POSITIVE_INFINITY : Number(text);
}

/** The observations between two readings; all of `after` if there is no `before`. */
export function bucketsBetween(
  before: Buckets | undefined,
  after: Buckets | undefined,
): Buckets | undefined {
  if (before === undefined || after === undefined) {
    return after;
  }
  const counts = after.counts.map((count, at) => Math.max(0, count - (before.counts[at] ?? 0)));
  return { bounds: after.bounds, counts };
}

/** Interpolates linearly within a bucket, as Prometheus does. Undefined without observations. */
export function quantile(buckets: Buckets | undefined, share: number): number | undefined {
  const total = buckets?.counts.at(-1) ?? 0;
  if (buckets === undefined || total === 0) {
    return undefined;
  }
  const { bounds, counts } = buckets;
  const wanted = share * total;
  const at = counts.findIndex((count) => count >= wanted);
  const upper = bounds[at] ?? 0;
  const lower = bounds[at - 1] ?? 0;
  if (!Number.isFinite(upper)) {
    return lower;
  }
  const below = counts[at - 1] ?? 0;
  const within = (counts[at] ?? 0) - below;
  return within === 0 ? upper : lower + ((upper - lower) * (wanted - below)) / within;
}
