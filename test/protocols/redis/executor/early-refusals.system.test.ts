// Every member executes a write up to its refusal, then rolls it back. So a command that cannot fit
// must find that out before it begins, and one that fits must not be taken for such.

import { beforeAll, expect, it, vi } from "vitest";
import { tooLarge } from "../../../../src/protocols/redis/commands/limits.ts";
import { Work } from "../../../../src/state/keyspace/index.ts";
import { Replica } from "../replicas/replica.ts";
import { textOf } from "../support/reply-text.ts";

const replica = new Replica();
const forEach = (call: string) => ["EVAL", `for i = 1, 2000 do redis.call(${call}) end`, "0"];

beforeAll(() => {
  replica.isLoadingAtOnce = true;
  const calls = ["'rpush', 'l', 1", "'sadd', 's', i", "'zadd', 'z', i, i", "'xadd', 'x', i, 1, 1"];
  calls.forEach((call) => replica.apply(forEach(call)));
  for (const line of [
    "SADD few 1 2",
    "COPY l words",
    "COPY z twin",
    "RPUSH words word",
    "XGROUP CREATE x behind 0",
    "XGROUP CREATE x g 0",
    "XREADGROUP GROUP g c STREAMS x >",
    "COPY x trimmed",
    "XTRIM trimmed MAXLEN 500",
  ]) {
    replica.apply(line.split(" "));
  }
  replica.pass(1_000);
  replica.disk.checkpoint();
});

/** Leaves the replica as it was. */
function attempt(line: string, records?: number) {
  const elements = { read: 0, keep: 0 };
  const counting = (method: keyof typeof elements) =>
    vi.spyOn(Work.prototype, method).mockImplementation((count) => {
      elements[method] += count;
    });
  using _read = counting("read");
  using _kept = counting("keep");
  const applied = replica.apply(line.split(" "), records === undefined ? {} : { records });
  replica.disk.reopen();
  return { readCount: elements.read, writtenCount: elements.keep, ...applied };
}

/** Under a bound that is a little too low, after making sure that the exact one is enough. */
function refusalOf(line: string) {
  const { reply, records } = attempt(line);
  expect(reply).not.toMatch(/^-/);
  expect(attempt(line, records).reply).toBe(reply);
  const refusal = attempt(line, Math.floor(0.95 * records));
  expect(refusal.reply).toBe(textOf(tooLarge));
  return refusal;
}

it.each([
  "COPY x d",
  "COPY trimmed d",
  "LPOP l 1500",
  "LMPOP 1 l RIGHT COUNT 2000",
  "LMOVEM l d LEFT RIGHT COUNT 1500 OBO",
  "LMOVEM l d RIGHT RIGHT COUNT 9999 BULK",
  "ZMOVE z d MAX COUNT 1500",
  "ZMOVE z d BYSCORE -inf +inf",
  "SPOP s 1500",
  "ZPOPMIN z 1500",
  "ZMPOP 1 z MAX COUNT 1999",
  "ZRANGESTORE d z 0 -1",
  "ZRANGESTORE d z 200 +inf BYSCORE LIMIT 100 1500",
  "SORT l ALPHA STORE d",
  "SORT z ALPHA LIMIT 500 5000 GET # GET # STORE d",
  "SORT z BY nosort LIMIT 0 1000 STORE d",
  "SUNIONSTORE d s few",
  "SINTERSTORE d s",
  "SDIFFSTORE d s few",
  "ZINTERSTORE d 1 z WEIGHTS 2",
  "ZDIFFSTORE d 2 z few",
  "XREADGROUP GROUP behind c STREAMS x >",
  "XREADGROUP GROUP behind c COUNT 1500 STREAMS x >",
  "XREADGROUP GROUP g c STREAMS x 0",
  "XREADGROUP GROUP g c STREAMS x 500",
  "XREADGROUP GROUP g other CLAIM 0 STREAMS x >",
  "XAUTOCLAIM x g other 0 0 COUNT 5000",
  "XAUTOCLAIM x g c 0 500 COUNT 1000 JUSTID",
  "XGROUP DELCONSUMER x g c",
  "XTRIM x MAXLEN 10 DELREF",
])("refuses %s before it reads or writes", (line) => {
  const { readCount, writtenCount } = refusalOf(line);
  expect(readCount + writtenCount).toBeLessThan(40);
});

it.each(["LREM l 0 1", "SINTERSTORE d s s", "ZINTERSTORE d 2 z s", "SORT l BY weight:* STORE d"])(
  "refuses %s, whose size depends on what it reads, before it writes",
  (line) => {
    expect(refusalOf(line).writtenCount).toBeLessThan(40);
  },
);

it.each([
  "LPOP l 2001",
  "SPOP s 2000",
  "ZPOPMIN z 2000",
  "ZMOVE z twin MAX COUNT 1500",
  "ZMOVE z d BYSCORE 1 60",
  "SORT l ALPHA LIMIT 1990 1000 STORE d",
  "SORT z BY nosort LIMIT 0 10 STORE d",
  "SINTERSTORE d s few",
  "SDIFFSTORE d s s",
  "ZDIFFSTORE d 2 few z",
  "XREADGROUP GROUP behind c NOACK STREAMS x >",
  "XREADGROUP GROUP g c STREAMS trimmed 0",
  "XREADGROUP GROUP g other STREAMS x 0",
  "XREADGROUP GROUP g other CLAIM 5000 STREAMS x >",
  "XREADGROUP GROUP g other CLAIM 0 STREAMS trimmed >",
  "XAUTOCLAIM x g other 5000 0 COUNT 5000",
  "XAUTOCLAIM trimmed g other 0 0 COUNT 5000",
  "XTRIM trimmed MAXLEN 10 DELREF",
])("executes %s, which costs less than its size suggests", (line) => {
  refusalOf(line);
});

it("reports that SORT has met no number, though its result would not fit", () => {
  expect(attempt("SORT words STORE d", 3_000).reply).toContain("converted into double");
});
