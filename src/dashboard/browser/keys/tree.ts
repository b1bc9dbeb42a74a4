// The expanded part of the key tree. Each folder is loaded on demand and in pages, so the size of
// the store does not matter.

import type { KeyLevel, KeyRow } from "../../data/replies.ts";
import { fromBase64, keyText, toBase64 } from "../bytes.ts";
import { failureText, type Gateway } from "../gateway.ts";

interface Level extends KeyLevel {
  readonly failure?: string;
}

/** One line of the tree as it is shown. */
export interface TreeLine {
  readonly kind: "folder" | "key" | "more" | "note";
  /** In base64: the key, or the folder that the line shows, continues or describes. */
  readonly path: string;
  /** 1 for the top. */
  readonly depth: number;
  readonly text: string;
  readonly isOpen?: boolean;
  readonly count?: number;
  readonly row?: KeyRow;
}

const pageRows = 100;
/** The most rows that the member returns in one reply. */
const answerRowsMax = 1_000;
const top = "";

export class KeyTree {
  readonly #gateway: Gateway;
  readonly #levels = new Map<string, Level>();
  readonly #open = new Set<string>([top]);
  #delimiter: string;

  constructor(gateway: Gateway, delimiter: string) {
    this.#gateway = gateway;
    this.#delimiter = delimiter;
  }

  /** Begins anew, with only the top open. */
  async reset(delimiter: string): Promise<void> {
    this.#delimiter = delimiter;
    this.#levels.clear();
    this.#open.clear();
    await this.open(top);
  }

  /** A folder whose only content is another folder opens that too. */
  async open(path: string): Promise<void> {
    this.#open.add(path);
    await this.#load(path, undefined);
    const [first, second] = this.#levels.get(path)?.rows ?? [];
    if (first !== undefined && second === undefined && "folder" in first) {
      await this.open(first.folder);
    }
  }

  close(path: string): void {
    this.#open.delete(path);
  }

  /** The next rows of a folder. */
  async more(path: string): Promise<void> {
    await this.#load(path, this.#levels.get(path));
  }

  /** Reloads the visible folders. */
  async refresh(): Promise<void> {
    await Promise.all(
      this.#shownFolders.map((path) => {
        const wanted = this.#levels.get(path)?.rows.length ?? 0;
        return this.#load(path, undefined, Math.max(wanted, pageRows));
      }),
    );
  }

  /** Whether a folder that can be seen could not be loaded. */
  get hasFailure(): boolean {
    return this.#shownFolders.some((path) => this.#levels.get(path)?.failure !== undefined);
  }

  get #shownFolders(): string[] {
    const shown = new Set([top, ...this.lines().map(({ path }) => path)]);
    return [...this.#open].filter((path) => shown.has(path));
  }

  get isEmpty(): boolean {
    const level = this.#levels.get(top);
    return level !== undefined && level.failure === undefined && level.rows.length === 0;
  }

  /** Whether the delimiter makes no folder at the top. */
  get isFlat(): boolean {
    return (this.#levels.get(top)?.rows ?? []).every((row) => "key" in row);
  }

  lines(): readonly TreeLine[] {
    return this.#linesOf(top, 1);
  }

  #linesOf(path: string, depth: number): TreeLine[] {
    const level = this.#levels.get(path);
    if (level === undefined) {
      return [{ kind: "note", path, depth, text: "Loading…" }];
    }
    if (level.failure !== undefined) {
      return [{ kind: "note", path, depth, text: level.failure }];
    }
    const start = fromBase64(path).length;
    const lines = level.rows.flatMap((row): TreeLine[] => {
      if ("key" in row) {
        const text = keyText(fromBase64(row.key).subarray(start));
        return [{ kind: "key", path: row.key, depth, text, row }];
      }
      const isOpen = this.#open.has(row.folder);
      const text = keyText(fromBase64(row.folder).subarray(start));
      const { folder, count } = row;
      const line: TreeLine = { kind: "folder", path: folder, depth, text, isOpen, count };
      return isOpen ? [line, ...this.#linesOf(folder, depth + 1)] : [line];
    });
    return level.left > 0
      ? [...lines, { kind: "more", path, depth, text: "Show more", count: level.left }]
      : lines;
  }

  /** What follows `before`, or the beginning. A failure is shown in place of the rows. */
  async #load(path: string, before: Level | undefined, count = pageRows): Promise<void> {
    const asked = this.#delimiter;
    const level = await this.#read(path, before, count).catch((error: unknown) => ({
      rows: [],
      left: 0,
      failure: failureText(error),
    }));
    if (asked === this.#delimiter) {
      this.#levels.set(path, level);
    }
  }

  async #read(path: string, before: Level | undefined, count: number): Promise<Level> {
    const delimiter = toBase64(new TextEncoder().encode(this.#delimiter));
    const limit = Math.min(count, answerRowsMax);
    const request = { prefix: path, delimiter, after: before?.next ?? "", limit };
    const reply = await this.#gateway.ask<KeyLevel>("keys", request);
    const level = { ...reply, rows: [...(before?.rows ?? []), ...reply.rows] };
    return count > limit && reply.left > 0 ? this.#read(path, level, count - limit) : level;
  }
}
