-- Grants free units to waiters in FIFO order: plans, writes, then notifies. A `plan` has:
--   exclusive  the grant of all units, or nil
--   shared     the grants of some units
--   dequeued   requests that leave the queue
--   deleted    those of them that do not become sharers
--   refused    by session, the message about requests that exceed the capacity
--   listening  by session, whether its client is subscribed
--   skipped    the first waiter whose client is not
--   scan       the search for dead sharers
--   sequence   for the next grant; nil if none is left
--   done       whether granting has stopped
--   contended  whether waiters remain
--   more       whether a limit was reached, so that the caller must call again

-- Grants a candidate its units, or stops the plan: nobody overtakes a waiter that does not fit.
local function offer(lock, plan, candidate)
  local shard, scan, wanted = lock.shard, plan.scan, candidate.units
  local units = wanted == 'all' and lock.capacity or tonumber(wanted)
  findDeadSharers(lock, scan, units)
  units = units or math.max(1, lock.capacity - lock.used)
  if lock.used + units > lock.capacity then
    plan.done = true
    plan.more = scan.seen >= SHARERS_MAX and #scan.dead > 0 and scan.live + units <= lock.capacity
    return
  end

  local bound = candidate.bound or NO_BOUND
  local grant = {request = candidate.request, session = candidate.session, about = candidate.about,
    sequence = plan.sequence, units = units, bound = bound,
    expiry = leaseExpiry(candidate.entry, bound)}
  shard.last = grant.sequence
  if wanted == 'all' then
    plan.exclusive, plan.done = grant, true
  else
    table.insert(plan.shared, grant)
    lock.used, lock.changed = lock.used + units, true
    countLive(scan, units, grant.expiry)
    plan.sequence = nextSequence(shard)
    plan.done = not plan.sequence
  end
  if not candidate.new then
    table.insert(plan.dequeued, grant.request)
    if plan.exclusive then
      table.insert(plan.deleted, grant.request)
    end
  end
end

-- Drops a dead or oversized waiter, skips one that would not hear of a grant, or makes an offer.
local function considerWaiter(lock, plan, request, caller)
  local waiter = decodeWaiter(redis.call('HGET', lock.waiters, request))
  local entry = waiter and liveSession(lock.shard, waiter.session)
  if not entry or (tonumber(waiter.units) or 0) > lock.capacity then
    table.insert(plan.dequeued, request)
    table.insert(plan.deleted, request)
    if entry then
      plan.refused[waiter.session] = (plan.refused[waiter.session] or 'refused') .. ' ' .. request
    end
    return
  end
  waiter.request, waiter.entry = request, entry
  local eligible = waiter.fair or request == caller or plan.listening[waiter.session]
  if eligible == nil then
    eligible = isListening(lock.shard, waiter.session)
    plan.listening[waiter.session] = eligible
  end
  if eligible then
    offer(lock, plan, waiter)
  else
    plan.skipped = plan.skipped or waiter
  end
end

-- Considers up to 100 waiters and, if there are no others, the newcomer. Writes nothing.
local function planHandoff(lock, caller, newcomer)
  local sequence = nextSequence(lock.shard)
  local plan = {shared = {}, dequeued = {}, deleted = {}, refused = {}, listening = {},
    scan = newScan(), sequence = sequence, done = not sequence, more = false}
  local fetched, complete = 0, false
  while not plan.done and not complete and fetched < 100 do
    local size = fetched == 0 and 2 or 49
    local page = redis.call('ZRANGE', lock.queue, fetched, fetched + size - 1)
    fetched, complete = fetched + #page, #page < size
    for k = 1, #page do
      if not plan.done then
        considerWaiter(lock, plan, page[k], caller)
      end
    end
  end

  if not plan.done and complete and newcomer then
    offer(lock, plan, newcomer)
  elseif not plan.done and not complete then
    local progressed = #plan.dequeued > 0
    if plan.skipped and #plan.shared == 0 then
      -- Otherwise 100 skipped waiters would hide the rest of the queue for good.
      offer(lock, plan, plan.skipped)
    end
    plan.more = plan.more or not plan.done and progressed
  end
  plan.contended = fetched > #plan.dequeued
    or not complete and redis.call('ZCARD', lock.queue) > #plan.dequeued
  lock.shard.examined = lock.shard.examined + fetched + plan.scan.seen
  return plan
end

-- Unless a newcomer is granted, the first write is one that Redis allows when it is out of memory,
-- after which it allows the others.
local function writeHandoff(lock, plan)
  local shard, scan, exclusive = lock.shard, plan.scan, plan.exclusive
  local unused = not exclusive and lock.used <= 0 and not plan.contended
  if not unused and not exclusive then
    retain(lock)
  end
  if #plan.dequeued > 0 then
    redis.call('ZREM', lock.queue, unpack(plan.dequeued))
  end
  if unused then
    deleteUnused(shard, lock.semaphore, lock.record, lock.waiters, lock.holders)
    return
  end
  for _, request in ipairs(scan.dead) do
    table.insert(plan.deleted, request)
  end
  if lock.changed and lock.used <= 0 then
    table.insert(plan.deleted, '#')
  end
  -- Additions come before removals: a migrating slot does not allow a key to be created again.
  for _, grant in ipairs(plan.shared) do
    writeSharer(lock, grant.request, grant)
  end
  if lock.changed and lock.used > 0 then
    redis.call('HSET', lock.waiters, '#', lock.used)
  end
  if #plan.deleted > 0 then
    redis.call('HDEL', lock.waiters, unpack(plan.deleted))
  end
  if #scan.dead > 0 then
    redis.call('ZREM', lock.holders, unpack(scan.dead))
  end
  if #scan.rescored > 0 then
    redis.call('ZADD', lock.holders, unpack(scan.rescored))
  end
  for session, entry in pairs(scan.capped) do
    redis.call('HSET', shard.sessions, session, entry)
  end
  if exclusive or #plan.shared > 0 then
    addToIndex(shard, lock.record, shard.last)
  end
  if exclusive then
    exclusive.contended = plan.contended
    writeHolder(lock.record, exclusive)
  elseif not lock.semaphore and lock.text ~= PLACEHOLDER then
    redis.call('SET', lock.record, PLACEHOLDER)
  end
end

local function notifyGrant(shard, session, request, sequence, contended, record)
  notify(shard, session,
    'grant ' .. request .. ' ' .. sequence .. (contended and ' others ' or ' alone ') .. record)
end

-- One message of each kind per session.
local function announceHandoff(lock, plan, caller)
  local shard, exclusive, grants = lock.shard, plan.exclusive, {}
  local others = plan.contended and ' others ' or ' alone '
  if exclusive and exclusive.request ~= caller then
    notifyGrant(shard, exclusive.session, exclusive.request, exclusive.sequence, plan.contended,
      lock.record)
  end
  for _, grant in ipairs(plan.shared) do
    if grant.request ~= caller then
      grants[grant.session] = grants[grant.session] or {}
      table.insert(grants[grant.session], grant.request .. ' ' .. grant.sequence)
    end
  end
  for session, list in pairs(grants) do
    notify(shard, session,
      'grants ' .. #list .. others .. table.concat(list, ' ') .. ' ' .. lock.record)
  end
  for session, message in pairs(plan.refused) do
    notify(shard, session, message)
  end
  -- Nobody releases a minimum hold, so waiters poll now to learn when it expires. Likewise, a
  -- waiter may not know of a grace period.
  local first = exclusive or plan.shared[1]
  if plan.contended and (shard.grace or first and string.find(first.request, '^hold:')) then
    for _, request in ipairs(redis.call('ZRANGE', lock.queue, 0, 99)) do
      local waiter = decodeWaiter(redis.call('HGET', lock.waiters, request))
      shard.examined = shard.examined + 1
      if waiter then
        notify(shard, waiter.session, 'refused ' .. request)
      end
    end
  end
end

-- For a lock without a live exclusive holder. The optional `caller` is the request that gets the
-- reply instead of a message; `newcomer` describes it if it neither holds nor waits.
local function handOff(lock, caller, newcomer)
  local plan = planHandoff(lock, caller, newcomer)
  writeHandoff(lock, plan)
  announceHandoff(lock, plan, caller)
  return plan
end

-- The common handoff, which needs no plan: from an exclusive holder to an eligible exclusive waiter
-- at the head of the queue. Returns the reply to the release, or nil without any change.
local function tryHandOffExclusive(shard, record, queue, waiters, releasing, text)
  if not recordNames(text, releasing, true) then
    return nil
  end
  local request, second = unpack(redis.call('ZRANGE', queue, '0', '1'))
  local waiter = request and not string.find(request, '^hold:')
    and decodeWaiter(redis.call('HGET', waiters, request))
  local sequence = waiter and waiter.units == 'all' and liveSession(shard, waiter.session)
    and (waiter.fair or isListening(shard, waiter.session)) and nextSequence(shard)
  if not sequence then
    return nil
  end
  redis.call('ZREM', queue, request)
  redis.call('HDEL', waiters, request)
  addToIndex(shard, record, sequence)
  redis.call('SET', record,
    encodeRecord(second, NO_BOUND, sequence, request, waiter.session, waiter.about))
  notifyGrant(shard, waiter.session, request, sequence, second, record)
  return 'released held'
end
