--[[
Ends a session. Whatever still names it is dead from then on.

KEYS[1] sessions      the shard's session table
KEYS[2] descriptions  the client of each session

ARGV[1] session       the caller's session
ARGV[2] epoch         number of the caller's connection, 1 or more
ARGV[3] heir          session of the same client that takes its place, '' if none

Returns 'closed'     it was open
        'gone'       it had ended before
        'forgotten'  the server has lost it
        'stale'      a newer connection has taken over

Complexity  O(1)
Called by   CloseSession
Keeps       Nothing is granted to the session afterwards. What operators have taken away from it
            is kept for the heir.
            Out of memory: nothing is written but deletions.
Twice       The second call is answered 'gone'.
]]
local sessions, descriptions = KEYS[1], KEYS[2]
local session, epoch, heir = ARGV[1], ARGV[2], ARGV[3]

local fields = redis.call('HMGET', sessions, session, '!' .. session, '!' .. heir, LONGEST_FIELD)
local shard = newShard(sessions, session, fields[1])
local rejected = checkCaller(shard, epoch)
if rejected then
  return rejected
end
local isLongest = fields[4] and sessionEpoch(fields[4]) == session
redis.call('HDEL', sessions, session, '!' .. session, isLongest and LONGEST_FIELD or session)
redis.call('HDEL', descriptions, session)
if fields[2] and heir ~= '' then
  local expiry, notes = decodeRevocations(fields[2])
  redis.call('HSET', sessions, '!' .. heir, (fields[3] or expiry) .. notes)
end
return 'closed'
