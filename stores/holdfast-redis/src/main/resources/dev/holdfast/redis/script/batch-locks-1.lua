--[[
Runs several calls of request-lock and release-lock in order, with one session check, one reading of
the clock and one update of the index.

KEYS[1] sessions   the shard's session table
Further ones       four for each operation: record, queue, waiters, holders

ARGV[1] session    the caller's session
ARGV[2] epoch      number of the caller's connection, 1 or more
ARGV[3] sizes      a digit for each operation, its number of arguments: 1 for a release
Further ones       the arguments of each operation's own script, from the request on

Returns a list: the replies in order. An operation whose reply is empty or missing must be sent on
        its own, which also reports its error, if any

Complexity  O(n) with n operations; only releases run after examining 1,000 waiters and sharers
Called by   BatchLocks
Keeps       An error affects only its operation. Out of memory, only releases run: after their
            writes, Redis would no longer reject new requests.
Twice       Every operation is idempotent.
]]
local sessions = KEYS[1]
local session, epoch, sizes = ARGV[1], ARGV[2], ARGV[3]

local shard = readShard(sessions, session)
if checkCaller(shard, epoch) then
  return {}
end
-- Changes nothing, but fails if Redis rejects writes.
local writable = redis.pcall('HSET', sessions, session, shard.entry) == 0
shard.deferred = writable and {}

-- Runs the remaining operations until one returns no reply. Returns whether all are finished.
local replies, from, zero = {}, 4, string.byte('0')
local function run(acquire, release)
  for k = #replies + 1, #sizes do
    local size, ok, reply = string.byte(sizes, k) - zero, false, nil
    -- A postponed release would be overtaken by the next call, which may close the session.
    if size == 1 or writable and shard.examined < 1000 then
      local record, queue, waiters, holders = unpack(KEYS, 4 * k - 2, 4 * k + 1)
      local request, about, units, patience, duration = unpack(ARGV, from, from + size - 1)
      ok, reply = pcall(size == 1 and release or acquire, record, queue, waiters, holders, request,
        about, duration and leaseBound(shard, duration) or NO_BOUND, units or 'all', patience)
    end
    if ok and not reply then
      return false
    end
    replies[k], from = ok and reply or '', from + size
  end
  if writable then
    writeDeferred(shard)
  end
  return true
end

local function acquireFast(record, queue, waiters, holders, request, about, bound, units)
  return tryAcquire(shard, record, queue, waiters, holders, request, about, bound, units)
end

local function releaseFast(record, queue, waiters, holders, request)
  local text = redis.call('GET', record)
  return tryReleaseExclusive(shard, record, queue, waiters, holders, request, text)
    or tryReleaseShared(shard, record, queue, waiters, holders, request, text), text
end

-- An uncontended batch returns before the closures of the general path are created.
if run(acquireFast, releaseFast) then
  return replies
end

local function acquireAny(record, queue, waiters, holders, request, about, bound, units, patience)
  local reply = acquireFast(record, queue, waiters, holders, request, about, bound, units)
  if reply then
    return reply
  end
  local lock = loadLock(shard, record, queue, waiters, holders, redis.call('GET', record))
  return lock.holder and acquireHeld(lock, request, about, units, patience)
    or acquireUnheld(lock, request, about, units, patience, bound)
end

local function releaseAny(record, queue, waiters, holders, request)
  local reply, text = releaseFast(record, queue, waiters, holders, request)
  return reply or tryHandOffExclusive(shard, record, queue, waiters, request, text)
    or releaseRequest(loadLock(shard, record, queue, waiters, holders, text), request)
end

run(acquireAny, releaseAny)
return replies
