// Keeps writes apart that must not share an entry of the log. The cas of a value is the revision of
// the entry that wrote it, so all values that one entry gives to a key have the same. Where clients
// are told the cas of a key, or compare it, another value of the key needs another entry.

import type { Separation } from "../../admission/index.ts";
import { type MemcachedCommand, MemcachedCommandAction } from "../../wire/index.ts";
import { nameOf } from "./session/access-times.ts";

interface Use {
  isTold: boolean;
  isWritten: boolean;
}

export const makeCasSeparation: Separation<MemcachedCommand> = () => {
  /** By key; kept from the first command on that is about a cas. */
  let uses: Map<string, Use> | undefined;
  return (command, before) => {
    if (uses === undefined) {
      if (!command.returnsCas && !command.comparesCas) {
        return false;
      }
      uses = new Map();
      for (const each of before) {
        note(uses, each);
      }
    }
    return note(uses, command);
  };
};

function note(uses: Map<string, Use>, command: MemcachedCommand): boolean {
  const { action, creates, returnsCas, comparesCas } = command;
  const writes = action !== MemcachedCommandAction.GET || creates;
  const name = nameOf(command.key);
  const use = uses.get(name);
  if (use === undefined) {
    uses.set(name, { isTold: returnsCas, isWritten: writes });
    return false;
  }
  const isSeparate = (use.isTold && writes) || (use.isWritten && comparesCas);
  use.isTold ||= returnsCas;
  use.isWritten ||= writes;
  return isSeparate;
}
