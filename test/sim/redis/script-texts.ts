// The Lua sources that simulated clients run. Each text is a script, and the body of a function in
// a library.

import { createHash } from "node:crypto";

export interface ScriptText {
  readonly name: string;
  readonly body: string;
  readonly isReadOnly: boolean;
  readonly sha1: string;
}

const texts: ScriptText[] = [];

function script(name: string, isReadOnly: boolean, body: string): ScriptText {
  const sha1 = createHash("sha1").update(body).digest("hex");
  const text = { name, body, isReadOnly, sha1 };
  texts.push(text);
  return text;
}

const writing = (name: string, body: string): ScriptText => script(name, false, body);
const reading = (name: string, body: string): ScriptText => script(name, true, body);

export const getNumber: ScriptText = reading(
  "getNumber",
  "return tonumber(redis.call('GET', KEYS[1]) or 0)",
);

/** Adds one so many times, and returns each value. */
export const increment: ScriptText = writing(
  "increment",
  `local values = {}
for at = 1, ARGV[1] do
  values[at] = redis.call('INCR', KEYS[1])
end
return values`,
);

/** What it has done before its error stays done. */
export const incrementAndFail: ScriptText = writing(
  "incrementAndFail",
  `local value = redis.call('INCR', KEYS[1])
local reply = redis.pcall('LPUSH', KEYS[1], value)
error(reply.err .. ' at ' .. value)
redis.call('INCR', KEYS[1])`,
);

/** Adds one, then reads texts, each of which begins with the key of the next one. */
export const incrementAndFollow: ScriptText = writing(
  "incrementAndFollow",
  `local value, key, bytes = redis.call('INCR', KEYS[1]), KEYS[2], 0
while key ~= 'end' do
  local text = redis.call('GET', key)
  key, bytes = text:match('^%w+'), bytes + #text
end
return {value, bytes}`,
);

export const transfer: ScriptText = writing(
  "transfer",
  `redis.call('DECRBY', KEYS[1], ARGV[1])
return redis.call('INCRBY', KEYS[2], ARGV[1])`,
);

export const sum: ScriptText = reading(
  "sum",
  `local sum = 0
for _, key in ipairs(KEYS) do
  sum = sum + (redis.call('GET', key) or 0)
end
return sum`,
);

/** Writes only where the old value is the expected one. Returns the old one, '' for none. */
export const exchange: ScriptText = writing(
  "exchange",
  `local old = redis.call('GET', KEYS[1]) or ''
if old == ARGV[1] then
  redis.call('SET', KEYS[1], ARGV[2])
end
return old`,
);

/** As a lock is released: only by who holds it. */
export const release: ScriptText = writing(
  "release",
  `if redis.call('GET', KEYS[1]) == ARGV[1] then
  return redis.call('DEL', KEYS[1])
end
return 0`,
);

/** Moves an element from one queue to another, under a new name. Returns the old one. */
export const forward: ScriptText = writing(
  "forward",
  `local element = redis.call('RPOP', KEYS[1])
if element then
  redis.call('LPUSH', KEYS[2], ARGV[1])
end
return element`,
);

/** A library of all of them, and of a function that tells its version. */
export function libraryOf(version: string): string {
  const functions = texts.map(
    ({ name, body, isReadOnly }) =>
      `redis.register_function{function_name='${name}', callback=function(KEYS, ARGV)
${body}
end${isReadOnly ? ", flags={'no-writes'}" : ""}}`,
  );
  return `#!lua name=sim
redis.register_function{function_name='version', callback=function()
  return '${version}'
end, flags={'no-writes'}}
${functions.join("\n")}`;
}
