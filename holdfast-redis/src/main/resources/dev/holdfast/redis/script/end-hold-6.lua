--[[
Ends a minimum hold for an operator, and hands the lock off if nothing else holds it.

KEYS[1] sessions      the shard's session table
KEYS[2] record        who holds all units of the lock
KEYS[3] queue         who waits, by order of arrival
KEYS[4] waiters       what is known of each who waits or shares
KEYS[5] holders       who shares, by the time at which it ends
KEYS[6] descriptions  what is known of each session's client

ARGV[1] hold          the id of the minimum hold: hold:SEQUENCE

Returns 'ended'  it was in force, and is removed
        'none'   this lock has no such minimum hold

Complexity  O(1) without such a hold, otherwise that of release-lock
Called by   EndHold
Keeps       A live holder keeps the lock.
            Without memory: the first write is one that Redis then still allows.
Twice       The second call changes nothing.
]]
local sessions, record, queue, waiters, holders = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5]
local descriptions, hold = KEYS[6], ARGV[1]

local time = redis.call('TIME')
local clock = time[1] .. string.sub('00000' .. time[2], -6)
local known = redis.call('HMGET', sessions, hold, '#')
local session, entry, last = hold, known[1], known[2]
if not entry or entry <= clock then
  return 'none'
end
local held = redis.call('GET', record)
-- include holder.lua
local found = redis.call('HMGET', waiters, hold, '#')
if holder ~= hold and not found[1] then
  return 'none'
end

redis.call('HDEL', sessions, hold)
redis.call('HDEL', descriptions, hold)
if holder == hold or remaining <= 0 then
  local used, changed, asker, newcomer, ends = tonumber(found[2] or 0), false, '', nil, nil
  local channels = string.sub(sessions, 1, -2) .. 'c:'
  -- include sequence.lua
  -- include choose.lua
  -- include hand-out.lua
end
return 'ended'
