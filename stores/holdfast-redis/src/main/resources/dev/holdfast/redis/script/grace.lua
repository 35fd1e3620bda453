-- The grace period after a crash, in which holders reclaim their leases and nothing is granted.
-- Its two fields in the session table begin with a deadline that never passes, so that older
-- clients skip them as unexpired sessions:
--   @  FROM UNTIL       the pause, in milliseconds; the two are equal if it is best effort
--   ^  MARK BASE SINCE  while the counter equals MARK, nothing was granted since the crash, and
--                       sequences above BASE may be reclaimed. A session that was renewed from
--                       SINCE on belongs to a client that has already recovered

local NEVER = '9999999999999'

-- How long an old primary may outlive its successor's first client.
local OVERLAP_MILLIS = 3000

-- Returns FROM and UNTIL, or nil.
local function readPause(shard)
  local from, ends = string.match(shard.grace or '', ' (%d+) (%d+)')
  return tonumber(from), tonumber(ends)
end

local function writePause(shard, from, ends)
  shard.grace = NEVER .. ' ' .. timestamp(from) .. ' ' .. timestamp(ends)
  redis.call('HSET', shard.sessions, '@', shard.grace)
end

-- Returns nil unless the mark is intact. Clients of every release break it with their first grant.
local function readMark(shard)
  local counter, base, since =
    string.match(redis.call('HGET', shard.sessions, '^') or '', ' (%d+) (%d+) (%d+)')
  return counter and counter == shard.last and {base = tonumber(base), since = tonumber(since)}
end

-- Changes the counter without a grant, so a mark, if given, moves with it.
local function writeCounter(shard, counter, mark)
  shard.last = string.format('%016.0f', counter)
  redis.call('HSET', shard.sessions, '#', shard.last)
  if mark then
    redis.call('HSET', shard.sessions, '^',
      table.concat({NEVER, shard.last, integer(mark.base), timestamp(mark.since)}, ' '))
  end
end

-- When a session was opened or last renewed.
local function lastRenewal(entry)
  return sessionDeadline(entry) - sessionTtl(entry)
end

local function listFields(hash)
  return redis.call('HRANDFIELD', hash, 1000000000)
end

-- Whether the stored history differs from the server's. A primary that was never promoted keeps
-- its data when only its replication id changes.
local function isNewHistory(known, history, promoted)
  return not known or known ~= history
    and (promoted or string.match(known, '%S*') ~= string.match(history, '%S*'))
end

-- Returns the sessions that may be live, with their entries, and the latest renewal of any. The
-- clock cannot tell, because a session also looks expired if its renewals were not replicated.
local function findRecentSessions(shard, descriptions)
  local entries, newest = {}, 0
  for _, id in ipairs(listFields(descriptions)) do
    entries[id] = not string.find(id, '^hold:') and redis.call('HGET', shard.sessions, id) or nil
    newest = math.max(newest, entries[id] and lastRenewal(entries[id]) or 0)
  end
  for id, entry in pairs(entries) do
    if tonumber(sessionDeadline(entry)) <= newest then
      entries[id] = nil
    end
  end
  return entries, newest
end

-- Begins a guaranteed grace period: lists whom to await, and pauses. The process started between
-- one and two seconds after `start`.
local function beginGuaranteedPause(shard, descriptions, roster, history, longest, start)
  local now, known = math.ceil(shard.now), redis.call('HGET', roster, '#')
  local entries, newest = findRecentSessions(shard, descriptions)
  redis.call('HSET', roster, '#', history)
  -- The roster of an unfinished period carries over.
  for _, id in ipairs(shard.grace and {} or listFields(roster)) do
    if id ~= '#' then
      redis.call('HDEL', roster, id)
    end
  end
  -- Without a stored history the option was just enabled, and live sessions would never report.
  for id, entry in pairs(known and entries or {}) do
    local ttl = sessionTtl(entry)
    redis.call('HSET', roster, id, redis.call('HGET', descriptions, id))
    -- Protects its records from the sweep, but does not count as a renewal from now on.
    redis.call('HSET', shard.sessions, id, encodeSession(now - 1 + ttl, ttl, sessionEpoch(entry)))
    -- In a Cluster on Redis 6.2, an idle client would notice the move only when it renews.
    notify(shard, id, 'refused grace')
  end
  -- A young process may have lost sessions, unless it has since copied a primary's.
  if now - (start + 2000) < longest + OVERLAP_MILLIS + 1000 and newest < start + 4000 then
    redis.call('HSET', roster, '*', '')
  end
  writePause(shard, now + OVERLAP_MILLIS, now + OVERLAP_MILLIS + longest)
end
