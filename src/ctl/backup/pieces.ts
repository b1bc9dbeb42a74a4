// The files of a continuous backup, and which times they can restore. Their names tell all that is
// needed to plan, so there is no manifest that could be lost, and none needs to be decrypted.
//
//   quorate-CHAIN-INDEX-state-FROM.zst
//   quorate-CHAIN-LAST-log-AFTER-FINGERPRINT-UNTIL.zst
//
// A chain is a log without a gap, named by when it began and by its cluster. So entries that a
// chain lacks have been lost, and not skipped.

import { CommandError, exitCodes } from "../command-line/failure.ts";
import { timeText } from "../command-line/time-argument.ts";
import type { BackupStore, StoredBackup } from "./backup-store.ts";

export interface State extends StoredBackup {
  readonly chain: string;
  readonly index: number;
  /** The earliest time that it can restore. */
  readonly fromSeconds: number;
}

export interface Log extends StoredBackup {
  readonly chain: string;
  readonly afterIndex: number;
  readonly lastIndex: number;
  readonly fingerprint: number;
  /** With it all is there that was committed before this time. */
  readonly untilSeconds: number;
}

/** Both in the order of their chains and entries. */
export interface Pieces {
  readonly states: readonly State[];
  readonly logs: readonly Log[];
}

const time = String.raw`\d{8}T\d{6}Z`;
const namePattern = new RegExp(
  String.raw`^quorate-(${time}-[0-9a-f]+)-(\d{16})-(?:state|log-(\d+)-(\d+))-(${time})\.zst(?:\.age)?$`,
);

function compactTime(seconds: number): string {
  return timeText(seconds).replaceAll(/[-:]/g, "");
}

function secondsOf(compact: string): number {
  return Date.parse(compact.replace(/^(....)(..)(..T..)(..)(..)Z.*/, "$1-$2-$3:$4:$5Z")) / 1_000;
}

/** It sorts behind `previous` even if the clock is behind. */
export function chainName(clusterId: bigint, previous = ""): string {
  const seconds = Math.max(Math.floor(Date.now() / 1_000), (secondsOf(previous) || 0) + 1);
  return `${compactTime(seconds)}-${clusterId.toString(16)}`;
}

export function isChainOf(chain: string, clusterId: bigint | undefined): boolean {
  return chain.endsWith(`-${clusterId?.toString(16)}`);
}

function prefixOf(chain: string, index: number): string {
  return `quorate-${chain}-${String(index).padStart(16, "0")}`;
}

export function stateName({ chain, index, fromSeconds }: Omit<State, keyof StoredBackup>): string {
  return `${prefixOf(chain, index)}-state-${compactTime(fromSeconds)}.zst`;
}

export function logName(log: Omit<Log, keyof StoredBackup>): string {
  const { chain, afterIndex, lastIndex, fingerprint, untilSeconds } = log;
  const until = compactTime(untilSeconds);
  return `${prefixOf(chain, lastIndex)}-log-${afterIndex}-${fingerprint}-${until}.zst`;
}

export function isPieceName(name: string): boolean {
  return namePattern.test(name);
}

export async function listPieces(store: BackupStore): Promise<Pieces> {
  const [states, logs] = [[] as State[], [] as Log[]];
  for (const stored of await store.list(isPieceName)) {
    const [, chain = "", index, after, fingerprint, at = ""] = namePattern.exec(stored.name) ?? [];
    if (after === undefined) {
      states.push({ ...stored, chain, index: Number(index), fromSeconds: secondsOf(at) });
    } else {
      const place = { afterIndex: Number(after), lastIndex: Number(index) };
      const end = { fingerprint: Number(fingerprint), untilSeconds: secondsOf(at) };
      logs.push({ ...stored, chain, ...place, ...end });
    }
  }
  const order = (a: Log, b: Log): number =>
    Number(a.chain > b.chain) - Number(a.chain < b.chain) ||
    a.afterIndex - b.afterIndex ||
    a.lastIndex - b.lastIndex ||
    a.untilSeconds - b.untilSeconds;
  return { states, logs: logs.sort(order) };
}

/** A full backup, and the log that follows it without a gap. */
export interface Span {
  readonly state: State;
  readonly logs: readonly Log[];
  readonly untilSeconds: number;
  /** Names what is missing behind it, if its chain goes on. */
  readonly gap: string | undefined;
}

/** It ends with the first piece that reaches `endSeconds`. */
export function spanFrom({ logs: all }: Pieces, state: State, endSeconds = Infinity): Span {
  const logs: Log[] = [];
  let [index, untilSeconds] = [state.index, 0];
  for (const log of all) {
    if (log.chain !== state.chain || log.lastIndex < index || untilSeconds >= endSeconds) {
      continue;
    }
    if (log.afterIndex > index) {
      return { state, logs, untilSeconds, gap: gapText((logs.at(-1) ?? state).name, index, log) };
    }
    logs.push(log);
    [index, untilSeconds] = [log.lastIndex, Math.max(untilSeconds, log.untilSeconds)];
  }
  return { state, logs, untilSeconds, gap: undefined };
}

/** Each up to the next full backup, if it reaches that. */
export function spansOf(pieces: Pieces): Span[] {
  return pieces.states.map((state, at) => {
    const next = pieces.states[at + 1];
    return spanFrom(pieces, state, next?.chain === state.chain ? next.fromSeconds : Infinity);
  });
}

/** Each names entries that a chain lacks. */
export function gapsOf({ logs }: Pieces): string[] {
  const gaps: string[] = [];
  let reaching: Log | undefined;
  for (const log of logs) {
    if (log.chain === reaching?.chain && log.afterIndex > reaching.lastIndex) {
      gaps.push(gapText(reaching.name, reaching.lastIndex, log));
    }
    reaching = log.chain === reaching?.chain && log.lastIndex < reaching.lastIndex ? reaching : log;
  }
  return gaps;
}

function gapText(before: string, index: number, { name, afterIndex }: Log): string {
  return `the log's entries ${index + 1} to ${afterIndex} are missing, between ${before} and ${name}`;
}

/** What restores a time, or else the newest state. Throws CommandError. */
export function spanFor(pieces: Pieces, seconds: number | undefined): Span {
  const state = pieces.states.findLast(({ fromSeconds }) => fromSeconds <= (seconds ?? Infinity));
  const span = state && spanFrom(pieces, state, seconds);
  const newest = pieces.logs.at(-1);
  const refuse = (text: string): CommandError => {
    const times = restorableText(pieces);
    const hint = times === "" ? "no time can be restored" : `--to can restore ${times}`;
    return new CommandError(exitCodes.error, text, hint);
  };
  if (span?.gap !== undefined) {
    throw refuse(span.gap);
  }
  if (seconds !== undefined && (span === undefined || span.untilSeconds < seconds)) {
    throw refuse(`the backup does not have the data as of ${timeText(seconds)}`);
  }
  if (span === undefined || (seconds === undefined && (newest?.chain ?? "") > span.state.chain)) {
    throw refuse(`the full backup is missing that ${newest?.name} follows`);
  }
  return span;
}

function restorableText(pieces: Pieces): string {
  const ranges: [from: number, until: number][] = [];
  for (const { state, untilSeconds } of spansOf(pieces)) {
    const last = ranges.at(-1);
    if (last !== undefined && last[0] <= state.fromSeconds && state.fromSeconds <= last[1]) {
      last[1] = Math.max(last[1], untilSeconds);
    } else if (state.fromSeconds <= untilSeconds) {
      ranges.push([state.fromSeconds, untilSeconds]);
    }
  }
  return ranges.map((range) => range.map(timeText).join(" to ")).join(", and ");
}
