--[[
Ends a minimum hold for an operator, and hands the lock off if nothing else holds it.

KEYS[1] sessions      the shard's session table
KEYS[2] record        the lock's exclusive holder
KEYS[3] queue         the waiters in FIFO order
KEYS[4] waiters       details of the waiters and sharers
KEYS[5] holders       the sharers by expiry
KEYS[6] descriptions  the client of each session

ARGV[1] hold          the id of the minimum hold: hold:SEQUENCE

Returns 'ended'  it was in force, and is removed
        'none'   this lock has no such minimum hold

Complexity  O(1) without such a hold, otherwise that of release-lock
Called by   EndHold
Keeps       A live holder keeps the lock.
            Out of memory: the first write is one that Redis then still allows.
Twice       The second call changes nothing.
]]
local sessions, record, queue, waiters, holders = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5]
local descriptions, hold = KEYS[6], ARGV[1]

local shard = readShard(sessions, hold)
if not liveSession(shard, hold) then
  return 'none'
end
local lock = loadLock(shard, record, queue, waiters, holders, redis.call('GET', record))
local _, field = readRequest(lock, hold)
if not heldBy(lock, hold) and not field then
  return 'none'
end

redis.call('HDEL', sessions, hold)
redis.call('HDEL', descriptions, hold)
shard.entry = false
if heldBy(lock, hold) or not lock.holder then
  handOff(lock)
end
return 'ended'
