--[[
Reads the live sessions' reports of long holds and waits.

KEYS[1] sessions  the shard's session table
KEYS[2] reports   the report of each session; '#' lists those sessions

ARGV[1] wanted    the maximum number of reports

Returns an array of reports

Complexity  O(n) with n reports, at most 200
Called by   ReadActivity
Keeps       Nothing is written.
Twice       Nothing changes.
]]
local sessions, reports = KEYS[1], KEYS[2]
local wanted = tonumber(ARGV[1])

local shard, found = newShard(sessions), {}
for session in string.gmatch(redis.call('HGET', reports, '#') or '', '%S+') do
  if #found < wanted and liveSession(shard, session) then
    found[#found + 1] = redis.call('HGET', reports, session) or nil
  end
end
return found
