-- The grace period after a crash, in which holders reclaim their leases and nothing is granted.
-- roster.lua decides when one begins.

-- In the session table: NEVER FROM UNTIL LONGEST. The earliest and the latest end, and the session
-- TTL that the latter allows for, all in milliseconds.
local PAUSE_FIELD = '@'

-- In the session table: NEVER MARK BASE SINCE. While the counter equals MARK, nothing was granted
-- since the crash, and sequences above BASE may be reclaimed. A session that was renewed from SINCE
-- on belongs to a client that has already recovered.
local MARK_FIELD = '^'

-- In the session table: the last sequence.
local COUNTER_FIELD = '#'

-- In the session table: DEADLINE TTL SESSION of the live session with the longest TTL. Every
-- release removes it like an expired session.
local LONGEST_FIELD = '>'

-- A deadline that never passes, so that older clients skip a field as an unexpired session.
local NEVER = '9999999999999'

-- How long an old primary may outlive its successor's first client.
local OVERLAP_MILLIS = 3000

-- Returns FROM, UNTIL and LONGEST, or nil. Release 0.9.0 writes no LONGEST.
local function readPause(shard)
  local from, ends, longest = string.match(shard.grace or '', ' (%d+) (%d+) ?(%d*)')
  return tonumber(from), tonumber(ends), tonumber(longest)
end

local function writePause(shard, from, ends, longest)
  shard.grace = NEVER .. ' ' .. timestamp(from) .. ' ' .. timestamp(ends)
    .. (longest and ' ' .. integer(longest) or '')
  redis.call('HSET', shard.sessions, PAUSE_FIELD, shard.grace)
end

-- Returns nil unless the mark is intact. Clients of every release break it with their first grant.
local function readMark(shard)
  local counter, base, since =
    string.match(redis.call('HGET', shard.sessions, MARK_FIELD) or '', ' (%d+) (%d+) (%d+)')
  return counter and counter == shard.last and {base = tonumber(base), since = tonumber(since)}
end

-- Changes the counter without a grant, so a mark, if given, moves with it.
local function writeCounter(shard, counter, mark)
  shard.last = string.format('%016.0f', counter)
  redis.call('HSET', shard.sessions, COUNTER_FIELD, shard.last)
  if mark then
    redis.call('HSET', shard.sessions, MARK_FIELD,
      table.concat({NEVER, shard.last, integer(mark.base), timestamp(mark.since)}, ' '))
  end
end

-- When a session was opened or last renewed.
local function lastRenewal(entry)
  return sessionDeadline(entry) - sessionTtl(entry)
end

-- Tells clients the longest TTL, which a server that has lost its data cannot know. Returns the
-- suffix for the caller's reply: ':TTL' if another session has a longer one, otherwise ''.
local function trackLongestTtl(shard, deadline, ttl, stored)
  if stored and sessionTtl(stored) > ttl and liveSession(shard, sessionEpoch(stored)) then
    return ':' .. integer(sessionTtl(stored))
  end
  redis.call('HSET', shard.sessions, LONGEST_FIELD, encodeSession(deadline, ttl, shard.session))
  return ''
end
