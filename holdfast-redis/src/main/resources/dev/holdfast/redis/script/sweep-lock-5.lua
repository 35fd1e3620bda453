--[[
Removes what dead sessions and expired leases have left of a lock or semaphore.

KEYS[1] sessions   the shard's session table
KEYS[2] record     who holds all units of the lock, or how many permits the semaphore has
KEYS[3] queue      who waits, by order of arrival
KEYS[4] waiters    what is known of each who waits or shares
KEYS[5] holders    who shares, by the time at which it ends

Returns 'removed'  nobody holds or waits; its keys and its index entry are deleted
        'kept'     it is in use, and is due again in a minute
        'more'     many dead requests were removed, and it stays due

Complexity  O(log n) with n waiters and sharers, for each of 100 of them at most
Called by   SweepLock
Keeps       Live requests and the number of permits stay. Nothing is granted: waiters poll when a
            holder expires. Without memory: the first write is one that Redis then still allows.
Twice       Another sample of the requests is checked.
]]
local sessions, record, queue, waiters, holders = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5]

local time = redis.call('TIME')
local clock = time[1] .. string.sub('00000' .. time[2], -6)
local session, entry = '', false
local held = redis.call('GET', record)
-- include holder.lua

local some = redis.call('HRANDFIELD', waiters, 100, 'WITHVALUES')
local complete, live, dead, used, freed = #some < 200, remaining > 0, {}, 0, 0
for i = 1, #some, 2 do
  if some[i] ~= '#' then
    local own = some[i + 1]
    -- include sharer.lua
    local waiting = not share and redis.call('HGET', sessions, string.match(own, '^%S+', 3))
    local units = share and share.units or 0
    if share and share.last > now or waiting and waiting > clock then
      live, used = true, used + units
    else
      dead[#dead + 1], freed = some[i], freed + units
    end
  end
end

if complete and not live then
  redis.call('UNLINK', queue, waiters, holders)
  if not counted then
    redis.call('DEL', record)
  end
  redis.call('HDEL', sessions, record)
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
-- include retain.lua
return 'kept'
