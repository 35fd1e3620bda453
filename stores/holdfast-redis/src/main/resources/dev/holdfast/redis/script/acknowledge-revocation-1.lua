--[[
Forgets the note that a lease was taken away: its client has given it up.

KEYS[1] sessions   the shard's session table

ARGV[1] session    the caller's session
ARGV[2] epoch      number of the caller's connection, 1 or more
ARGV[3] request    the request that the note is about

Returns 'acknowledged'  no note about the request is left
        'gone'          the session has ended
        'forgotten'     the server has lost the session
        'stale'         a newer connection has taken over

Complexity  O(n) with n notes that wait for the client, 50,000 bytes at most
Called by   AcknowledgeRevocation
Keeps       Notes about other requests stay.
            Out of memory: the first write is one that Redis still allows.
Twice       The second time there is no note, and nothing is changed.
]]
local sessions = KEYS[1]
local session, epoch, request = ARGV[1], ARGV[2], ARGV[3]

local fields = redis.call('HMGET', sessions, session, '!' .. session)
local shard = newShard(sessions, session, fields[1])
local rejected = checkCaller(shard, epoch)
if rejected then
  return rejected
end
local expiry, notes = decodeRevocations(fields[2])
local note, others = extractNote(notes, request)
if note then
  redis.call('HDEL', sessions, '!' .. session)
  if others ~= '' then
    redis.call('HSET', sessions, '!' .. session, expiry .. others)
  end
end
return 'acknowledged'
