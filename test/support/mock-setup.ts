// A spy keeps all that it was called with, also once it is restored, and a worker runs a hundred
// files. Gigabytes would pile up, and make each garbage collection slow.

import { afterAll, vi } from "vitest";

afterAll(() => {
  vi.clearAllMocks();
});
