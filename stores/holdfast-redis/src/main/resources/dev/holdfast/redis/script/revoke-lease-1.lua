--[[
Notes that an operator takes a lease away, and notifies the client that has it.

KEYS[1] sessions   the shard's session table

ARGV[1] session    the session that has the lease
ARGV[2] note       what its client is told, without line feeds: REQUEST TOKEN RECORD BY

Returns 'noted'    the client is told now, and again until it acknowledges
        'pending'  the same was noted before; the client is told once more
        'full'     more notes wait for this client than are kept; it is not told
        'gone'     the session has ended

Complexity  O(n) with n notes that wait for the client, 50,000 bytes at most
Called by   RevokeLease
Keeps       S3: nothing is taken away here. The client gives the lease up, by an ordinary release,
            when it has made sure that nobody believes in it any more.
            Out of memory: the first write is one that Redis still allows.
Twice       The client is told again; nothing else changes.
]]
local sessions = KEYS[1]
local session, note = ARGV[1], ARGV[2]

local fields = redis.call('HMGET', sessions, session, '!' .. session)
local shard = newShard(sessions, session, fields[1])
if not liveSession(shard, session) then
  return 'gone'
end
local _, notes = decodeRevocations(fields[2])
local previous, others = extractNote(notes, string.match(note, '^%S+'))
if previous ~= note then
  if #others > 50000 then
    return 'full'
  end
  redis.call('HDEL', sessions, '!' .. session)
  redis.call('HSET', sessions, '!' .. session,
    timestamp(math.ceil(shard.now) + 86400000) .. others .. '\n' .. note)
end
notify(shard, session, 'revoke ' .. note)
return previous == note and 'pending' or 'noted'
