-- The session table: liveness, the sequence counter and the sweep's index. A `shard` holds what one
-- script call has read:
--   sessions        the key of the table
--   session, entry  the caller's session and its entry, if any
--   last            the last sequence issued, if any
--   grace           the pause after a crash, if any; see grace.lua
--   clock, now      the server's time: microseconds as 16 digits, and milliseconds as a number
--   deferred        in a batch: index changes that are written at its end
--   examined        how many waiters and sharers the call has examined

local function serverClock()
  local time = redis.call('TIME')
  return time[1] .. (#time[2] == 6 and time[2] or string.sub('00000' .. time[2], -6))
end

-- All but the first parameter are optional.
local function newShard(sessions, session, entry, last, grace, clock)
  clock = clock or serverClock()
  return {sessions = sessions, session = session, entry = entry, last = last, grace = grace,
    clock = clock, now = clock / 1000, examined = 0}
end

local function readShard(sessions, session)
  return newShard(sessions, session, unpack(redis.call('HMGET', sessions, session, '#', '@')))
end

-- Returns the reply for a caller that must not proceed, otherwise nil.
local function checkCaller(shard, epoch)
  if not shard.entry then
    -- The table has a counter from its first use, and a mark while leases can be reclaimed.
    local counter, mark = unpack(redis.call('HMGET', shard.sessions, '#', '^'))
    return (mark or not counter) and 'forgotten' or 'gone'
  elseif shard.entry <= shard.clock then
    return 'gone'
  end
  local attached = sessionEpoch(shard.entry)
  if attached ~= epoch and tonumber(attached) > tonumber(epoch) then
    return 'stale'
  end
end

-- Returns a session's entry unless it has expired. An entry begins with its deadline, so comparing
-- it with the clock as text compares the times.
local function liveSession(shard, session)
  local entry = shard.entry
  if session ~= shard.session then
    entry = redis.call('HGET', shard.sessions, session)
  end
  return entry and entry > shard.clock and entry
end

-- When a lease expires unless its session is renewed; 0 without a session.
local function leaseExpiry(entry, bound)
  local deadline = entry and tonumber(sessionDeadline(entry)) or 0
  return bound == NO_BOUND and deadline or math.min(deadline, tonumber(bound))
end

-- After the clock was set back, a deadline can be more than one TTL away. Returns the corrected
-- entry in that case.
local function cappedSession(shard, entry)
  local ttl = entry and sessionTtl(entry)
  if ttl and sessionDeadline(entry) - shard.now > ttl then
    return encodeSession(math.ceil(shard.now + ttl), ttl, sessionEpoch(entry))
  end
end

local function leaseBound(shard, millis)
  return millis == '0' and NO_BOUND or timestamp(math.ceil(shard.now) + millis)
end

-- The clock, or the last sequence plus one if that is greater; nil from 2^53, where Lua cannot
-- count. The client's own high-water mark is not needed: open-session raised the counter to it, and
-- the counter is only lost together with the sessions. Also nil in a grace period, which stops every
-- grant and handoff.
local function nextSequence(shard)
  local last = shard.last
  if shard.grace then
    return nil
  elseif not last or last < shard.clock then
    return shard.clock
  end
  last = tonumber(last)
  return last < 9007199254740991 and string.format('%016.0f', last + 1) or nil
end

-- Indexes a record for the sweep, and stores the sequence of a grant if one is given. The leading 9
-- makes older clients skip the field as an unexpired session.
local function addToIndex(shard, record, sequence)
  shard.last = sequence or shard.last
  if shard.deferred then
    shard.deferred[record] = true
  elseif sequence then
    redis.call('HSET', shard.sessions, '#', sequence, record, '9' .. shard.clock)
  else
    redis.call('HSET', shard.sessions, record, '9' .. shard.clock)
  end
end

local function removeFromIndex(shard, record)
  if shard.deferred then
    shard.deferred[record] = false
  else
    redis.call('HDEL', shard.sessions, record)
  end
end

local function writeDeferred(shard)
  local added, removed, value = shard.last and {'#', shard.last} or {}, {}, '9' .. shard.clock
  for record, indexed in pairs(shard.deferred) do
    if indexed then
      added[#added + 1] = record
      added[#added + 1] = value
    else
      removed[#removed + 1] = record
    end
  end
  if #added > 0 then
    redis.call('HSET', shard.sessions, unpack(added))
  end
  if #removed > 0 then
    redis.call('HDEL', shard.sessions, unpack(removed))
  end
end

-- Takes fields of the table with their values. Removes expired sessions and revocations, and
-- returns the indexed records that were neither used nor swept in the last minute, or in the last
-- `idle` milliseconds if given.
local function sweepSample(shard, descriptions, sample, idle)
  local due, cutoff = {}, string.format('9%016.0f', shard.clock - (idle or 60000) * 1000)
  for i = 1, #sample, 2 do
    local field, value = sample[i], sample[i + 1]
    if string.sub(field, 1, 1) == '{' then
      if value <= cutoff then
        due[#due + 1] = field
      end
    elseif field ~= '#' and tonumber(sessionDeadline(value)) <= shard.now then
      redis.call('HDEL', shard.sessions, field, '!' .. field)
      redis.call('HDEL', descriptions, field)
    end
  end
  return due
end

local function channelOf(shard, session)
  return string.sub(shard.sessions, 1, -2) .. 'c:' .. session
end

-- Where PUBSUB is forbidden there is no count, and every session counts as listening.
local function isListening(shard, session)
  return redis.pcall('PUBSUB', 'NUMSUB', channelOf(shard, session))[2] ~= 0
end

-- A message that the server forbids counts as lost; clients also poll.
local function notify(shard, session, message)
  redis.pcall('PUBLISH', channelOf(shard, session), message)
end
