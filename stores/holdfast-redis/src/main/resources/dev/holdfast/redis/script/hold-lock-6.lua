--[[
Sets, replaces or removes the minimum hold of a granted request: a fair waiter at the head of the
queue, with a session of its own that nobody renews. Both are named hold:SEQUENCE. The scripts of
every version hand the lock to it when the holder releases or dies.

KEYS[1] sessions      the shard's session table
KEYS[2] record        the lock's exclusive holder
KEYS[3] queue         the waiters in FIFO order
KEYS[4] waiters       details of the waiters and sharers
KEYS[5] holders       the sharers by expiry
KEYS[6] descriptions  the client of each session

ARGV[1] session       the caller's session
ARGV[2] epoch         number of the caller's connection, 1 or more
ARGV[3] request       the request's id
ARGV[4] holdMillis    milliseconds from now, 0 to remove the minimum hold

Returns 'stored'       the minimum hold is set or removed
        'not-holding'  the request does not hold the lock
        'gone'         the session has ended
        'forgotten'    the server has lost the session
        'stale'        a newer connection has taken over

Complexity  O(log n) with n waiters
Called by   HoldLock
Keeps       The holder's own lease is not changed.
            Out of memory: the first write is one that Redis then still allows.
Twice       The time counts from the second call.
]]
local sessions, record, queue, waiters, holders = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5]
local descriptions = KEYS[6]
local session, epoch, request, holdMillis = ARGV[1], ARGV[2], ARGV[3], tonumber(ARGV[4])

local shard = readShard(sessions, session)
local rejected = checkCaller(shard, epoch)
if rejected then
  return rejected
end
local lock = loadLock(shard, record, queue, waiters, holders, redis.call('GET', record))
local grant = heldBy(lock, request)
if not grant then
  grant = lock.text and not lock.named and readRequest(lock, request)
  if not grant or not grant.live then
    return 'not-holding'
  end
end

local hold = 'hold:' .. grant.sequence
if holdMillis == 0 then
  redis.call('HDEL', sessions, hold)
  redis.call('HDEL', descriptions, hold)
  return 'stored'
end
local exists = redis.call('HGET', waiters, hold)
local description = redis.call('HGET', descriptions, session) or ''
retain(lock)
redis.call('HSET', sessions, hold,
  encodeSession(math.ceil(shard.now) + holdMillis, holdMillis + 1, '1'))
redis.call('HSET', descriptions, hold, description)
if not exists then
  -- Arrivals are numbered from 1.
  redis.call('ZADD', queue, '0', hold)
  redis.call('HSET', waiters, hold,
    encodeWaiter(true, hold, timestamp(shard.now), grant.units or 'all', grant.about))
  setContended(record, true)
end
return 'stored'
