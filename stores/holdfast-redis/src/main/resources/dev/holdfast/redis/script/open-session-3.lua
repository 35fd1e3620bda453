--[[
Opens a session under a fresh id, and removes some others that have ended. Begins a grace period if
the server has lost data, or may have.

KEYS[1] sessions      the shard's session table
KEYS[2] descriptions  the client of each session
KEYS[3] layout        version of all that is stored under the prefix
Further ones          with longestTtl, the roster

ARGV[1] session       the fresh id; '' only begins a grace period, if one is due
ARGV[2] epoch         number of the caller's connection, 1 or more
ARGV[3] seen          highest sequence that the client has seen in this shard, 0 for none
ARGV[4] ttl           milliseconds to live, up to 9,999,999,999
ARGV[5] description   for display: process id, host, client
ARGV[6] version       version of the layout that the client knows
ARGV[7] start         with longestTtl, or from a witness of a restart: one to two seconds before the
                      server process started, in milliseconds
ARGV[8] predecessor   with that, the session that this one replaces; '' if none
ARGV[9] longest       with longestTtl, that in milliseconds
ARGV[10] history      with that, the server's run id and replication id
ARGV[11] promoted     with that, 'true' if the server continues another's replication stream
ARGV[12] followed     with that, the id of that stream if this process received it as a replica

Returns 'opened MILLISECONDS'     it is open; the server's time
        'sweep MILLISECONDS'      the same, and an indexed record is due for the sweep
        'untouched MILLISECONDS'  the same, nothing was granted since a crash, and grants may be
                                  paused
        'marked MILLISECONDS'     the same, but that is certain only for recent sequences
        'paused MILLISECONDS'     the same, but a lock was granted since the crash
        'exists'                  the id was used before, nothing is changed
        'layout VERSION'          something else is stored here, nothing is changed
        The word 'mixed' follows the time if others have longestTtl, which the caller lacks.

Complexity  O(1), with up to 20 sessions that have ended removed; O(n) with n sessions when a
            guaranteed grace period begins
Called by   OpenSession
Keeps       A session is never overwritten. The counter is never behind what the client has seen.
            Out of memory: the first write is one that Redis still allows.
Twice       The second call is answered 'exists'; an opening is never sent again.
]]
local sessions, descriptions, layout = KEYS[1], KEYS[2], KEYS[3]
local session, epoch, seen = ARGV[1], ARGV[2], ARGV[3]
local ttl, description, version = ARGV[4], ARGV[5], ARGV[6]
local start, predecessor, longest = tonumber(ARGV[7]), ARGV[8], tonumber(ARGV[9])
local history, promoted, followed = ARGV[10], ARGV[11], ARGV[12]
local roster = unpack(KEYS, 4)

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
local last, mark = tonumber(shard.last or 0), readMark(shard)
local counter = math.max(last, tonumber(seen))
-- Every grant raises the counter to the clock, so this process has granted nothing.
local untouched = start and last < start * 1000
if roster and isNewHistory(redis.call('HGET', roster, '#'), history, promoted == 'true') then
  beginGuaranteedPause(shard, descriptions, roster, longest, {start = start, history = history,
    promoted = promoted == 'true', followed = followed, hasLayout = stored})
  -- A lost grant is above the stored counter, unless an older client has acquired a lock here.
  mark = {base = untouched and 0 or mark and mark.base or last, since = now}
  counter = math.max(counter, tonumber(shard.clock))
elseif not roster and untouched and (not stored or last < counter
    or predecessor ~= '' and not liveSession(shard, predecessor)) then
  writePause(shard, now + OVERLAP_MILLIS, now + OVERLAP_MILLIS)
  mark = {base = 0, since = start}
  counter = math.max(counter, tonumber(shard.clock))
end
if mark or counter > last then
  writeCounter(shard, counter, mark)
end
if not mark then
  redis.call('HDEL', sessions, '^')
end
-- Even if its session was not replicated, a client is awaited until it has finished reclaiming.
if roster and shard.grace and predecessor ~= '' then
  redis.call('HSET', roster, predecessor, description)
end

local time = integer(now)
if session ~= '' then
  redis.call('HSET', sessions, session, encodeSession(now + ttl, tonumber(ttl), epoch))
  redis.call('HSET', descriptions, session, description)
  if trackOption(shard, now + ttl, redis.call('HGET', sessions, OPTION_FIELD)) then
    time = time .. ' mixed'
  end
end
if not stored then
  redis.call('SET', layout, version)
end
if mark and (shard.grace or predecessor and predecessor ~= '') then
  return (mark.base == 0 and 'untouched ' or 'marked ') .. time
elseif shard.grace then
  return 'paused ' .. time
end
return (#sweepSample(shard, descriptions, sample) > 0 and 'sweep ' or 'opened ') .. time
