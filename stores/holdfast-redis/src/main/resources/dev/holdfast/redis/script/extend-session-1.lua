--[[
Extends a session by its full time to live: a renewal; and the first call on a new connection,
whose higher number it stores, so that nothing sent over an older one has an effect any more.

KEYS[1] sessions   the shard's session table
Further ones       records of locks that the caller holds, as far as it knows; up to 100

ARGV[1] session    the caller's session
ARGV[2] epoch      number of the caller's connection, 1 or more
Further ones       for each of these records, the request that holds

Returns 'extended MILLISECONDS'  the session lives; the server's time, and ':TTL' if another session
                                 has a longer one. Behind it, each after a space, the places of the
                                 records that are missing, or name another holder than these
                                 requests: 1 for the first. Then, each after a line feed, what
                                 operators have taken away and the client has not acknowledged:
                                 REQUEST TOKEN RECORD BY
        'gone'                   the session has ended
        'forgotten'              the server has lost the session
        'stale'                  a newer connection has taken over

Complexity  O(n) with n records
Called by   ExtendSession
Keeps       A session that has ended is never brought back.
            Out of memory: the first write is one that Redis still allows.
Twice       The session is extended again; nothing else changes.
]]
local sessions = KEYS[1]
local session, epoch = ARGV[1], ARGV[2]
local records, requests = {unpack(KEYS, 2)}, {unpack(ARGV, 3)}

local fields = redis.call('HMGET', sessions, session, '!' .. session, LONGEST_FIELD)
local shard = newShard(sessions, session, fields[1])
local rejected = checkCaller(shard, epoch)
if rejected then
  return rejected
end

local missing = ''
for place, request in ipairs(requests) do
  local holder = decodeRecord(redis.call('GET', records[place]) or '')
  if not holder or holder.request ~= request and holder.request ~= '' then
    missing = missing .. ' ' .. place
  end
end

local now, ttl = math.ceil(shard.now), sessionTtl(shard.entry)
local _, notes = decodeRevocations(fields[2])
redis.call('HDEL', sessions, session)
redis.call('HSET', sessions, session, encodeSession(now + ttl, ttl, epoch))
local longer = trackLongestTtl(shard, now + ttl, ttl, fields[3])
return 'extended ' .. integer(now) .. longer .. missing .. notes
