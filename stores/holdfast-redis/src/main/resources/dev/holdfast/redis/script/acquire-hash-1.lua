--[[
Acquires the hash of a Redisson lock for a request that holds the native lock of the same name.

KEYS[1] hash       the lock's name
ARGV[1] field      'holdfast PREFIX REQUEST'
ARGV[2] grant      the sequence of the native grant
ARGV[3] expiry     milliseconds until the hash expires, 1 or more

Returns 'acquired'           the request holds the hash
        'busy MILLISECONDS'  another holder has it, for that long unless it renews
        'no-lock'            the key holds other data, and was not changed

Complexity  O(1)
Called by   AcquireHash
Keeps       S1: replaces only the hash of an earlier native grant, which the caller's grant proves
            to have ended. A delayed call therefore never displaces a later holder.
Twice       The expiry is extended, never shortened.
]]
local hash = KEYS[1]
local field, grant, expiry = ARGV[1], ARGV[2], ARGV[3]

local left, owner, value = readHashOwner(hash)
if left ~= -2 and not owner then
  return 'no-lock'
end
if owner ~= field or value ~= grant then
  if owner then
    local samePrefix = string.match(owner, '^%S+ %S+') == string.match(field, '^%S+ %S+')
    if not samePrefix or tonumber(value) >= tonumber(grant) then
      return string.format('busy %.0f', left)
    end
  end
  -- Written first, so that the key exists throughout: a migrating slot accepts no new key.
  redis.call('HSET', hash, field, grant)
  if owner and owner ~= field then
    redis.call('HDEL', hash, owner)
  end
  left = 0
end
if left < tonumber(expiry) then
  redis.call('PEXPIRE', hash, expiry)
end
return 'acquired'
