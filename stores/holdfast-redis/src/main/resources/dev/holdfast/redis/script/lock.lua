-- The state of one lock or semaphore. A `lock` has its shard, its four keys, and:
--   text       the value of its record, or false
--   semaphore  whether it is one
--   capacity   all units of a lock, or the permits of a semaphore (0 if not set)
--   named      the exclusive holder that the record names, live or not
--   holder     the same if it is live, with `expiry`, `remaining` and `capped` (see cappedSession)
--   used       units of sharers, including dead ones not yet found; set by readRequest
--   changed    whether `used` must be written

local LOCK_UNITS = 2147483647

local function loadLock(shard, record, queue, waiters, holders, text)
  local lock = {shard = shard, record = record, queue = queue, waiters = waiters, holders = holders,
    text = text, semaphore = isSemaphore(shard.sessions, record), capacity = LOCK_UNITS, used = 0}
  if lock.semaphore then
    lock.capacity = decodePermits(text or '') or 0
  elseif text and text ~= PLACEHOLDER then
    local named = decodeRecord(text) or error('the value of ' .. record .. ' is not a lock record')
    local entry = liveSession(shard, named.session)
    named.capped, named.expiry = cappedSession(shard, entry), leaseExpiry(entry, named.bound)
    named.remaining = named.expiry - shard.now
    if named.capped then
      named.remaining = math.min(named.remaining, sessionTtl(entry))
    end
    lock.named, lock.holder = named, named.remaining > 0 and named
  end
  return lock
end

-- Returns the live exclusive holder if it is this request.
local function heldBy(lock, request)
  return lock.holder and lock.holder.request == request and lock.holder
end

-- Like decodeSharer, and adds `expiry` and `live`.
local function loadSharer(shard, text)
  local sharer = decodeSharer(text)
  if sharer then
    sharer.expiry = leaseExpiry(liveSession(shard, sharer.session), sharer.bound)
    sharer.live = sharer.expiry > shard.now
  end
  return sharer
end

-- Sets lock.used. Returns the request as a sharer, or nil, and its field, or false.
local function readRequest(lock, request)
  local fields = redis.call('HMGET', lock.waiters, request, '#')
  lock.used = tonumber(fields[2] or 0)
  return loadSharer(lock.shard, fields[1]), fields[1]
end

local function writeHolder(record, holder)
  redis.call('SET', record, encodeRecord(holder.contended, holder.bound, holder.sequence,
    holder.request, holder.session, holder.about))
end

local function writeSharer(lock, request, sharer)
  redis.call('ZADD', lock.holders, integer(sharer.expiry), request)
  redis.call('HSET', lock.waiters, request,
    encodeSharer(sharer.session, sharer.sequence, sharer.units, sharer.bound, sharer.about))
end

-- Moves the end of a holder's lease time later. Returns the reply of extend-lock.
local function extendLease(shard, record, waiters, holders, request, lease)
  local lock = loadLock(shard, record, nil, waiters, holders, redis.call('GET', record))
  local holder, bound = heldBy(lock, request), leaseBound(shard, lease)
  if holder then
    -- Redis allows this write when it is out of memory, and then those that follow.
    redis.call('PERSIST', record)
    if tonumber(holder.bound) < tonumber(bound) then
      holder.bound = bound
      writeHolder(record, holder)
    end
    return 'stored'
  end

  local sharer = readRequest(lock, request)
  if not sharer or not sharer.live then
    return 'not-holding'
  end
  if tonumber(sharer.bound) < tonumber(bound) then
    sharer.bound, sharer.expiry = bound, leaseExpiry(liveSession(shard, sharer.session), bound)
    redis.call('PERSIST', shard.sessions)
    writeSharer(lock, request, sharer)
  end
  return 'stored'
end

local function removeSharer(lock, request, sharer)
  redis.call('ZREM', lock.holders, request)
  redis.call('HDEL', lock.waiters, request)
  lock.used, lock.changed = lock.used - sharer.units, true
end

-- Returns whether the request was queued.
local function removeWaiter(lock, request)
  local queued = redis.call('ZREM', lock.queue, request) == 1
  if queued then
    redis.call('HDEL', lock.waiters, request)
  end
  return queued
end

-- Keys that release 0.1 has left have a TTL, which would also end the holders that join them. The
-- queue and the holders have one only together with the waiters.
local function removeTtls(semaphore, record, queue, waiters, holders)
  if not semaphore then
    redis.call('PERSIST', record)
  end
  if redis.call('PERSIST', waiters) == 1 then
    redis.call('PERSIST', queue)
    redis.call('PERSIST', holders)
  end
end

-- For a lock that stays in use. Redis allows the first write even when it is out of memory.
local function retain(lock)
  removeTtls(lock.semaphore, lock.record, lock.queue, lock.waiters, lock.holders)
  addToIndex(lock.shard, lock.record)
end

-- For a lock without holders and waiters. A semaphore keeps its permit count.
local function deleteUnused(shard, semaphore, record, waiters, holders)
  if semaphore then
    redis.call('DEL', waiters, holders)
  else
    redis.call('DEL', record, waiters, holders)
  end
  removeFromIndex(shard, record)
end
