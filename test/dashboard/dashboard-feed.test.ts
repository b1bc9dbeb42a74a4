// The dashboard's feed of changes goes on where it was interrupted.

import { afterEach, beforeEach, expect, it, vi } from "vitest";

/** What is used of it here. Its types are those of a browser. */
interface Feed {
  follow(gateway: object, spans: readonly object[], listener: object, signal: AbortSignal): unknown;
}

interface Created {
  readonly create_request: { readonly start_revision: string };
}

type Hear = (message: object) => void;

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

const event = (revision: number, value = ""): object => ({
  kv: { key: "YQ==", value, version: "2", mod_revision: String(revision) },
});

it("misses no change of any span, and goes on behind what was compacted", async () => {
  const { follow } = (await import(
    new URL("../../src/dashboard/browser/live/feed.ts", import.meta.url).href
  )) as Feed;
  const answers: readonly ((hear: Hear) => void)[] = [
    (hear) => {
      hear({ result: { created: true, header: { revision: "10" } } });
      hear({ result: { created: true, header: { revision: "10" }, watch_id: "1" } });
      // The other span may have changed before revision 12, which is not told yet.
      hear({ result: { header: { revision: "12" }, events: [event(12, "A".repeat(1e6))] } });
    },
    (hear) => {
      hear({ result: { created: true, header: { revision: "90" } } });
    },
    (hear) => {
      hear({ result: { created: true, header: { revision: "90" } } });
      hear({ result: { canceled: true, compact_revision: "50" } });
    },
    () => undefined,
  ];
  const starts: string[][] = [];
  const ended = new AbortController();
  const stream = async (
    _path: string,
    requests: readonly Created[],
    _signal: AbortSignal,
    hear: Hear,
  ): Promise<void> => {
    const answer = answers[starts.length];
    starts.push(requests.map(({ create_request: { start_revision: start } }) => start));
    answer?.(hear);
  };
  const seen: { readonly value: string }[] = [];
  const listener = {
    onChanges: (changes: typeof seen) => seen.push(...changes),
    onCompacted: vi.fn<(revision: number) => void>(),
    onState: () => undefined,
  };
  const span = { begin: new Uint8Array(0), end: undefined };
  void follow({ stream }, [span, span], listener, ended.signal);
  await vi.advanceTimersByTimeAsync(3_500);
  ended.abort();
  expect(starts).toEqual([
    ["0", "0"],
    ["13", "11"],
    ["13", "11"],
    ["50", "11"],
  ]);
  expect(listener.onCompacted.mock.calls).toEqual([[50]]);
  expect(seen).toHaveLength(1);
  // Hundreds of changes are kept, of values that may be large.
  expect(seen[0]?.value.length).toBeLessThan(1_000);
});
