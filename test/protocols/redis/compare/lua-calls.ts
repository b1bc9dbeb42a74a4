// Random calls of the functions that scripts find, with arguments of the right kind and of others.

import type { SeededRng } from "../../../../src/base/index.ts";

const numbers =
  "0 1 2 3 -1 -2 7 14 255 256 65536 1.5 -1.5 2.5 0.1 1e10 2147483647 -2147483648".split(" ");
const longs = "2^31 2^32 1700000000000 -1700000000000 2^51 1e15 -2^31-1 '4294967297'".split(" ");
const shortTexts = [
  ...["", "a", "abc", "a b", "hello world", "A\\0b", "\\255\\254", "a,b,,c", "x=1, y=22", "(a(b))"],
  ...["1", "2", "12", "-3", "1.5", " 4 ", "0x10", "1e2", "12a"],
].map((text) => `'${text}'`);
const texts = [...shortTexts, "'1700000000000'"];
const others = ["nil", "true", "false", "cjson.null", "{}", "type"];
const tables = [
  ...["{}", "{1,2,3}", "{'a','b'}", "{a=1}", "{1,nil,3}", "{{1},{a={}}}", "{3,1,2}", "{[20]=1}"],
  ...["{1.5,-1,1e10,true,false}", "{[1.5]=1}", "{['1']='x'}", "{'a/b\\n\\0'}", "{cjson.null}"],
];

function quoted(...each: readonly string[]): string[] {
  return each.map((text) => `[==[${text}]==]`);
}

const values: Readonly<Record<string, readonly string[]>> = {
  number: [...numbers, ...longs],
  long: [...numbers, ...longs, "2^53", "2^63", "-2^63", "1e19", "-0.5"],
  position: ["1", "2", "-1", "-2", "0", ...longs],
  digits: quoted(
    ...[
      "0",
      "ff",
      "0xFF",
      "0x1ffffffffff",
      "zz",
      "-1",
      "+17",
      " 101 ",
      "1 1",
      "ffffffff",
      "100000000",
      "-0",
    ],
    ...[
      "a94a8fe5ccb1",
      "ffffffffffffffff",
      "1".repeat(70),
      `${"0".repeat(70)}1`,
      `-${"7".repeat(30)}`,
    ],
  ),
  base: ["2", "8", "10", "16", "36", "'16'", "1", "37", "nil"],
  small: ["0", "1", "2", "3", "5", "-1", "-2", "-9", "1.5", "'2'"],
  text: texts,
  table: tables,
  any: [...numbers, ...texts, ...tables, ...others],
  pattern: quoted(
    ...["a", ".", "%d+", "(%a+)", "^a", "c$", "(%w+)=(%w+)", "[^,]*", "%b()", "()b()", "%s*"],
    ...["a-b", "%f[%w]%w+", "(a)%1", "[a-c]+", "", "%", "[", "(", "%z", "%.", "1", "(.-),"],
  ),
  replacement: [
    ...quoted("x", "%0%0", "%1", "%2", "%%", "x%", ""),
    "7",
    "{a='A',b=false}",
    "string.upper",
    "cjson.null",
  ],
  format: quoted(
    ...[
      "%d",
      "%5d|%-5d",
      "%s",
      "%q",
      "%x",
      "%X",
      "%o",
      "%c",
      "%5.2f",
      "%g",
      "%e",
      "%i",
      "%u",
      "%%",
    ],
    ...["%#x", "%#22X", "%#o", "%#.20o", "%020d", "%-020d|", "% d", "%+.18d", "%#020x", "%%%d%%%x"],
    ...["%.14g", "%.17g", "%.0f", "%010d", "%+d", "%.3s", "%10s", "%s:%s", "%z", "%", "%.f"],
  ),
  layout: quoted(
    ...["d", "f", "b", "B", "h", ">H", "i", "<I", "i3", "L", "l", ">l", "s", "c2", "c0", "x", "T"],
    ...["dLc0", "Lc0", "Bc0I", "fI", "c1c0", "!4bi", "!bd", "Lc0Lc0", ">I2s", " b", "=b"],
  ),
  json: quoted(
    ...["1", "-0", "1.0", "1e3", "01", "0x10", "nan", "Infinity", "null", "true", "", " [] ", "{}"],
    ...[
      '"a\\u00e9\\n"',
      '"\\ud83d\\ude00"',
      '"\\ud83d"',
      '{"a":[1,null,{"b":2}]}',
      "[1,]",
      '{"a"}',
    ],
    ...[".5", "-.5", "+.5", '"\\ude00"', `0.${"0".repeat(500)}1e500`],
    ...["[1] x", "12345678901234567890", "+1", "1.", '"\\x"', '{"1":2}', '"a\tb"'],
  ),
};

/** A word in angle brackets is drawn from `values`; without "!" now and then from others. */
const calls = [
  "struct.pack(<layout>, <number>, <small>, <text>)",
  "struct.pack(<layout>, <small>, <text>, <number>, <text>)",
  "struct.pack(<layout>, <text>, <text>, <text>)",
  "struct.unpack(<layout!>, '\\2\\0\\0\\0\\0\\0\\0\\0ab\\0\\0\\0\\0\\0\\0\\0\\0\\0' .. <text>, <small>)",
  "struct.unpack(<layout!>, <text>)",
  "struct.size(<layout!>)",
  ..."tobit bnot bswap tohex".split(" ").map((name) => `bit.${name}(<number>)`),
  ..."band bor bxor lshift rshift arshift rol ror tohex"
    .split(" ")
    .map((name) => `bit.${name}(<number>, <small>)`),
  "cjson.encode(<any>)",
  "cjson.encode({<any>, <table>})",
  "cjson.decode(<json>)",
  "cjson.decode(<json!> .. '\\0' .. <text!>)",
  "cmsgpack.pack(<any>, <table>)",
  "cmsgpack.unpack(cmsgpack.pack(<any>, <table>))",
  "cmsgpack.unpack(<text>)",
  "cmsgpack.unpack_one(cmsgpack.pack(1, 'a', 3), <small>)",
  "cmsgpack.unpack_limit(cmsgpack.pack(1, 'a', 3), <small>, <small>)",
  "string.find(<text>, <pattern!>, <small>)",
  "string.find(<text>, <text>, <small>, <any>)",
  "string.find(<text!> .. 'long start' .. <text!>, 'long start' .. <text!>, <small>, true)",
  "string.match(<text>, <pattern!>, <small>)",
  "string.gsub(<text>, <pattern!>, <replacement!>, <small>)",
  "string.gmatch(<text>, <pattern!>)()",
  "string.find(('a1, '):rep(20) .. <text!>, <pattern!>, 78 + <small!>)",
  "string.gsub(('a1, '):rep(20) .. <text!>, <pattern!>, <replacement!>)",
  "string.format(<format>, <long>, <long>)",
  "string.format(<format>, <small>, <text>)",
  "string.format(<format>, <text>, <small>)",
  "string.rep(<text>, <small>)",
  ..."sub byte".split(" ").map((name) => `string.${name}(<text>, <position>, <position>)`),
  ..."len lower upper reverse".split(" ").map((name) => `string.${name}(<text>)`),
  "string.char(<small>, <small>)",
  "table.concat(<table>, <text>, <small>, <small>)",
  "(function(t, ...) table.insert(t, ...) return t end)(<table>, <small>, <text>)",
  "(function(t, ...) return table.remove(t, ...), t end)(<table>, <small>)",
  "(function(t) table.sort(t) return t end)(<table>)",
  ..."getn maxn".split(" ").map((name) => `table.${name}(<table>)`),
  "unpack(<table>, <small>, <small>)",
  "select(<small>, <text>, <text>)",
  "tonumber(<text>)",
  "tonumber(<digits>, <base>)",
  "tostring(<number> / <number>)",
  "<text> + <number>",
  ..."floor ceil abs modf frexp".split(" ").map((name) => `math.${name}(<number>)`),
  ..."fmod mod min max ldexp".split(" ").map((name) => `math.${name}(<number>, <small>)`),
  "math.random(<small>, <small>) ~= nil",
  "redis.sha1hex(<text>)",
  "redis.log(<small>, <text>)",
  "redis.setresp(<small>)",
];

/** Writes all results of a call as text, or that it has failed: the words of errors differ. */
const describe = `
local function shown(value)
  if type(value) == 'number' then
    return value ~= value and 'nan' or string.format('%.17g', value)
  elseif type(value) == 'table' then
    local parts = {}
    for key, each in pairs(value) do parts[#parts + 1] = shown(key) .. '=' .. shown(each) end
    table.sort(parts)
    return '{' .. table.concat(parts, ',') .. '}'
  end
  return type(value) == 'string' and '"' .. value .. '"'
    or type(value) == 'boolean' and tostring(value) or type(value)
end
local function describe(isDone, ...)
  return isDone and select('#', ...) .. shown({...}) or 'failed'
end
`;

export function drawLuaCall(rng: SeededRng): string {
  const oneOf = (choices: readonly string[]): string =>
    choices[rng.below(choices.length)] as string;
  let template = oneOf(calls);
  while (rng.below(4) === 0) {
    template = template.replace(/, <\w+>\)$/, ")");
  }
  return template.replaceAll(/<(\w+)(!?)>/g, (_, kind: string, isFixed: string) => {
    const isRight = isFixed === "!" || rng.below(8) > 0;
    return oneOf(
      isRight ? (values[kind] as readonly string[]) : [...shortTexts, ...others, ...others],
    );
  });
}

/** Answers a text for each call. */
export function scriptOf(drawn: readonly string[]): string {
  const results = drawn.map((call) => `describe(pcall(function() return ${call} end))`);
  return `${describe}return {${results.join(",\n")}}`;
}
