// Durations in Go's notation ("1m30s"), as the flags of both commands use them.

const unitMs: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  μs: 1e-3,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
};

/** The milliseconds of a text that is a duration in Go's notation. */
export function durationMs(text: string): number {
  let totalMs = 0;
  for (const [, amount, unit = ""] of text.matchAll(/([\d.]+)([a-zµμ]+)/g)) {
    totalMs += Number(amount) * (unitMs[unit] ?? 0);
  }
  return text.startsWith("-") ? -totalMs : totalMs;
}
