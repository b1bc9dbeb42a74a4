// Small line charts, with the latest and the highest value as text. The value under the pointer
// takes the place of the latest.

import { element, vector } from "../dom.ts";
import { clockText, nothing } from "../format.ts";
import type { Point, Series } from "./hour.ts";

const width = 300;
const height = 48;
/** Points further apart are not joined: the member did not run, or was blocked. */
const gapMs = 20_000;

/** A chart whose elements persist across updates. */
export class Chart {
  readonly element = element("figure", { class: "chart" });
  readonly #title = element("figcaption");
  readonly #now = element("strong");
  readonly #peak = element("span");
  readonly #area = vector("path", { class: "area" });
  readonly #line = vector("path", { class: "line" });
  readonly #mark = vector("path", { class: "mark" });
  #series: Series | undefined;
  #windowMs = 1;
  /** Where the pointer is, from 0 to 1. */
  #pointer: number | undefined;

  constructor() {
    const frame = vector(
      "svg",
      { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: "none", "aria-hidden": "true" },
      this.#area,
      this.#line,
      this.#mark,
    );
    this.element.append(this.#title, element("p", {}, this.#now, " ", this.#peak), frame);
    frame.addEventListener("pointermove", (event) => {
      const box = frame.getBoundingClientRect();
      this.#pointer = (event.clientX - box.left) / box.width;
      this.#showValue();
    });
    frame.addEventListener("pointerleave", () => {
      this.#pointer = undefined;
      this.#showValue();
    });
  }

  /** `windowMs` is how far back the chart goes. */
  show(series: Series, windowMs: number): void {
    this.#series = series;
    this.#windowMs = windowMs;
    const peak = peakOf(series.points);
    const runs = runsOf(series.points, peak, windowMs);
    this.#title.textContent = series.title;
    this.#area.setAttribute("d", areaOf(runs));
    this.#line.setAttribute("d", linesOf(runs));
    this.#showValue();
  }

  #showValue(): void {
    const { format, points } = this.#series ?? { format: String, points: [] };
    const peak = peakOf(points);
    const at = this.#pointer === undefined ? undefined : this.#pointAt(points, this.#pointer);
    const value = at === undefined ? points.at(-1)?.value : at.value;
    this.#now.textContent = value === undefined ? nothing : format(value);
    this.#peak.textContent =
      at === undefined ? (peak === 0 ? "" : `peak ${format(peak)}`) : `at ${clockText(at.atMs)}`;
    const x = rounded(width * (this.#pointer ?? 0));
    this.#mark.setAttribute("d", at === undefined ? "" : `M${x},0V${height}`);
  }

  #pointAt(points: readonly Point[], place: number): Point | undefined {
    const atMs = (points.at(-1)?.atMs ?? 0) - (1 - place) * this.#windowMs;
    const point = points.findLast((each) => each.atMs <= atMs);
    return point === undefined || atMs - point.atMs > gapMs ? undefined : point;
  }
}

function peakOf(points: readonly Point[]): number {
  return points.reduce((peak, { value = 0 }) => Math.max(peak, value), 0);
}

type Run = readonly (readonly [x: number, y: number])[];

/** Runs of points without a gap, as positions in the chart. */
function runsOf(points: readonly Point[], peak: number, windowMs: number): Run[] {
  const endMs = points.at(-1)?.atMs ?? 0;
  const runs: (readonly [number, number])[][] = [[]];
  let beforeMs = Number.POSITIVE_INFINITY;
  for (const { atMs, value } of points) {
    if (value === undefined || atMs - beforeMs > gapMs) {
      runs.push([]);
    }
    beforeMs = atMs;
    if (value !== undefined && endMs - atMs <= windowMs) {
      const x = width * (1 - (endMs - atMs) / windowMs);
      const y = height - 2 - (peak === 0 ? 0 : (value / peak) * (height - 4));
      runs.at(-1)?.push([rounded(x), rounded(y)]);
    }
  }
  return runs.filter((run) => run.length > 0);
}

/** A run of one point is a zero-length line, which round caps render as a dot. */
function linesOf(runs: readonly Run[]): string {
  return runs.map((run) => `M${run.join("L")}${run.length === 1 ? "h0" : ""}`).join("");
}

function areaOf(runs: readonly Run[]): string {
  return runs
    .map((run) => `M${run[0]?.[0]},${height}L${run.join("L")}L${run.at(-1)?.[0]},${height}Z`)
    .join("");
}

function rounded(value: number): number {
  return Math.round(value * 10) / 10;
}
