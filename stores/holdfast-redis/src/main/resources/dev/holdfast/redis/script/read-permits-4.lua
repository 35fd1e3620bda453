--[[
Reads how many permits a semaphore has and how many are free. Changes nothing.

KEYS[1] sessions   the shard's session table
KEYS[2] record     how many permits the semaphore has
KEYS[3] waiters    details of the waiters and sharers
KEYS[4] holders    the sharers by expiry

Returns 'permits PERMITS FREE'  so many there are, and so many are free; fewer than 0 when more are
                                held than there are
        'not-set'               no permits are set

Complexity  O(log n) with n sharers, and O(1) for each of 1,000 at most
Called by   ReadPermits
Keeps       What a dead session holds is free, unless 1,000 sharers end before it.
Twice       Nothing is ever changed.
]]
local sessions, record, waiters, holders = KEYS[1], KEYS[2], KEYS[3], KEYS[4]

local shard = newShard(sessions)
local lock = loadLock(shard, record, nil, waiters, holders, redis.call('GET', record))
if not lock.text then
  return 'not-set'
end
lock.used = tonumber(redis.call('HGET', waiters, '#') or 0)
findDeadSharers(lock, newScan())
return string.format('permits %.0f %.0f', lock.capacity, lock.capacity - lock.used)
