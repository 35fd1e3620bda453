--[[
Lists the live sessions of clients.

KEYS[1] sessions      the shard's session table
KEYS[2] descriptions  the client of each session

Returns a list with 'SESSION PID HOST CLIENT' for each

Complexity  O(n) with n sessions and minimum holds
Tested by   ListSessionsScriptTest
Keeps       Nothing is written.
Twice       Nothing changes.
]]
local sessions, descriptions = KEYS[1], KEYS[2]

local shard, live = readShard(sessions, ''), {}
for id in pairs(findRecentSessions(shard, descriptions)) do
  if liveSession(shard, id) then
    live[#live + 1] = id .. ' ' .. redis.call('HGET', descriptions, id)
  end
end
return live
