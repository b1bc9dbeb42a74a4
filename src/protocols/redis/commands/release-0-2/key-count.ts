// Release 0.2 counts expired keys until they are removed.

import type { Overrides } from "./override.ts";

export const keyCount: Overrides = {
  dbsize: () => ({ execute: ({ database }) => database.keyCount }),
};
