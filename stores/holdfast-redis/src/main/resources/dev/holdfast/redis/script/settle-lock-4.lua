--[[
Bounds the lease of a request that was granted through the queue.

KEYS[1] sessions   the shard's session table
KEYS[2] record     the lock's exclusive holder, or the semaphore's permit count
KEYS[3] waiters    details of the waiters and sharers
KEYS[4] holders    the sharers by expiry

ARGV[1] session    the caller's session
ARGV[2] epoch      number of the caller's connection, 1 or more
ARGV[3] request    the request's id
ARGV[4] lease      milliseconds that the lease lasts from now, 1 or more

Returns 'settled'      the request holds, and its lease is bounded
        'not-holding'  it does not hold, or its bound has passed
        'gone'         the session has ended
        'forgotten'    the server has lost the session
        'stale'        a newer connection has taken over

Complexity  O(1); O(log n) with n sharers
Called by   SettleLock
Keeps       S3: the bound is set once, from the arrival of the call, and never moved.
Twice       The bound stays that of the first call.
]]
local sessions, record, waiters, holders = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local session, epoch, request, lease = ARGV[1], ARGV[2], ARGV[3], ARGV[4]

local shard = readShard(sessions, session)
local rejected = checkCaller(shard, epoch)
if rejected then
  return rejected
end
local lock = loadLock(shard, record, nil, waiters, holders, redis.call('GET', record))
local holder, bound = heldBy(lock, request), leaseBound(shard, lease)
if holder then
  -- Redis allows this write when it is out of memory, and then those that follow.
  redis.call('PERSIST', record)
  if holder.bound == NO_BOUND then
    holder.bound = bound
    writeHolder(record, holder)
  end
  return 'settled'
end

local sharer = readRequest(lock, request)
if not sharer or not sharer.live then
  return 'not-holding'
end
if sharer.bound == NO_BOUND then
  sharer.bound, sharer.expiry = bound, math.min(sharer.expiry, tonumber(bound))
  redis.call('PERSIST', sessions)
  writeSharer(lock, request, sharer)
end
return 'settled'
