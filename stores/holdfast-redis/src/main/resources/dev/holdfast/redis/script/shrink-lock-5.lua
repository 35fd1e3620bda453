--[[
Lets a request that holds keep fewer units, and hands off the others: a writer becomes a reader, a
part of the permits is returned.

KEYS[1] sessions   the shard's session table
KEYS[2] record     the lock's exclusive holder, or the semaphore's permit count
KEYS[3] queue      the waiters in FIFO order
KEYS[4] waiters    details of the waiters and sharers
KEYS[5] holders    the sharers by expiry

ARGV[1] session    the caller's session
ARGV[2] epoch      number of the caller's connection, 1 or more
ARGV[3] request    the request's id
ARGV[4] kept       how many units it keeps, 1 or more

Returns 'shrunk'       it holds so many units, or held no more than that before
        'not-holding'  it does not hold, or its bound has passed
        'more'         it is shrunk, and there is more to hand off, call again
        'gone'         the session has ended
        'forgotten'    the server has lost the session
        'stale'        a newer connection has taken over

Complexity  O(log n) with n waiters and sharers, and O(log n) for each of 100 waiters and 1,000
            sharers at most that are granted or dead, or may have to give way
Called by   ShrinkLock
Keeps       Units only ever become fewer; sequence and bound stay. At no moment does the request
            hold nothing. Out of memory: the first command that writes is one that Redis allows.
Twice       Nothing is changed but what was left to hand off.
]]
local sessions, record, queue, waiters, holders = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5]
local session, epoch, request, kept = ARGV[1], ARGV[2], ARGV[3], tonumber(ARGV[4])

local shard = readShard(sessions, session)
local rejected = checkCaller(shard, epoch)
if rejected then
  return rejected
end
local lock = loadLock(shard, record, queue, waiters, holders, redis.call('GET', record))
local holder = heldBy(lock, request)
local grant = holder or not lock.named and readRequest(lock, request)
if holder then
  if kept >= lock.capacity then
    return 'shrunk'
  end
  grant.units, lock.used = lock.capacity, lock.capacity
elseif not grant or not grant.live then
  return 'not-holding'
end

if kept < grant.units then
  lock.used, lock.changed = lock.used - grant.units + kept, true
  grant.units = kept
  -- Redis allows this write when it is out of memory, and then those that follow.
  redis.call('PERSIST', sessions)
  writeSharer(lock, request, grant)
  -- A writer's minimum hold is downgraded with it.
  local id = 'hold:' .. grant.sequence
  local hold = holder and holder.contended and decodeWaiter(redis.call('HGET', waiters, id))
  if hold then
    redis.call('HSET', waiters, id, encodeWaiter(true, id, hold.since, kept, hold.about))
  end
end
return handOff(lock).more and 'more' or 'shrunk'
