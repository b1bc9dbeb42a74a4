// Deletes the old value of a key whose new value was refused, so that nobody reads a stale one.
// Memcached does that after a `set` of the text or binary protocol, and after every `ms`.

import { MemcachedCommand, MemcachedCommandAction } from "../../../wire/index.ts";

const { SET, ADD, DELETE } = MemcachedCommandAction;

export interface ClientCommand extends MemcachedCommand {
  /** Memcached deletes the old value although this is no plain `set`. Not part of the log. */
  readonly outdates?: boolean;
}

/**
 * What is executed in place of a command that is refused for its size or for lack of space. Unlike
 * in Memcached, a value stays that the command would not have changed: it may be another's lock.
 */
export function deletionFor(command: ClientCommand): MemcachedCommand | undefined {
  const { action, key, comparesCas, cas, largeCas, outdates = false } = command;
  return (action === SET && !comparesCas) || (outdates && action !== ADD)
    ? MemcachedCommand.create({ action: DELETE, key, comparesCas, cas, largeCas })
    : undefined;
}
