-- Acquire and release in the general case. request-lock-5.lua and release-lock-5.lua list the
-- replies.

-- Notifies the holder, or the sharers that expire first, that a request is waiting.
local function announceWaiter(lock, holder)
  if holder then
    if not holder.contended then
      setContended(lock.record, true)
    end
    notify(lock.shard, holder.session, 'wait ' .. holder.request)
  elseif not lock.semaphore then
    local requests, messages = redis.call('ZRANGE', lock.holders, 0, SHARERS_MAX - 1), {}
    local texts = #requests > 0 and redis.call('HMGET', lock.waiters, unpack(requests))
    for k, request in ipairs(requests) do
      local sharer = decodeSharer(texts[k])
      if sharer then
        messages[sharer.session] = (messages[sharer.session] or 'wait') .. ' ' .. request
      end
    end
    for session, message in pairs(messages) do
      notify(lock.shard, session, message)
    end
    lock.shard.examined = lock.shard.examined + #requests
  end
end

-- Queues a request, or finds its place. `holder` is the exclusive holder, if any, and `remaining`
-- the milliseconds until a lease can expire.
local function enqueue(lock, request, about, units, patience, holder, remaining)
  local shard, queue = lock.shard, lock.queue
  local tail = redis.call('ZREVRANGE', queue, '0', '0', 'WITHSCORES')
  local rank = tail[1] and redis.call('ZRANK', queue, request)
  if rank then
    retain(lock)
  elseif patience == 'once' then
    return 'refused'
  else
    rank = tail[1] and redis.call('ZCARD', queue) or 0
    redis.call('ZADD', queue, integer((tail[2] or 0) + 1), request)
    redis.call('HSET', lock.waiters, request,
      encodeWaiter(patience == 'fair', shard.session, timestamp(shard.now), units, about))
    -- An older client may hold the lock, and would hand it off without indexing it.
    addToIndex(shard, lock.record)
  end
  if holder and holder.capped then
    redis.call('HSET', shard.sessions, holder.session, holder.capped)
  end
  if rank == 0 then
    announceWaiter(lock, holder)
  end
  return string.format('queued %d %.0f', rank + 1, math.ceil(remaining))
end

-- For a lock with a live exclusive holder.
local function acquireHeld(lock, request, about, units, patience)
  local holder = lock.holder
  if holder.request == request then
    retain(lock)
    return 'granted ' .. holder.sequence .. (holder.contended and ' others' or ' alone')
  end
  return enqueue(lock, request, about, units, patience, holder, holder.remaining)
end

-- For any other lock, and for semaphores. Earlier waiters are served first.
local function acquireUnheld(lock, request, about, units, patience, bound)
  local shard = lock.shard
  if not nextSequence(shard) then
    return shard.grace and 'grace' or 'exhausted'
  end
  local sharer, field = readRequest(lock, request)
  local queued = field and not sharer and redis.call('ZSCORE', lock.queue, request)
  if sharer and not sharer.live then
    removeSharer(lock, request, sharer)
    sharer = nil
  end
  local impossible = not sharer
    and (lock.semaphore and not lock.text or (tonumber(units) or 0) > lock.capacity)
  local newcomer
  if impossible and queued then
    removeWaiter(lock, request)
  elseif not sharer and not queued and not impossible then
    -- If Redis is out of memory it rejects this first write, and with it the new request.
    redis.call('HSET', lock.waiters, '#', lock.used)
    lock.changed = true
    newcomer = {new = true, request = request, session = shard.session, entry = shard.entry,
      units = units, about = about, bound = bound}
  end

  local plan = handOff(lock, request, newcomer)
  local holder, others = plan.exclusive, plan.contended and ' others' or ' alone'
  for _, grant in ipairs(plan.shared) do
    sharer = grant.request == request and grant or sharer
  end
  if plan.more then
    return 'more'
  elseif holder and holder.request == request then
    return 'granted ' .. holder.sequence .. others
  elseif sharer then
    return 'shared ' .. sharer.sequence .. others .. ' ' .. sharer.units
  elseif impossible then
    return lock.text and 'too-large ' .. lock.capacity or 'not-set'
  end
  local expiry = holder and holder.expiry or plan.scan.soonest or sessionDeadline(shard.entry)
  return enqueue(lock, request, about, units, patience, holder, expiry - shard.now)
end

local function releaseRequest(lock, request)
  local found = lock.named and lock.named.request == request
  -- In a grace period, a lease that looks expired may have an extension to restore.
  local holder = not found and (lock.holder or lock.shard.grace and lock.named)
  if not found then
    local sharer = readRequest(lock, request)
    if sharer then
      removeSharer(lock, request, sharer)
      found = sharer.live
    else
      found = removeWaiter(lock, request)
    end
  end
  local answer = found and 'released ' or 'not-holding '
  if not lock.text and not lock.semaphore then
    return answer .. 'free'
  end
  if holder then
    if holder.contended and redis.call('EXISTS', lock.queue) == 0 then
      setContended(lock.record, false)
    end
    return answer .. 'held'
  end
  local plan = handOff(lock)
  return answer .. (plan.more and 'more' or (plan.exclusive or lock.used > 0) and 'held' or 'free')
end
