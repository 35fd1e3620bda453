-- Reads the key `hash`. Sets `left`, its PTTL, and `owner` and `value` only if it is a lock: an
-- expiring hash with one numeric field, named as Redisson or Holdfast names its holders.
local left, owner, value = redis.call('PTTL', hash), nil, nil
if left >= 0 and redis.call('TYPE', hash).ok == 'hash' and redis.call('HLEN', hash) == 1 then
  local only = redis.call('HGETALL', hash)
  if string.find(only[2], '^%d+$') and (string.find(only[1], '^holdfast %S+ %S+$')
      or string.find(only[1], '^%x+%-%x%x%x%x%-%x%x%x%x%-%x%x%x%x%-%x+:%-?%d+$')) then
    owner, value = only[1], only[2]
  end
end
