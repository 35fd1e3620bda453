--[[
Reads the count of a latch, and remembers who is to be told when the open round has ended.

KEYS[1] sessions   the shard's session table
KEYS[2] latch      the last round of the latch
KEYS[3] counted    the count-downs of an open round
KEYS[4] awaiting   its waiters: session by request

ARGV[1] session    the caller's session
ARGV[2] epoch      number of the caller's connection, 1 or more
ARGV[3] request    the id under which it awaits the latch

Returns 'applied ROUND FROM COUNT'  the last round, 0 for none; the first of its unbroken series;
                                    the remaining count
        'gone'                      the session has ended
        'forgotten'                 the server has lost the session
        'stale'                     a newer connection has taken over

Complexity  O(1), with up to 20 entries of sessions that have ended removed
Called by   AwaitLatch
Keeps       Nobody is remembered for a round that has ended; the sweep removes dead ones.
            Out of memory: who is remembered already is still answered.
Twice       The second time it is remembered already.
]]
local sessions, latch, counted, awaiting = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local session, epoch, request = ARGV[1], ARGV[2], ARGV[3]

local shard = readShard(sessions, session)
local rejected = checkCaller(shard, epoch)
if rejected then
  return rejected
end
local state = readLatch(latch, counted)
if state.count > 0 then
  local before = redis.call('HGET', awaiting, request)
  if before ~= session then
    pruneLatchWaiters(shard, awaiting, 20)
    if before then
      -- Redis allows this write when it is out of memory, and then those that follow.
      redis.call('PERSIST', awaiting)
    end
    redis.call('HSET', awaiting, request, session)
  end
  redis.call('PERSIST', awaiting)
  addToIndex(shard, latch)
end
return 'applied ' .. describeLatch(state)
