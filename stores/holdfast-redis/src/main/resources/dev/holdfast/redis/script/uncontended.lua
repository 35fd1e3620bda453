-- Fast paths for locks and semaphores without waiters. Each returns the script's reply, or nil
-- without having changed anything; requests.lua then handles the operation.

-- A free lock has no record, so SET NX both tests and acquires it. If Redis is out of memory the
-- command fails, and the general path still answers existing holders and waiters.
local function tryAcquireExclusive(shard, record, request, about, bound)
  local sequence = nextSequence(shard)
  local result = sequence and redis.pcall('SET', record,
    encodeRecord(false, bound, sequence, request, shard.session, about), 'NX')
  if result and result.ok then
    addToIndex(shard, record, sequence)
    return 'granted ' .. sequence .. ' alone'
  end
end

local function tryAcquireShared(shard, record, queue, waiters, holders, request, about, bound,
    units)
  local sequence, needed = nextSequence(shard), tonumber(units)
  -- The queue counts twice: 0 means unused, 1 means sharers only.
  local existing = redis.call('EXISTS', waiters, queue, queue)
  if existing > 1 or not sequence or not needed then
    return nil
  end
  if existing == 1 then
    local fields = redis.call('HMGET', waiters, request, '#')
    if fields[1] then
      return nil
    end
    needed = needed + (fields[2] or 0)
  end

  local semaphore, fits = isSemaphore(shard.sessions, record), false
  if semaphore then
    fits = needed <= (decodePermits(redis.call('GET', record) or '') or 0)
  elseif existing == 1 then
    fits = needed <= LOCK_UNITS and redis.call('GET', record) == PLACEHOLDER
  else
    local result = redis.pcall('SET', record, PLACEHOLDER, 'NX')
    fits = result and result.ok
  end
  if not fits then
    return nil
  end

  local expiry = sessionDeadline(shard.entry)
  redis.call('ZADD', holders, bound ~= NO_BOUND and bound < expiry and bound or expiry, request)
  redis.call('HSET', waiters, request, encodeSharer(shard.session, sequence, units, bound, about),
    '#', existing == 0 and units or needed)
  addToIndex(shard, record, sequence)
  if existing == 1 then
    removeTtls(semaphore, record, queue, waiters, holders)
  end
  return 'shared ' .. sequence .. ' alone ' .. units
end

local function tryAcquire(shard, record, queue, waiters, holders, request, about, bound, units)
  if units == 'all' then
    return tryAcquireExclusive(shard, record, request, about, bound)
  end
  return tryAcquireShared(shard, record, queue, waiters, holders, request, about, bound, units)
end

-- Needs no clock: the record, whose value is `text`, proves that nobody else acquired the lock.
local function tryReleaseExclusive(shard, record, queue, waiters, holders, request, text)
  if recordNames(text, request, false) then
    -- The other keys exist only if an earlier record was lost. They must not outlive the index.
    redis.call('DEL', record, queue, waiters, holders)
    removeFromIndex(shard, record)
    return 'released free'
  end
end

-- Needs no clock either: a sharer's field is removed before its units are granted again.
local function tryReleaseShared(shard, record, queue, waiters, holders, request, text)
  local semaphore = isSemaphore(shard.sessions, record)
  if not semaphore and text ~= PLACEHOLDER or redis.call('EXISTS', queue) == 1 then
    return nil
  end
  local fields = redis.call('HMGET', waiters, request, '#')
  local sharer = decodeSharer(fields[1])
  if not sharer or sharer.session ~= shard.session or sharer.bound ~= NO_BOUND then
    return nil
  end
  local used = (fields[2] or 0) - sharer.units
  if used > 0 then
    redis.call('ZREM', holders, request)
    redis.call('HDEL', waiters, request)
    redis.call('HSET', waiters, '#', used)
    return 'released held'
  end
  deleteUnused(shard, semaphore, record, waiters, holders)
  return 'released free'
end
