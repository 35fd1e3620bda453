-- Reads the key `hash`. Sets `left`, its PTTL, and `owner` and `value` only if it is a lock: an
-- expiring hash with one numeric field, named as Redisson or Holdfast names its holders. `hold` is
-- the rest of the value, which describes a minimum hold.
local left, owner, value, hold = redis.call('PTTL', hash), nil, nil, nil
if left >= 0 and redis.call('TYPE', hash).ok == 'hash' and redis.call('HLEN', hash) == 1 then
  local only = redis.call('HGETALL', hash)
  value, hold = string.match(only[2], '^(%d+)(.*)$')
  if value and (string.find(only[1], '^holdfast %S+ %S+$') or hold == ''
      and string.find(only[1], '^%x+%-%x%x%x%x%-%x%x%x%x%-%x%x%x%x%-%x+:%-?%d+$')) then
    owner = only[1]
  end
end
