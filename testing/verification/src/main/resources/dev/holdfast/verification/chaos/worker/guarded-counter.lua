--[[
Runs the script of RedisGuard, which is defined above as the function guard, and counts its verdict
in the same atomic step, so that the counts are exact even if the caller is killed.

The counts are in the hash KEYS[1]:verdicts, in fields such as 'set done' and 'set stale'.
]]
local answer = guard()
redis.call('HINCRBY', KEYS[1] .. ':verdicts', ARGV[2] .. ' ' .. answer[1], 1)
return answer
