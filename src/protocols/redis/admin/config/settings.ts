// Holds the settings of CONFIG GET and SET. Tools read and change them, so this member accepts and
// remembers them until it stops. Most change nothing here. Those about the quota are replicated,
// and survive restarts.

import { ownValue, utf8 } from "../../../../base/index.ts";
import type { DataLimitsReader, DataStoreSettings } from "../../../../node/handle.ts";
import type { EvictionPolicy } from "../../../../state/keyspace/index.ts";
import { lowerCase } from "../../commands/arguments/arguments.ts";
import { checkPatternLength, Glob } from "../../glob.ts";
import { requestBytesMax } from "../../resp/request-parser.ts";
import { ErrorReply } from "../../resp/reply.ts";
import { SettingError } from "./setting-kinds.ts";
import { type Setting, settingNames, settingTable } from "./setting-table.ts";

/** In one CONFIG GET: several times as many as there are settings. */
const patternsMax = 1_000;

export class Settings {
  readonly #limits: DataLimitsReader;
  /** By their newer names. */
  readonly #values = new Map<string, string>();
  readonly #fromFlags: ReadonlyMap<string, string>;

  /** `fromFlags` are reported whatever a client has set, since they are the ones in effect. */
  constructor(limits: DataLimitsReader, fromFlags: ReadonlyMap<string, string>) {
    this.#limits = limits;
    this.#fromFlags = fromFlags;
  }

  /** As `notify-keyspace-events` has them; undefined until it is set. */
  get eventClasses(): string | undefined {
    return this.#values.get("notify-keyspace-events");
  }

  /** Empty for a name that does not exist. */
  get(name: string): string {
    const newer = settingNames.get(name) ?? name;
    switch (newer) {
      case "maxmemory":
        return String(this.#limits.settings.maxBytes);
      case "maxmemory-policy":
        return this.#limits.evictionPolicy;
      default:
        return (
          this.#fromFlags.get(newer) ??
          this.#values.get(newer) ??
          settingTable[newer]?.default ??
          ""
        );
    }
  }

  /** Names, each followed by its value. Throws ErrorReply. */
  matching(patterns: readonly Uint8Array[]): string[] {
    if (patterns.length > patternsMax) {
      throw new ErrorReply(`ERR more than ${patternsMax} patterns`);
    }
    patterns.forEach(checkPatternLength);
    const globs = patterns.map((pattern) => new Glob(lowerCase(pattern)));
    return [...settingNames.keys()]
      .filter((name) => matchesAny(globs, utf8(name)))
      .flatMap((name) => [name, this.get(name)]);
  }

  /**
   * The values to be remembered, by the newer names. Throws SettingError with the text for the
   * client.
   */
  check(given: readonly (readonly [name: string, value: string])[]): ReadonlyMap<string, string> {
    const checked = new Map<string, string>();
    for (const [name, value] of given) {
      const newer = settingNames.get(name) ?? name;
      const setting = ownValue(settingTable, newer);
      if (setting === undefined) {
        throw new SettingError(
          `ERR Unknown option or number of arguments for CONFIG SET - '${name}'`,
        );
      }
      if (checked.has(newer)) {
        throw new SettingError(failure(name, "duplicate parameter"));
      }
      // Tools set back what they have read.
      const isSame = value === this.#fromFlags.get(newer);
      checked.set(newer, isSame ? value : valueOf(name, setting, value));
    }
    return checked;
  }

  /** Takes what `check` has returned. */
  remember(checked: ReadonlyMap<string, string>): void {
    for (const [name, value] of checked) {
      this.#values.set(name, value);
    }
  }
}

/**
 * The longest value that a write may have, leaving space for its key and the rest of the request.
 */
export function valueBytesMaxOf(writeBytesMax: number): number {
  const bytesMax = Math.min(writeBytesMax, requestBytesMax);
  return bytesMax - Math.min(64 * 1024, Math.ceil(bytesMax / 16));
}

/** What is to be changed for the whole cluster; undefined for nothing. */
export function sharedSettings(
  checked: ReadonlyMap<string, string>,
): Partial<DataStoreSettings> | undefined {
  const policy = checked.get("maxmemory-policy");
  const maxBytes = checked.get("maxmemory");
  return policy === undefined && maxBytes === undefined
    ? undefined
    : {
        ...(policy === undefined ? {} : { evictionPolicy: policy as EvictionPolicy }),
        ...(maxBytes === undefined ? {} : { maxBytes: Number(maxBytes) }),
      };
}

function matchesAny(globs: readonly Glob[], name: Uint8Array): boolean {
  return globs.some((glob) => glob.matches(name));
}

function valueOf(name: string, { kind }: Setting, given: string): string {
  try {
    return kind(given);
  } catch (error) {
    throw error instanceof SettingError ? new SettingError(failure(name, error.message)) : error;
  }
}

function failure(name: string, reason: string): string {
  return `ERR CONFIG SET failed (possibly related to argument '${name}') - ${reason}`;
}
