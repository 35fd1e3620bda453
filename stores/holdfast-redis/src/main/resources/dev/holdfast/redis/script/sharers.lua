-- The search for dead sharers. It writes nothing; a `scan` collects its results:
--   seen      how many sharers were examined
--   live      units known to be in use: those of live sharers, and grants of this call
--   soonest   the earliest expiry among those, or nil
--   dead      requests to remove
--   rescored  expiry and request of the sharers whose score is out of date
--   capped    corrected entries by session (see cappedSession)

local SHARERS_MAX = 1000

local function newScan()
  return {seen = 0, live = 0, dead = {}, rescored = {}, capped = {}}
end

local function countLive(scan, units, expiry)
  scan.live, scan.soonest = scan.live + units, math.min(scan.soonest or expiry, expiry)
end

-- Examines a page of requests and scores with two commands.
local function scanPage(lock, scan, page)
  local shard, requests, owners, position = lock.shard, {}, {}, {}
  for k = 1, #page / 2 do
    requests[k] = page[2 * k - 1]
  end
  local sharers = redis.call('HMGET', lock.waiters, unpack(requests))
  for k = 1, #requests do
    sharers[k] = decodeSharer(sharers[k]) or {session = '-', units = 0, bound = NO_BOUND}
    local owner = sharers[k].session
    if not position[owner] then
      owners[#owners + 1] = owner
      position[owner] = #owners
    end
  end
  local entries = redis.call('HMGET', shard.sessions, unpack(owners))
  for k, owner in ipairs(owners) do
    scan.capped[owner] = cappedSession(shard, entries[k])
    entries[k] = scan.capped[owner] or entries[k]
  end
  for k, sharer in ipairs(sharers) do
    local expiry = leaseExpiry(entries[position[sharer.session]], sharer.bound)
    local score = tonumber(page[2 * k])
    if expiry <= shard.now then
      lock.used, lock.changed = lock.used - sharer.units, true
      table.insert(scan.dead, requests[k])
    else
      countLive(scan, sharer.units, expiry)
      if score <= shard.now or score > expiry then
        table.insert(scan.rescored, integer(expiry))
        table.insert(scan.rescored, requests[k])
      end
    end
  end
  scan.seen = scan.seen + #requests
end

-- Lowers lock.used by the units of dead sharers, in order of expiry, until `needed` units are free
-- or cannot be. Without `needed` it examines all of them, up to the limit.
local function findDeadSharers(lock, scan, needed)
  while scan.seen < SHARERS_MAX and (not needed
      or lock.used + needed > lock.capacity and scan.live + needed <= lock.capacity) do
    local size = scan.seen == 0 and 10 or 495
    local page = redis.call('ZRANGE', lock.holders, scan.seen, scan.seen + size - 1, 'WITHSCORES')
    if #page > 0 then
      scanPage(lock, scan, page)
    end
    if #page < 2 * size then
      lock.used = scan.live
      break
    end
  end
end
