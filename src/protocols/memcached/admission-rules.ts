// What the admission layer needs to know of Memcached's commands.

import type { AdmissionRules } from "../../admission/index.ts";
import { type MemcachedCommand, MemcachedCommandAction } from "../../wire/index.ts";
import { itemOverheadBytes } from "./commands/execution.ts";
import type { Refusal } from "./commands/result.ts";
import { refusalOf as missingPermissionOf } from "./commands/permissions.ts";
import { notPermitted, outOfMemory, tooLarge } from "./refusals.ts";

const { SET, ADD, REPLACE, APPEND, PREPEND } = MemcachedCommandAction;
const storing: ReadonlySet<number> = new Set([SET, ADD, REPLACE, APPEND, PREPEND]);

function addedBytesOf({ action, key, value, creates }: MemcachedCommand): number | undefined {
  return storing.has(action) || creates ? key.length + value.length : undefined;
}

export function admissionRules(requestBytesMax: number): AdmissionRules<MemcachedCommand, Refusal> {
  return {
    noSpace: outOfMemory,
    denialOf: (command, permissions) =>
      permissions && missingPermissionOf(permissions, command) && notPermitted,
    ownRefusalOf: (command) => {
      const sizeBytes = addedBytesOf(command);
      const isTooLarge = sizeBytes !== undefined && sizeBytes + itemOverheadBytes > requestBytesMax;
      return isTooLarge ? tooLarge : undefined;
    },
    addedBytesOf,
  };
}
