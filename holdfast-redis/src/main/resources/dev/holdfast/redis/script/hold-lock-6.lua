--[[
Sets, replaces or removes the minimum hold of a granted request: a fair waiter at the head of the
queue, with a session of its own that nobody renews. Both are named hold:SEQUENCE. The scripts of
every version hand the lock to it when the holder releases or dies.

KEYS[1] sessions      the shard's session table
KEYS[2] record        who holds all units of the lock
KEYS[3] queue         who waits, by order of arrival
KEYS[4] waiters       what is known of each who waits or shares
KEYS[5] holders       who shares, by the time at which it ends
KEYS[6] descriptions  what is known of each session's client

ARGV[1] session       the caller's session
ARGV[2] epoch         number of the caller's connection, 1 or more
ARGV[3] request       the request's id
ARGV[4] holdMillis    milliseconds from now, 0 to remove the minimum hold

Returns 'stored'       the minimum hold is set or removed
        'not-holding'  the request does not hold the lock
        'gone'         the session has ended
        'stale'        a newer connection has taken over

Complexity  O(log n) with n waiters
Called by   HoldLock
Keeps       The holder's own lease is not changed.
            Without memory: the first write is one that Redis then still allows.
Twice       The time counts from the second call.
]]
local sessions, record, queue, waiters, holders = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5]
local descriptions = KEYS[6]
local session, epoch, request, holdMillis = ARGV[1], ARGV[2], ARGV[3], tonumber(ARGV[4])

local entry = redis.call('HGET', sessions, session)
-- include caller.lua
local held = redis.call('GET', record)
-- include holder.lua
local own = held and holder == '' and redis.call('HGET', waiters, request)
-- include sharer.lua
if holder == request and remaining > 0 then
  share = {sequence = string.sub(held, 17, 32), units = 'all',
    about = string.match(held, '^%S+ %S+ (.*)$', 34)}
elseif not share or share.last <= now then
  return 'not-holding'
end

local hold = 'hold:' .. share.sequence
if holdMillis == 0 then
  redis.call('HDEL', sessions, hold)
  redis.call('HDEL', descriptions, hold)
  return 'stored'
end
local exists = redis.call('HGET', waiters, hold)
local description = redis.call('HGET', descriptions, session) or ''
-- include retain.lua
-- Readers cap a deadline at the TTL, which has ten characters: 115 days without an exponent.
local ttl = holdMillis < 9999999999 and string.format('%010.0f', holdMillis + 1) or '0000001e13'
redis.call('HSET', sessions, hold, string.format('%013.0f %s 1', math.ceil(now) + holdMillis, ttl))
redis.call('HSET', descriptions, hold, description)
if not exists then
  -- Arrivals are numbered from 1.
  redis.call('ZADD', queue, '0', hold)
  redis.call('HSET', waiters, hold,
    table.concat({'f', hold, string.format('%013.0f', now), share.units, share.about}, ' '))
  redis.call('SETRANGE', record, 0, 'w')
end
return 'stored'
