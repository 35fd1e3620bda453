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
            Without memory: the first write is one that Redis then still allows.
Twice       Another sample of the waiters is checked.
]]
local sessions, latch, counted, awaiting = KEYS[1], KEYS[2], KEYS[3], KEYS[4]

local time = redis.call('TIME')
local clock = time[1] .. string.sub('00000' .. time[2], -6)
-- include latch.lua

if found and left == 0 then
  local ends, round = string.match(redis.call('HGET', sessions, latch) or '', '^9(%d+) (%d+)$')
  if round ~= current then
    -- An older client ended this round, at an unknown time.
    redis.call('PERSIST', latch)
    -- include retain-round.lua
  end
  if round ~= current or ends > clock then
    return 'kept'
  end
end
if left == 0 then
  redis.call('UNLINK', latch, counted, awaiting)
end

local some, dead = redis.call('HRANDFIELD', awaiting, 100, 'WITHVALUES'), 0
for i = 1, #some, 2 do
  local its = redis.call('HGET', sessions, some[i + 1])
  if not its or its <= clock then
    dead = dead + redis.call('HDEL', awaiting, some[i])
  end
end
if redis.call('EXISTS', awaiting) == 0 then
  redis.call('HDEL', sessions, latch)
  return 'removed'
end
if dead >= 50 then
  return 'more'
end
redis.call('PERSIST', awaiting)
redis.call('HSET', sessions, latch, '9' .. clock)
return 'kept'
