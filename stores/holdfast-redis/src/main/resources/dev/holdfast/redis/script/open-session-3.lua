--[[
Opens a session under a fresh id, and removes some others that have ended. Begins a grace period if
the server has lost data, or may have.

KEYS[1] sessions      the shard's session table
KEYS[2] descriptions  the client of each session
KEYS[3] layout        version of all that is stored under the prefix
Further ones          the roster, unless the caller reclaims no leases

ARGV[1] session       the fresh id; '' only begins a grace period, if one is due
ARGV[2] epoch         number of the caller's connection, 1 or more
ARGV[3] seen          highest sequence that the client has seen in this shard, 0 for none
ARGV[4] ttl           milliseconds to live, up to 9,999,999,999
ARGV[5] description   for display: process id, host, client
ARGV[6] version       version of the layout that the client knows
ARGV[7] start         with the roster: one to two seconds before the server process started, in
                      milliseconds; '' if the server hides that
ARGV[8] predecessor   with that, the session that this one replaces; '' if none
ARGV[9] longest       with that, the longest session TTL that the client knows of, in milliseconds
ARGV[10] history      with that, the server's run id and replication id; ' ' if it hides them
ARGV[11] promoted     with that, 'true' if the server continues another's replication stream
ARGV[12] followed     with that, the id of that stream if this process received it as a replica
ARGV[13] left         with that, milliseconds since the client left an earlier server; '' if none
ARGV[14] isLocal      with that, 'true' if the server is probably used for development or tests
ARGV[15] common       with that, the channel of all clients of this shard and database

Returns 'opened MILLISECONDS'     it is open; the server's time
        'sweep MILLISECONDS'      the same, and an indexed record is due for the sweep
        'first MILLISECONDS'      the same, and the server has just come into use without a pause
        'untouched MILLISECONDS'  the same, nothing was granted since a crash, and grants may be
                                  paused
        'marked MILLISECONDS'     the same, but that is certain only for recent sequences
        'paused MILLISECONDS'     the same, but a lock was granted since the crash
        'exists'                  the id was used before, nothing is changed
        'layout VERSION'          something else is stored here, nothing is changed
        A colon and a TTL follow the time if another session has a longer one.

Complexity  O(1), with up to 20 sessions that have ended removed; O(n) with n sessions when a
            server comes into use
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
local left, isLocal, common = tonumber(ARGV[13]), ARGV[14], ARGV[15]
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
local first = false
if roster then
  -- A server that hides its ids is new only if it lacks a grant or the session of the client.
  local lagged = history == ' ' and left and counter > last
  if history == ' ' and not lagged
      and (predecessor == '' or redis.call('HGET', sessions, predecessor)) then
    left = nil
  end
  local caller = {start = start, predecessor = predecessor, longest = longest, history = history,
    promoted = promoted == 'true', followed = followed, left = left, isLocal = isLocal == 'true',
    common = common, hasLayout = stored}
  local known, unconfirmed = readHistory(roster)
  local new = lagged or isNewHistory(known, caller)
  if not new and not (unconfirmed and left) then
    allowForLongerTtl(shard, caller)
  elseif beginGracePeriod(shard, descriptions, roster, caller, known, not new) then
    -- Every grant raises the counter to the clock, so this process has granted nothing.
    local untouched = last == 0 or start and last < start * 1000
    -- A lost grant is above the stored counter, unless an older client has acquired a lock here.
    mark = {base = untouched and 0 or mark and mark.base or last, since = now}
    counter = math.max(counter, tonumber(shard.clock))
  else
    first, mark = true, nil
  end
end
-- The counter also keeps the table in existence, so that its absence shows a flush.
if mark or counter > last or roster and not shard.last then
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
  time = time .. trackLongestTtl(shard, now + ttl, tonumber(ttl),
    redis.call('HGET', sessions, LONGEST_FIELD))
end
if not stored then
  redis.call('SET', layout, version)
end
if mark and (shard.grace or predecessor and predecessor ~= '') then
  return (mark.base == 0 and 'untouched ' or 'marked ') .. time
elseif shard.grace then
  return 'paused ' .. time
elseif first then
  return 'first ' .. time
end
return (#sweepSample(shard, descriptions, sample) > 0 and 'sweep ' or 'opened ') .. time
