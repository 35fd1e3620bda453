--[[
Sets the expiry of a Redisson lock's hash, or releases it, if the given request holds it.

KEYS[1] hash       the lock's name
ARGV[1] field      'holdfast PREFIX REQUEST'; without REQUEST for any request
ARGV[2] grant      the sequence of the native grant, or 0 for any
ARGV[3] expiry     milliseconds that the lease needs the hash, 0 to release it, or -1 if unknown
ARGV[4] atLeast    the minimum hold in milliseconds from now, 0 to remove it, or -1 to keep it
ARGV[5] topic      the channel on which Redisson's waiters listen
ARGV[6] broadcast  'PUBLISH' if messages are sharded, to reach unsharded subscribers too; else ''

Returns 'done'      the request held it
        'notified'  the same, and a waiter on this server was notified
        'other'     the key is not the request's, and was not changed
        'none'      there is no key

Complexity  O(1), and O(1) for each subscriber
Called by   ExpireHash
Keeps       S4: another holder's hash is never changed. No hash is created.
Twice       The times count from the second call; a released hash is not found.
]]
local hash = KEYS[1]
local field, grant, expiry, atLeast = ARGV[1], ARGV[2], tonumber(ARGV[3]), tonumber(ARGV[4])
local topic, broadcast = ARGV[5], ARGV[6]

local left, owner, value, hold = readHashOwner(hash)
local named = owner and (owner == field or string.match(owner, '^%S+ %S+ ') == field)
if not named or (grant ~= '0' and value ~= grant) then
  return left == -2 and 'none' or 'other'
end

local ends, longest = string.match(hold, '^ (%d+) (%d+)$')
if expiry < 0 then
  if atLeast < 0 or not longest or left == 0 then
    return 'done'
  end
  expiry = math.min(left, tonumber(longest))
end
local changed = atLeast == 0 and ends and value
if atLeast > 0 or (atLeast < 0 and ends) then
  local time = redis.call('TIME')
  local now = time[1] * 1000 + math.floor(time[2] / 1000)
  if atLeast > 0 then
    ends = now + atLeast
    changed = string.format('%s %.0f %.0f', value, ends, expiry)
  end
  expiry = math.max(expiry, ends - now)
end

local heard = false
-- Redisson's waiters sleep for the PTTL that they saw, so they must also hear of an earlier expiry.
if expiry == 0 or expiry < left then
  heard = (tonumber(redis.pcall('PUBLISH', topic, '0')) or 0) > 0
  if broadcast ~= '' then
    heard = (tonumber(redis.pcall(broadcast, topic, '0')) or 0) > 0 or heard
  end
end
if changed then
  -- Redis allows this write without memory, and then also what follows.
  redis.call('PEXPIRE', hash, string.format('%.0f', left + 1000))
  redis.call('HSET', hash, owner, changed)
end
redis.call('PEXPIRE', hash, string.format('%.0f', expiry))
return heard and 'notified' or 'done'
