// Parsers for the values of settings, with Redis' error texts.

import { normalClasses } from "../../pubsub/keyspace-events.ts";

/** Returns the value as CONFIG GET shows it. Throws SettingError for an invalid one. */
export type SettingKind = (given: string) => string;

export class SettingError extends Error {
  override name = "SettingError";
}

export const text: SettingKind = (given) => given;

export const fixed: SettingKind = () => {
  throw new SettingError("can't set immutable config");
};

/** For a setting that is made in another way here. Accepting it would suggest that it works. */
export function elsewhere(advice: string): SettingKind {
  return () => {
    throw new SettingError(advice);
  };
}

/** The member's flags say where it listens. */
export const noPort: SettingKind = (given) => {
  if (given !== "0") {
    throw new SettingError("Unable to listen on this port: see the flag --listen-redis-urls");
  }
  return given;
};

export const yesNo: SettingKind = (given) => {
  if (!/^(?:yes|no)$/i.test(given)) {
    throw new SettingError("argument must be 'yes' or 'no'");
  }
  return given.toLowerCase();
};

export function oneOf(...choices: readonly string[]): SettingKind {
  return (given) => {
    const chosen = given.toLowerCase();
    if (!choices.includes(chosen)) {
      const list = choices.join(", ");
      throw new SettingError(`argument(s) must be one of the following: ${list}`);
    }
    return chosen;
  };
}

export function integer(min: number, max: number): SettingKind {
  return (given) => {
    if (!/^-?\d{1,19}$/.test(given)) {
      throw new SettingError("argument couldn't be parsed into an integer");
    }
    const value = Number(given);
    if (value < min || value > max) {
      throw new SettingError(`argument must be between ${min} and ${max} inclusive`);
    }
    return String(value);
  };
}

const unitBytes: Readonly<Record<string, number>> = {
  "": 1,
  b: 1,
  k: 1000,
  kb: 1024,
  m: 1000 ** 2,
  mb: 1024 ** 2,
  g: 1000 ** 3,
  gb: 1024 ** 3,
};

export const memory: SettingKind = (given) => {
  const [, digits = "", unit = ""] = /^(\d{1,15})([a-z]*)$/i.exec(given) ?? [];
  const factor = unitBytes[unit.toLowerCase()];
  const bytes = Number(digits) * (factor ?? Number.NaN);
  if (digits === "" || !Number.isSafeInteger(bytes)) {
    throw new SettingError("argument must be a memory value");
  }
  return String(bytes);
};

/** Or a part of the memory. */
export const memoryOrPercentage: SettingKind = (given) => {
  const [, digits] = /^(\d{1,15})%$/.exec(given) ?? [];
  if (Number(digits) > 100) {
    throw new SettingError("percentage argument must be less or equal to 100");
  }
  return digits === undefined ? memory(given) : given;
};

export const eventClasses: SettingKind = (given) => {
  const classes = normalClasses(given);
  if (classes === undefined) {
    throw new SettingError("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
  }
  return classes;
};

/** Pairs of seconds and changes. */
export const savePoints: SettingKind = (given) => {
  if (!/^(?:\d+ \d+(?: \d+ \d+)*)?$/.test(given)) {
    throw new SettingError("Invalid save parameters");
  }
  return given;
};

/** INFO has each of them for every command. */
const percentilesMax = 100;

export const percentiles: SettingKind = (given) => {
  const words = given === "" ? [] : given.split(" ", percentilesMax + 1);
  const values = words.map((word) =>
    /^-?\d{1,9}(?:\.\d{1,20})?$/.test(word) ? Number(word) : Number.NaN,
  );
  if (values.some(Number.isNaN) || values.length > percentilesMax) {
    throw new SettingError("Invalid latency-tracking-info-percentiles parameters");
  }
  if (values.some((value) => value < 0 || value > 100)) {
    throw new SettingError(
      "latency-tracking-info-percentiles parameters should sit between [0.0,100.0]",
    );
  }
  return values.map((value) => Number(value.toFixed(6))).join(" ");
};

/** Taken without an error, and without effect. */
export function kept(value: string): SettingKind {
  return () => value;
}
