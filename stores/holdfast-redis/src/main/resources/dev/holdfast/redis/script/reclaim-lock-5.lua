--[[
Writes a lease again that a crash has lost, with its original sequence, or restores its lease time.

KEYS[1] sessions   the shard's session table
KEYS[2] record     the lock's exclusive holder, or the semaphore's permit count
KEYS[3] queue      the waiters in FIFO order
KEYS[4] waiters    details of the waiters and sharers
KEYS[5] holders    the sharers by expiry

ARGV[1] session    the caller's fresh session
ARGV[2] epoch      number of the caller's connection, 1 or more
ARGV[3] request    the request's id
ARGV[4] about      for display: thread, tab, note
ARGV[5] units      'all' of a lock, or a number
ARGV[6] sequence   of the grant, 16 digits
ARGV[7] duration   remaining lease time in milliseconds; 0 for none
ARGV[8] notice     a forced revocation of this lock, without its leading REQUEST

Returns 'stored'       the request holds under the caller's session
        'not-holding'  the lock may have been granted since
        'more'         the work limit was reached, call again
        'gone'         the session has ended
        'forgotten'    the server has lost the session
        'stale'        a newer connection has taken over

Complexity  O(log n) with n waiters and sharers, for each of 1,000 sharers at most that give way
Tested by   ReclaimLockScriptTest
Keeps       S1: of two conflicting leases the later one stays, because the other had ended before
            its grant. S4: a request is never taken from another session.
            Out of memory: the first write is one that Redis still allows.
Twice       The lease time counts from the second call.
]]
local sessions, record, queue, waiters, holders = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5]
local session, epoch, request, about, units = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]
local sequence, duration, notice = ARGV[6], ARGV[7], ARGV[8]

local shard = readShard(sessions, session)
local rejected = checkCaller(shard, epoch)
if rejected then
  return rejected
end
local lock = loadLock(shard, record, queue, waiters, holders, redis.call('GET', record))
local sharer, bound = readRequest(lock, request), leaseBound(shard, duration)

local function writeLease(lease)
  if lease.units then
    lease.expiry = leaseExpiry(shard.entry, lease.bound)
    writeSharer(lock, request, lease)
  else
    writeHolder(record, lease)
  end
end

-- Even if its stored lease time has passed, the entry shows that nobody else was granted its units.
local stored = sharer or lock.named and lock.named.request == request and lock.named
if stored and stored.session ~= session then
  return 'not-holding'
elseif stored then
  stored.bound = stored.bound < bound and bound or stored.bound
  retain(lock)
  writeLease(stored)
  return 'stored'
end

local mark = readMark(shard)
if not mark or tonumber(sequence) <= mark.base then
  return 'not-holding'
end

-- Permits need no capacity, so that they count when a lost one is set again. Any other excess can
-- only be lost releases, which end with their sessions.
local rivals = {lock.named}
if units == 'all' then
  for _, id in ipairs(redis.call('ZRANGE', holders, 0, SHARERS_MAX - 1)) do
    local reader = decodeSharer(redis.call('HGET', waiters, id))
    if reader then
      reader.request, rivals[#rivals + 1] = id, reader
    end
  end
end
for _, rival in ipairs(rivals) do
  if rival.sequence >= sequence then
    return 'not-holding'
  end
end

retain(lock)
for _, rival in ipairs(rivals) do
  if rival.units then
    removeSharer(lock, rival.request, rival)
  end
  -- A client that has yet to recover finds out then.
  local entry = liveSession(shard, rival.session)
  if entry and lastRenewal(entry) >= mark.since then
    local _, notes = decodeRevocations(redis.call('HGET', sessions, '!' .. rival.session))
    if #notes <= 50000 then
      redis.call('HSET', sessions, '!' .. rival.session,
        timestamp(math.ceil(shard.now) + 86400000) .. notes .. '\n' .. rival.request .. notice)
    end
    notify(shard, rival.session, 'revoke ' .. rival.request .. notice)
  elseif units ~= 'all' and tonumber(rival.sequence) <= mark.base then
    -- The writer may have downgraded, and must then be able to reclaim its read lock.
    mark.base = rival.sequence - 1
    writeCounter(shard, shard.last, mark)
  end
end
if #rivals >= SHARERS_MAX then
  redis.call('HSET', waiters, '#', integer(lock.used))
  return 'more'
end

removeWaiter(lock, request)
writeLease({request = request, session = session, sequence = sequence, about = about, bound = bound,
  units = tonumber(units), contended = redis.call('EXISTS', queue) == 1})
if units == 'all' then
  redis.call('HDEL', waiters, '#')
else
  redis.call('HSET', waiters, '#', integer(lock.used + units))
  if not lock.semaphore then
    redis.call('SET', record, PLACEHOLDER)
  end
end
return 'stored'
