--[[
Replaces a session's report of long holds and waits, and removes those of ended sessions.

KEYS[1] sessions  the shard's session table
KEYS[2] reports   the report of each session; '#' lists those sessions, because the documented ACLs
                  allow no command that enumerates a hash

ARGV[1] session   the caller's session
ARGV[2] epoch     number of the caller's connection, 1 or more
ARGV[3] report    the text, '' to remove it

Returns 'published'  done
        'gone'       the session has ended
        'forgotten'  the server has lost the session
        'stale'      a newer connection has taken over

Complexity  O(n) with n reports
Called by   PublishActivity
Keeps       At most the 200 latest reports. The key expires when no client refreshes it.
            Out of memory: a report can be removed, but not stored.
Twice       Only the expiry changes.
]]
local sessions, reports = KEYS[1], KEYS[2]
local session, epoch, report = ARGV[1], ARGV[2], ARGV[3]

local shard = readShard(sessions, session)
local rejected = checkCaller(shard, epoch)
if rejected then
  return rejected
end

local kept = {}
if report == '' then
  redis.call('HDEL', reports, session)
else
  redis.call('HSET', reports, session, report)
  kept[1] = session
end
for other in string.gmatch(redis.call('HGET', reports, '#') or '', '%S+') do
  if other ~= session then
    if #kept < 200 and liveSession(shard, other) then
      kept[#kept + 1] = other
    else
      redis.call('HDEL', reports, other)
    end
  end
end
if #kept == 0 then
  redis.call('DEL', reports)
else
  redis.call('HSET', reports, '#', table.concat(kept, ' '))
  redis.call('PEXPIRE', reports, 180000)
end
return 'published'
