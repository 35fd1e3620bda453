-- Replaces the database ARGV[1] by ARGV[2], a result of dump.lua.
redis.call('SELECT', ARGV[1])
redis.call('FLUSHDB')
for _, command in ipairs(cjson.decode(ARGV[2])) do
  redis.call(unpack(command))
end
