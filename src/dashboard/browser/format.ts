// Formats numbers and ids for people.

const compact = new Intl.NumberFormat("en", { notation: "compact", maximumFractionDigits: 1 });
const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const sizeUnits = ["B", "KiB", "MiB", "GiB", "TiB"] as const;

/** The placeholder for a missing value. */
export const nothing = "–";

/** "1,234". */
export function countText(value: number): string {
  return whole.format(value);
}

/** "1 key", "2 keys". */
export function countOf(value: number, thing: string): string {
  return `${countText(value)} ${thing}${value === 1 ? "" : "s"}`;
}

/** "0.5", "12", "1.2K". */
export function rateText(perSecond: number): string {
  return perSecond < 10 || perSecond >= 1_000 ? compact.format(perSecond) : whole.format(perSecond);
}

export function sizeText(bytes: number): string {
  let value = bytes;
  let unit = 0;
  while (value >= 1024 && unit < sizeUnits.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${unit === 0 ? value : precise(value)} ${sizeUnits[unit]}`;
}

/** "0.35 ms", "12 ms", "1.5 s". */
export function millisecondsText(milliseconds: number): string {
  return milliseconds < 1_000
    ? `${precise(milliseconds)} ms`
    : `${precise(milliseconds / 1_000)} s`;
}

/** "42 s", "3 min 5 s", "2 h 10 min", "4 d 3 h". */
export function durationText(seconds: number): string {
  const units = [
    [86_400, "d"],
    [3_600, "h"],
    [60, "min"],
    [1, "s"],
  ] as const;
  const unit = units.find(([length]) => seconds >= length) ?? units[3];
  const next = units[units.indexOf(unit) + 1];
  const [length, name] = unit;
  const first = `${Math.floor(seconds / length)} ${name}`;
  const rest = next === undefined ? 0 : Math.floor((seconds % length) / next[0]);
  return next === undefined || rest === 0 ? first : `${first} ${rest} ${next[1]}`;
}

/** "03:04:05". */
export function clockText(atMs: number): string {
  return new Date(atMs).toLocaleTimeString("en-GB");
}

/** The same, with the day if it is not today. */
export function dayText(atMs: number): string {
  const date = new Date(atMs);
  const isToday = date.toDateString() === new Date().toDateString();
  const day = date.toLocaleDateString("en-GB", { day: "numeric", month: "short" });
  return isToday ? clockText(atMs) : `${day} ${clockText(atMs)}`;
}

/** "12%". */
export function percentText(share: number): string {
  return `${precise(100 * share)}%`;
}

/** Three significant digits. */
function precise(value: number): string {
  return Number(value.toPrecision(value < 1 ? 2 : 3)).toString();
}

/** An id as the command line and /metrics write it; JSON has it in decimal, leases with a sign. */
export function hexId(decimal: string): string {
  return BigInt.asUintN(64, BigInt(decimal)).toString(16);
}

/** Natural order: "node2" before "node10". */
export function compareNames(a: string, b: string): number {
  return a.localeCompare(b, "en", { numeric: true });
}
