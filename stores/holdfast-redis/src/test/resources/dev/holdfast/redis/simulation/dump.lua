-- Returns, as JSON, the commands that rebuild the database ARGV[1].
redis.call('SELECT', ARGV[1])
local commands = {}
for _, key in ipairs(redis.call('KEYS', '*')) do
  local kind = redis.call('TYPE', key).ok
  if kind == 'string' then
    table.insert(commands, {'SET', key, redis.call('GET', key)})
  elseif kind == 'hash' then
    table.insert(commands, {'HSET', key, unpack(redis.call('HGETALL', key))})
  elseif kind == 'zset' then
    local members = redis.call('ZRANGE', key, 0, -1, 'WITHSCORES')
    for i = 1, #members, 2 do
      table.insert(commands, {'ZADD', key, members[i + 1], members[i]})
    end
  else
    error('cannot copy the ' .. kind .. ' ' .. key)
  end
end
return cjson.encode(commands)
