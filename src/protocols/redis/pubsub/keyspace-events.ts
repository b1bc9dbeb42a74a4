// Keyspace notifications: changes of keys as messages on channels such as `__keyspace@0__:key`.

import { concatBytes, utf8 } from "../../../base/index.ts";
import type { KeyEvent } from "../commands/execution/execution.ts";
import type { Message } from "../executor/contract.ts";

/** Which events are published. */
export interface KeyspaceEvents {
  /** The letters of `notify-keyspace-events`; undefined until they are set. */
  readonly eventClasses: string | undefined;
}

/** What `A` stands for: all classes but new keys and misses. */
const ordinaryClasses = "g$lshzxetd";

/** Channels of these messages, and patterns made for them, begin so. */
const channelPrefix = utf8("__key");

export function isKeyspaceChannel(name: Uint8Array): boolean {
  return channelPrefix.every((byte, i) => name[i] === byte);
}

/**
 * The setting as Redis shows it, but with `n` also beside `A`, where Redis only hides it. Undefined
 * for letters that do not exist.
 */
export function normalClasses(given: string): string | undefined {
  if (!/^[KEAg$lshzxetdnm]*$/.test(given)) {
    return undefined;
  }
  const all = given.replaceAll("A", ordinaryClasses);
  const isAll = ordinaryClasses.split("").every((letter) => all.includes(letter));
  const chosen = (letters: string): string =>
    letters
      .split("")
      .filter((letter) => all.includes(letter))
      .join("");
  return (isAll ? "A" : chosen(ordinaryClasses)) + chosen("nKEm");
}

export function keyspaceMessages(event: KeyEvent, classes: string): Message[] {
  const isOrdinary = ordinaryClasses.includes(event.eventClass);
  if (!classes.includes(event.eventClass) && !(isOrdinary && classes.includes("A"))) {
    return [];
  }
  const name = utf8(event.event);
  const messages: Message[] = [];
  if (classes.includes("K")) {
    const channel = concatBytes([utf8(`__keyspace@${event.databaseIndex}__:`), event.key]);
    messages.push({ channel, text: name, isSharded: false });
  }
  if (classes.includes("E")) {
    const channel = utf8(`__keyevent@${event.databaseIndex}__:${event.event}`);
    messages.push({ channel, text: event.key, isSharded: false });
  }
  return messages;
}
