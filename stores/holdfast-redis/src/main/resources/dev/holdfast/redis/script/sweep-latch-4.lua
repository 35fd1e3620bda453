--[[
Removes the dead waiters of a latch, and a round that ended more than a day ago.

KEYS[1] sessions   the shard's session table
KEYS[2] latch      the last round of the latch
KEYS[3] counted    the count-downs of an open round
KEYS[4] awaiting   whom to notify of its end: session by request

Returns 'removed'  nothing is left to sweep, and its index entry is deleted
        'kept'     it has waiters, or its round ended less than a day ago
        'more'     many dead waiters were removed, and it stays due

Complexity  O(1), with up to 100 waiters checked
Called by   SweepLatch
Keeps       An open round, its count-downs and its live waiters stay.
            Out of memory: the first write is one that Redis then still allows.
Twice       Another sample of the waiters is checked.
]]
local sessions, latch, counted, awaiting = KEYS[1], KEYS[2], KEYS[3], KEYS[4]

local shard = newShard(sessions)
local state = readLatch(latch, counted)
if state.setter and state.count == 0 then
  local ends, round = retainedRound(shard, latch)
  if round ~= state.round then
    -- An older client ended this round, at an unknown time.
    redis.call('PERSIST', latch)
    retainRound(shard, latch, state.round)
  end
  if round ~= state.round or ends > shard.clock then
    return 'kept'
  end
end
if state.count == 0 then
  redis.call('UNLINK', latch, counted, awaiting)
end

local dead = pruneLatchWaiters(shard, awaiting, 100)
if redis.call('EXISTS', awaiting) == 0 then
  removeFromIndex(shard, latch)
  return 'removed'
end
if dead >= 50 then
  return 'more'
end
redis.call('PERSIST', awaiting)
addToIndex(shard, latch)
return 'kept'
