// What is set up in Lua before any script: which globals there are, what protects them, and how
// errors get the line where they arose.
//
// The chunk gets a table with the functions of the host. It returns the handler for errors, the
// table in which KEYS and ARGV are set, that of the functions which a library registers, the
// metatable whose __index says what globals there are, and those for a library that is loaded.

import { utf8 } from "../../../base/index.ts";

/**
 * Addresses and error texts depend on every byte of this, so a change needs a feature level. That
 * is why some functions are defined twice.
 */
export const prelude: Uint8Array = utf8(`
local host = ...
local getinfo, error, type, tostring = debug.getinfo, error, type, tostring
local setmetatable, rawset, byte = setmetatable, rawset, string.byte

-- Errors become tables that tell the place.
local function describe(err)
  local level = 2
  local at = getinfo(level, "Sl")
  while at and (at.what == "C" or at.source == "=prelude") do
    level = level + 1
    at = getinfo(level, "Sl")
  end
  if type(err) ~= "table" then
    err = { err = "ERR " .. tostring(err) }
  end
  if at then
    err.source = at.source
    err.line = at.currentline
  end
  return err
end

local function missing(_, name)
  error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2)
end

local protected = setmetatable({}, { __mode = "k" })
local function refuse()
  error("Attempt to modify a readonly table", 2)
end

-- An empty table in front of the real one: nothing can be changed in it.
local function readonly(content)
  local front = setmetatable({}, { __index = content, __newindex = refuse })
  protected[front] = true
  return front
end

local redis = host.redis
redis.LOG_DEBUG, redis.LOG_VERBOSE, redis.LOG_NOTICE, redis.LOG_WARNING = 0, 1, 2, 3
redis.REPL_NONE, redis.REPL_AOF, redis.REPL_SLAVE = 0, 1, 2
redis.REPL_REPLICA, redis.REPL_ALL = 2, 3
redis.REDIS_VERSION, redis.REDIS_VERSION_NUM = host.version, host.versionNumber

math.random, math.randomseed = host.random, host.randomseed

-- Each coroutine may run for a while before its steps are counted.
local charge, create, wrap = host.charge, coroutine.create, coroutine.wrap
coroutine.create = function(body) charge() return create(body) end
coroutine.wrap = function(body) charge() return wrap(body) end

-- Those of the host have a bound on their work.
for name, body in pairs(host.string) do
  string[name] = body
end
string.gfind, string.nextMatch = nil, nil
local nextMatch = host.string.nextMatch
string.gmatch = function(text, pattern)
  local at = 0
  local function take(following, ...)
    at = following
    return ...
  end
  return function()
    if at then
      return take(nextMatch(text, pattern, at))
    end
  end
end
local insert, remove, count = table.insert, table.remove, select
table.insert = function(target, ...)
  if count("#", ...) > 1 then charge(#target) end
  return insert(target, ...)
end
table.remove = function(target, ...)
  if count("#", ...) > 0 then charge(#target) end
  return remove(target, ...)
end
-- Each call is charged as a whole collection. How often there are others stays as it is.
local collect = collectgarbage
local function collectgarbage(option, ...)
  charge(collect("count") * 64)
  if option == "setpause" or option == "setstepmul" then
    return 200
  end
  return collect(option, ...)
end

local loadstring, getmetatable, concat = loadstring, getmetatable, table.concat
-- No newproxy: what it makes can have a finalizer, whose steps are not counted.
local globals = {
  _VERSION = _VERSION, assert = assert, collectgarbage = collectgarbage, error = error,
  gcinfo = gcinfo, getfenv = getfenv, ipairs = ipairs, next = next,
  pairs = pairs, pcall = pcall, rawequal = rawequal, rawget = rawget,
  select = select, setfenv = setfenv, tonumber = tonumber, tostring = tostring, type = type,
  unpack = unpack, xpcall = xpcall,
  coroutine = coroutine, math = readonly(math), string = readonly(string), table = readonly(table),
  redis = readonly(redis), cjson = readonly(host.cjson), cmsgpack = readonly(host.cmsgpack),
  bit = readonly(host.bit), struct = readonly(host.struct),
  loadstring = function(text, name)
    if type(text) == "string" and byte(text) == 27 then
      return nil, "compiled code is not accepted"
    end
    return loadstring(text, name)
  end,
  rawset = function(target, key, value)
    if protected[target] then refuse() end
    return rawset(target, key, value)
  end,
  getmetatable = function(target)
    local metatable = getmetatable(target)
    return protected[target] and readonly(metatable) or metatable
  end,
  setmetatable = function(target, metatable)
    if protected[target] then refuse() end
    return setmetatable(target, metatable)
  end,
}
globals.load = function(read, name)
  local parts = {}
  repeat
    local part = read()
    parts[#parts + 1] = part
  until part == nil or part == ""
  return globals.loadstring(concat(parts), name or "=(load)")
end
setmetatable(globals, { __index = missing })
globals._G = readonly(globals)
setfenv(0, globals._G)

-- While a library is loaded it sees nothing but this.
local callbacks = {}
local register = host.register
local function keep(name, callback, bytes)
  charge(500 + bytes)
  callbacks[name] = callback
end
local library = {
  register_function = function(...) keep(register(...)) end,
  log = redis.log, LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3,
  REDIS_VERSION = host.version, REDIS_VERSION_NUM = host.versionNumber,
}
local visible = { redis = readonly(setmetatable(library, { __index = missing })) }
setmetatable(visible, { __index = missing })
local visibility = getmetatable(globals._G)

local pcall, pairs, rawget = pcall, pairs, rawget

-- redis.call raises a table, of which scripts expect the text.
local function outcome(isDone, ...)
  local text = not isDone and type((...)) == "table" and rawget((...), "err")
  if type(text) == "string" or type(text) == "number" then
    return false, text
  end
  return isDone, ...
end
globals.pcall = function(...) return outcome(pcall(...)) end

local function contentOf(target, callee)
  if type(target) ~= "table" then
    error("bad argument #1 to '" .. callee .. "' (table expected, got " .. type(target) .. ")", 3)
  end
  return protected[target] and getmetatable(target).__index or target
end
globals.pairs = function(target) return pairs(contentOf(target, "pairs")) end
globals.rawget = function(target, ...) return rawget(contentOf(target, "rawget"), ...) end

string.gfind = string.gmatch
globals.os = readonly({ clock = host.clock })
-- Valkey's name.
globals.server, visible.server = globals.redis, visible.redis

local tonumber = tonumber
local function chargeBehind(target, position, first)
  if type(position) == "string" then position = tonumber(position) end
  local isMoving = type(position) == "number" and type(target) == "table"
  if isMoving and position >= first and position < #target then
    charge(#target - position)
  end
end
table.insert = function(target, ...)
  if count("#", ...) > 1 then chargeBehind(target, (...), -1 / 0) end
  return insert(target, ...)
end
table.remove = function(target, position)
  if position then chargeBehind(target, position, 1) end
  return remove(target, position)
end

-- getfenv would give scripts the globals of the functions above, debug among them.
local all = _G
for name in pairs(all) do all[name] = nil end
return describe, globals, callbacks, visibility, visible
`);
