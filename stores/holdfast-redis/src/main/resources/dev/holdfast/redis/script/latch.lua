-- Count-down latches. The record is ROUND FROM COUNT REQUEST.

-- Returns the last `round` (0 if none), the first round of its unbroken series (`from`), the
-- request that began it (`setter`) and the remaining `count`.
local function readLatch(latch, counted)
  local text = redis.call('GET', latch)
  if not text then
    return {round = 0, from = 0, count = 0}
  end
  local round, from, count, setter = string.match(text, '^(%d+) (%d+) (%d+) (%S+)$')
  return {round = round, from = from, count = count - redis.call('SCARD', counted), setter = setter}
end

local function writeLatch(latch, state)
  redis.call('SET', latch,
    string.format('%s %s %016.0f %s', state.round, state.from, state.count, state.setter))
end

local function describeLatch(state)
  return string.format('%.0f %.0f %.0f', state.round, state.from, state.count)
end

-- Indexes a finished round one day ahead, so that the sweep keeps it for clients that missed its
-- end. The entry names the round, because older clients begin rounds without updating it.
local function retainRound(shard, latch, round)
  redis.call('HSET', shard.sessions, latch,
    string.format('9%016.0f %s', shard.clock + 86400000000, round))
end

-- Returns the time and round that retainRound has stored, or nil.
local function retainedRound(shard, latch)
  return string.match(redis.call('HGET', shard.sessions, latch) or '', '^9(%d+) (%d+)$')
end

-- Notifies and removes up to 500 waiters. Returns whether others remain.
local function notifyLatchWaiters(shard, awaiting, round, outcome)
  local sample = redis.call('HRANDFIELD', awaiting, 500, 'WITHVALUES')
  for i = 1, #sample, 2 do
    local request, session = sample[i], sample[i + 1]
    redis.call('HDEL', awaiting, request)
    if liveSession(shard, session) then
      notify(shard, session, 'latch ' .. request .. ' ' .. round .. ' ' .. outcome)
    end
  end
  return redis.call('EXISTS', awaiting) == 1
end

-- Removes the dead waiters in a random sample. Returns their number.
local function pruneLatchWaiters(shard, awaiting, size)
  local sample, removed = redis.call('HRANDFIELD', awaiting, size, 'WITHVALUES'), 0
  for i = 1, #sample, 2 do
    if not liveSession(shard, sample[i + 1]) then
      removed = removed + redis.call('HDEL', awaiting, sample[i])
    end
  end
  return removed
end
