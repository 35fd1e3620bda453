-- Returns the PTTL of a key and, if it is a lock, its owner, its value and the rest of the value,
-- which describes a minimum hold. A lock is an expiring hash with one numeric field, named as
-- Redisson or Holdfast names its holders.
local function readHashOwner(hash)
  local left = redis.call('PTTL', hash)
  if left >= 0 and redis.call('TYPE', hash).ok == 'hash' and redis.call('HLEN', hash) == 1 then
    local only = redis.call('HGETALL', hash)
    local value, hold = string.match(only[2], '^(%d+)(.*)$')
    if value and (string.find(only[1], '^holdfast %S+ %S+$') or hold == ''
        and string.find(only[1], '^%x+%-%x%x%x%x%-%x%x%x%x%-%x%x%x%x%-%x+:%-?%d+$')) then
      return left, only[1], value, hold
    end
  end
  return left
end
