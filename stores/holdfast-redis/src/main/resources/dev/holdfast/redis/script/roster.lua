-- Decides whether a server may have lost leases, and begins the grace period. The roster is a hash
-- of the sessions that the period awaits. A `caller` holds the arguments of open-session that
-- describe the server, and what the client knows of earlier ones.

-- In the roster: the run id and replication id of the last server in use.
local HISTORY_FIELD = '#'

-- Precedes them until a client arrives that knew an earlier server. Release 0.9.0 reads this as
-- another server, and so begins its own pause.
local UNCONFIRMED = '?'

-- In the roster: stands for sessions that the server may have lost. Nobody can report them.
local FORGOTTEN_FIELD = '*'

-- In the roster of a local server after a flush: a channel that each client joins once it has
-- recovered. Its name is the common channel, a colon and the time, so that it counts no recovery
-- from an earlier flush.
local RECOVERED_FIELD = '~'

-- INFO has the uptime in seconds. The process started at most this long after the estimate `start`.
local START_ERROR_MILLIS = 2000

-- From `start`, so 1.8 to 2.8 s after the process has started.
local FIRST_START_MILLIS = 3800

-- How far a primary's clock may be ahead of its replica's.
local CLOCK_SKEW_MILLIS = 2000

-- Added to the time after which a forgotten session has certainly expired.
local EXPIRY_MARGIN_MILLIS = 1000

local function listFields(hash)
  return redis.call('HRANDFIELD', hash, 1000000000)
end

-- Returns the stored history, if any, and whether it is unconfirmed.
local function readHistory(roster)
  local stored = redis.call('HGET', roster, HISTORY_FIELD)
  if stored and string.sub(stored, 1, 1) == UNCONFIRMED then
    return string.sub(stored, 2), true
  end
  return stored, false
end

-- Whether the stored history differs from the server's. A primary that was never promoted keeps
-- its data when only its replication id changes.
local function isNewHistory(known, caller)
  return not known or known ~= caller.history
    and (caller.promoted or string.match(known, '%S*') ~= string.match(caller.history, '%S*'))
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

-- Such a renewal cannot come from the process's own snapshot, so it has copied a primary.
local function wasRenewedSinceStart(newest, start)
  return start and newest >= start + START_ERROR_MILLIS + CLOCK_SKEW_MILLIS
end

-- Whether a server that took over from another may lack valid sessions, for another reason than
-- replication lag.
local function mayHaveForgottenSessions(caller, known, newest, now, longest)
  -- A replica of any age loses everything when it copies a primary that has restarted empty.
  if not caller.hasLayout and not known then
    return true
  end
  -- A server of unknown age is trusted only with the data of clients that kept no history.
  local young = known
  if caller.start then
    local uptime = now - caller.start - START_ERROR_MILLIS
    young = uptime < longest + OVERLAP_MILLIS + EXPIRY_MARGIN_MILLIS
  end
  -- A replica of the very primary that clients last used lags like any other, however young it is.
  -- A primary that had restarted would have another id.
  local followedLastPrimary = known and caller.followed == string.match(known, ' (%S+)')
  return young and not wasRenewedSinceStart(newest, caller.start) and not followedLastPrimary
end

-- A flush keeps subscriptions, and clients subscribe to the common channel only after they have
-- written the roster. Tells them, and returns a plan if the data was flushed.
local function planAfterFlush(caller, now)
  local listeners = tonumber(redis.pcall('PUBLISH', caller.common, 'flushed')) or 0
  if listeners > 0 or caller.predecessor ~= '' and not caller.left then
    -- Test suites flush before each test, so a local server awaits only its connected clients.
    return caller.isLocal and {from = now, since = now, flushed = true}
      or {from = now + OVERLAP_MILLIS, since = now, forgotten = true}
  end
end

-- Returns the plan for a server that has just come into use:
--   from         the earliest end of the pause
--   since        until when another server may have been in use; nil if the pause ends at `from`
--   forgotten    whether sessions may exist that the server does not have
--   unconfirmed  whether a client that knew an earlier server must plan again
local function planAfterNewServer(caller, known, entries, newest, now, longest, replanning)
  local start = caller.start
  local ownData = not caller.promoted
    and (replanning or not known or not wasRenewedSinceStart(newest, start))
  if ownData and caller.isLocal and not caller.left and not (known and next(entries)) then
    return {from = math.min(now + OVERLAP_MILLIS, (start or now) + FIRST_START_MILLIS),
      unconfirmed = true}
  elseif ownData and start then
    -- Only a client with a live session can tell that an earlier server outlasted this one's start.
    local left = caller.predecessor ~= '' and caller.left or now
    return {from = now + OVERLAP_MILLIS, forgotten = true, unconfirmed = not caller.left,
      since = math.min(now, math.max(start + START_ERROR_MILLIS, now - left))}
  end
  return {from = now + OVERLAP_MILLIS, since = now,
    forgotten = mayHaveForgottenSessions(caller, known, newest, now, longest)}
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

-- Records the server, and pauses if a lost lease can still be valid. Returns whether it paused.
local function beginGracePeriod(shard, descriptions, roster, caller, known, replanning)
  local now, longest = math.ceil(shard.now), caller.longest
  local entries, newest = findRecentSessions(shard, descriptions)
  for _, entry in pairs(entries) do
    longest = math.max(longest, sessionTtl(entry))
  end
  local plan = not known and planAfterFlush(caller, now)
    or planAfterNewServer(caller, known, entries, newest, now, longest, replanning)
  redis.call('HSET', roster, HISTORY_FIELD,
    (plan.unconfirmed and UNCONFIRMED or '') .. caller.history)

  local _, earlierEnd = readPause(shard)
  local ends = math.max(earlierEnd or 0, plan.since and plan.since + OVERLAP_MILLIS + longest
    or plan.from)
  -- The roster of an unfinished period carries over. A period that was begun without a session
  -- stays if its client exits; once its time is up, the shard is like one that nobody has visited.
  if not (earlierEnd and (earlierEnd > now or next(entries))) then
    clearRoster(roster)
  end
  if ends <= now then
    return false
  end
  -- Without a stored history, the sessions belong to clients that would never report.
  if known then
    awaitSessions(shard, descriptions, roster, entries)
  end
  if plan.forgotten then
    redis.call('HSET', roster, FORGOTTEN_FIELD, '')
  elseif plan.flushed then
    redis.call('HSET', roster, RECOVERED_FIELD, caller.common .. ':' .. integer(now))
  end
  writePause(shard, math.min(plan.from, ends), ends, longest)
  return true
end

-- A client from before the crash may know of a longer TTL than the one that began the pause.
local function allowForLongerTtl(shard, caller)
  local from, ends, longest = readPause(shard)
  if longest and caller.left and caller.longest > longest then
    writePause(shard, from, ends + caller.longest - longest, caller.longest)
  end
end
