--[[
Removes what dead sessions and expired leases have left of a lock or semaphore.

KEYS[1] sessions   the shard's session table
KEYS[2] record     the lock's exclusive holder, or the semaphore's permit count
KEYS[3] queue      the waiters in FIFO order
KEYS[4] waiters    details of the waiters and sharers
KEYS[5] holders    the sharers by expiry

Returns 'removed'  nobody holds or waits; its keys and its index entry are deleted
        'kept'     it is in use, and is due again in a minute; or a grace period is running
        'more'     many dead requests were removed, and it stays due

Complexity  O(log n) with n waiters and sharers, for each of 100 of them at most
Called by   SweepLock
Keeps       Live requests and the number of permits stay. Nothing is granted: waiters poll when a
            holder expires. Out of memory: the first write is one that Redis then still allows.
Twice       Another sample of the requests is checked.
]]
local sessions, record, queue, waiters, holders = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5]

local shard = readShard(sessions, '')
-- A lease that looks expired may have an extension to restore.
if shard.grace then
  return 'kept'
end
local lock = loadLock(shard, record, queue, waiters, holders, redis.call('GET', record))
local sample = redis.call('HRANDFIELD', waiters, 100, 'WITHVALUES')
local complete, live, dead, used, freed = #sample < 200, lock.holder, {}, 0, 0
for i = 1, #sample, 2 do
  if sample[i] ~= '#' then
    local sharer, waiter = loadSharer(shard, sample[i + 1]), decodeWaiter(sample[i + 1])
    local units = sharer and sharer.units or 0
    if sharer and sharer.live or waiter and liveSession(shard, waiter.session) then
      live, used = true, used + units
    else
      dead[#dead + 1], freed = sample[i], freed + units
    end
  end
end

if complete and not live then
  redis.call('UNLINK', queue, waiters, holders)
  if not lock.semaphore then
    redis.call('DEL', record)
  end
  removeFromIndex(shard, record)
  return 'removed'
end
if #dead > 0 then
  if not complete then
    used = (redis.call('HGET', waiters, '#') or 0) - freed
  end
  redis.call('ZREM', queue, unpack(dead))
  redis.call('ZREM', holders, unpack(dead))
  if used > 0 then
    redis.call('HSET', waiters, '#', string.format('%.0f', used))
  else
    redis.call('HDEL', waiters, '#')
  end
  redis.call('HDEL', waiters, unpack(dead))
end
if #dead >= 50 then
  return 'more'
end
retain(lock)
return 'kept'
