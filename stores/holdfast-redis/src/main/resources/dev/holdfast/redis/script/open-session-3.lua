--[[
Opens a session under a fresh id, and removes some others that have ended.

KEYS[1] sessions      the shard's session table
KEYS[2] descriptions  the client of each session
KEYS[3] layout        version of all that is stored under the prefix

ARGV[1] session       the fresh id
ARGV[2] epoch         number of the caller's connection, 1 or more
ARGV[3] seen          highest sequence that the client has seen in this shard, 0 for none
ARGV[4] ttl           milliseconds to live, up to 9,999,999,999
ARGV[5] description   for display: process id, host, client
ARGV[6] version       version of the layout that the client knows

Returns 'opened MILLISECONDS'  it is open; the server's time
        'sweep MILLISECONDS'   the same, and an indexed record is due for the sweep
        'exists'               the id was used before, nothing is changed
        'layout VERSION'       something else is stored here, nothing is changed

Complexity  O(1), with up to 20 sessions that have ended removed
Called by   OpenSession
Keeps       A session is never overwritten. The counter is never behind what the client has seen.
            Out of memory: the first write is one that Redis still allows.
Twice       The second call is answered 'exists'; an opening is never sent again.
]]
local sessions, descriptions, layout = KEYS[1], KEYS[2], KEYS[3]
local session, epoch, seen = ARGV[1], ARGV[2], ARGV[3]
local ttl, description, version = ARGV[4], ARGV[5], ARGV[6]

local shard = readShard(sessions, session)
local stored = redis.call('GET', layout)
if stored and stored ~= version then
  return 'layout ' .. stored
end
if shard.entry then
  return 'exists'
end
local now, sample = math.ceil(shard.now), redis.call('HRANDFIELD', sessions, 20, 'WITHVALUES')

-- Recovering from a failover and freeing memory both need a new session.
redis.call('PERSIST', sessions)
redis.call('HSET', sessions, session, encodeSession(now + ttl, tonumber(ttl), epoch))
redis.call('HSET', descriptions, session, description)
if tonumber(seen) > tonumber(shard.last or 0) then
  redis.call('HSET', sessions, '#', string.format('%016.0f', seen))
end
if not stored then
  redis.call('SET', layout, version)
end
return (#sweepSample(shard, descriptions, sample) > 0 and 'sweep ' or 'opened ') .. integer(now)
