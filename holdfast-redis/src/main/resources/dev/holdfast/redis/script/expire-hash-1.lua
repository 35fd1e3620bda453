--[[
Sets the expiry of a Redisson lock's hash, or releases it, if the given request holds it.

KEYS[1] hash       the lock's name
ARGV[1] field      'holdfast PREFIX REQUEST'
ARGV[2] grant      the sequence of the native grant, or 0 for any
ARGV[3] expiry     milliseconds until the hash expires, or 0 to release it now
ARGV[4] channel    where Redisson's waiters listen
ARGV[5] broadcast  'PUBLISH' if messages are sharded, to reach unsharded subscribers too; else ''

Returns 'done'      the request held it
        'notified'  the same, and a waiter on this server was notified
        'other'     the key is not the request's, and was not changed
        'none'      there is no key

Complexity  O(1), and O(1) for each subscriber
Called by   ExpireHash
Keeps       S4: another holder's hash is never changed. No hash is created.
Twice       The expiry counts from the second call; a released hash is not found.
]]
local hash = KEYS[1]
local field, grant, expiry, channel, broadcast = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]

-- include hash-owner.lua
if owner ~= field or (grant ~= '0' and value ~= grant) then
  return left == -2 and 'none' or 'other'
end
local heard = false
-- Redisson's waiters sleep for the PTTL that they saw, so they must also hear of an earlier expiry.
if expiry == '0' or tonumber(expiry) < left then
  heard = (tonumber(redis.pcall('PUBLISH', channel, '0')) or 0) > 0
  if broadcast ~= '' then
    heard = (tonumber(redis.pcall(broadcast, channel, '0')) or 0) > 0 or heard
  end
end
redis.call('PEXPIRE', hash, expiry)
return heard and 'notified' or 'done'
