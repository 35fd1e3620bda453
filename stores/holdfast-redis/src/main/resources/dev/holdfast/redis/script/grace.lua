-- The grace period after a crash, in which holders reclaim their leases and nothing is granted.
-- It is guaranteed if a client with longestTtl began it, and otherwise best effort.

-- In the session table: NEVER FROM UNTIL, the earliest and the latest end in milliseconds.
local PAUSE_FIELD = '@'

-- In the session table: NEVER MARK BASE SINCE. While the counter equals MARK, nothing was granted
-- since the crash, and sequences above BASE may be reclaimed. A session that was renewed from SINCE
-- on belongs to a client that has already recovered.
local MARK_FIELD = '^'

-- In the session table: the last sequence.
local COUNTER_FIELD = '#'

-- In the session table: the deadline of the session with longestTtl that was renewed last. Every
-- release removes it like an expired session.
local OPTION_FIELD = '+'

-- The last character of such a session's id.
local OPTION_SUFFIX = 'L'

-- In the roster of awaited sessions: the run id and replication id of the last server in use.
local HISTORY_FIELD = '#'

-- In the roster: stands for sessions that the server may have lost. Nobody can report them.
local FORGOTTEN_FIELD = '*'

-- A deadline that never passes, so that older clients skip a field as an unexpired session.
local NEVER = '9999999999999'

-- How long an old primary may outlive its successor's first client.
local OVERLAP_MILLIS = 3000

-- INFO has the uptime in seconds. The process started at most this long after the estimate `start`.
local START_ERROR_MILLIS = 2000

-- How far a primary's clock may be ahead of its replica's.
local CLOCK_SKEW_MILLIS = 2000

-- Added to the time after which a forgotten session has certainly expired.
local EXPIRY_MARGIN_MILLIS = 1000

-- A best-effort pause lasts this long after the last step of any client's recovery.
local RECOVERY_GAP_MILLIS = 1000

-- Recoveries prolong it to at most this long after the process started.
local RECOVERY_LIMIT_MILLIS = 30000

-- Returns FROM and UNTIL, or nil.
local function readPause(shard)
  local from, ends = string.match(shard.grace or '', ' (%d+) (%d+)')
  return tonumber(from), tonumber(ends)
end

-- A best-effort pause awaits nobody, so its earliest end is also its latest.
local function isGuaranteedPause(from, ends)
  return from ~= ends
end

local function writePause(shard, from, ends)
  shard.grace = NEVER .. ' ' .. timestamp(from) .. ' ' .. timestamp(ends)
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

-- The first grant would refuse all remaining reclaims. A guaranteed pause has its roster instead.
local function prolongBestEffortPause(shard)
  local from, ends = readPause(shard)
  local wanted = math.ceil(shard.now) + RECOVERY_GAP_MILLIS
  local mark = from and not isGuaranteedPause(from, ends) and ends < wanted and readMark(shard)
  if mark and wanted <= mark.since + RECOVERY_LIMIT_MILLIS then
    -- Redis allows this write when it is out of memory, and then the next.
    redis.call('PERSIST', shard.sessions)
    writePause(shard, wanted, wanted)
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

-- Whether a session from before the process started could still be valid.
local function isYoungProcess(now, start, longest)
  return now - (start + START_ERROR_MILLIS) < longest + OVERLAP_MILLIS + EXPIRY_MARGIN_MILLIS
end

-- Such a renewal cannot come from the process's own snapshot, so it has copied a primary.
local function wasRenewedSinceStart(newest, start)
  return newest >= start + START_ERROR_MILLIS + CLOCK_SKEW_MILLIS
end

-- Whether the process, as a replica, followed the very primary that clients last used. It then lags
-- like any other replica, however young it is. A primary that had restarted would have another id.
local function hasFollowedLastPrimary(known, followed)
  return known and followed == string.match(known, ' (%S+)')
end

-- Whether the server may lack valid sessions for another reason than replication lag.
local function mayHaveForgottenSessions(server, known, newest, now, longest)
  -- A replica of any age loses everything when it copies a primary that has restarted empty.
  if server.promoted and not server.hasLayout and not known then
    return true
  end
  return isYoungProcess(now, server.start, longest)
    and not wasRenewedSinceStart(newest, server.start)
    and not hasFollowedLastPrimary(known, server.followed)
end

-- A period that was begun without a session stays in place if its client exits. Once its time is
-- up, the shard is like one that nobody has visited.
local function isUnfinishedPeriod(shard, entries)
  local _, ends = readPause(shard)
  return ends and (ends > shard.now or next(entries))
end

local function clearRoster(roster)
  for _, id in ipairs(listFields(roster)) do
    if id ~= HISTORY_FIELD then
      redis.call('HDEL', roster, id)
    end
  end
end

local function awaitSessions(shard, descriptions, roster, entries)
  local justBefore = math.ceil(shard.now) - 1
  for id, entry in pairs(entries) do
    local ttl, epoch = sessionTtl(entry), sessionEpoch(entry)
    redis.call('HSET', roster, id, redis.call('HGET', descriptions, id))
    -- Protects its records from the sweep, but does not count as a renewal from now on.
    redis.call('HSET', shard.sessions, id, encodeSession(justBefore + ttl, ttl, epoch))
    -- In a Cluster on Redis 6.2, an idle client would notice the move only when it renews.
    notify(shard, id, 'refused grace')
  end
end

-- Begins a guaranteed grace period: lists whom to await, and pauses. `server` has open-session's
-- arguments `start`, `history`, `promoted` and `followed`, and `hasLayout` if the shard was in use.
local function beginGuaranteedPause(shard, descriptions, roster, longest, server)
  local now, known = math.ceil(shard.now), redis.call('HGET', roster, HISTORY_FIELD)
  local entries, newest = findRecentSessions(shard, descriptions)
  redis.call('HSET', roster, HISTORY_FIELD, server.history)
  -- The roster of an unfinished period carries over.
  if not isUnfinishedPeriod(shard, entries) then
    clearRoster(roster)
  end
  -- Without a stored history the option was just enabled, and live sessions would never report.
  if known then
    awaitSessions(shard, descriptions, roster, entries)
  end
  if mayHaveForgottenSessions(server, known, newest, now, longest) then
    redis.call('HSET', roster, FORGOTTEN_FIELD, '')
  end
  writePause(shard, now + OVERLAP_MILLIS, now + OVERLAP_MILLIS + longest)
end

-- Records that the caller has longestTtl. Returns true if it lacks the option while others have it.
local function trackOption(shard, deadline, stored)
  if string.sub(shard.session, -1) == OPTION_SUFFIX then
    redis.call('HSET', shard.sessions, OPTION_FIELD, timestamp(deadline))
    return false
  end
  return stored and tonumber(stored) > shard.now
end
