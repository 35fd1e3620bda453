--[[
Changes how many permits a semaphore has, and serves those for whom they are enough now, or refuses
those for whom they never will be.

KEYS[1] sessions   the shard's session table
KEYS[2] record     how many permits the semaphore has
KEYS[3] queue      the waiters in FIFO order
KEYS[4] waiters    details of the waiters and sharers
KEYS[5] holders    the sharers by expiry

ARGV[1] session    the caller's session
ARGV[2] epoch      number of the caller's connection, 1 or more
ARGV[3] request    the change's id
ARGV[4] action     'set' if none are set, 'add', or 'delete'
ARGV[5] permits    how many to set, or to add (fewer than 0 to take away)
ARGV[6] age        milliseconds since which it may have been made; 0 if it was never sent before, -1
                   if it is known to be made

Returns 'changed PERMITS'       so many there are now, by this call or an earlier one
        'already-set PERMITS'   so many there are, and it stays so
        'out-of-range PERMITS'  so many there are, and it stays so
        'not-set'               there is nothing to add to or to delete
        'unknown'               whether it was made can't be told any more; nothing is changed now
        'more'                  it is changed, or was deleted, and there is more to hand off or to
                                refuse, call again; behind a deletion the last answer is 'not-set'
        'gone'                  the session has ended
        'forgotten'             the server has lost the session
        'stale'                 a newer connection has taken over

Complexity  O(log n) with n waiters and sharers, and O(log n) for each of 1,000 waiters and 1,000
            sharers at most that are granted, refused or dead, or may have to give way
Called by   ChangePermits
Keeps       S1: when permits become fewer, nothing is granted until it fits. The record has no time
            to live. The last 100 changes are known again, with the time at which they were made.
Twice       The second call changes nothing but what was left to hand off.
]]
local sessions, record, queue, waiters, holders = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5]
local session, epoch, request = ARGV[1], ARGV[2], ARGV[3]
local action, permits, age = ARGV[4], tonumber(ARGV[5]), tonumber(ARGV[6])

local shard = readShard(sessions, session)
local rejected = checkCaller(shard, epoch)
if rejected then
  return rejected
end
local text = redis.call('GET', record)
local before, changes = decodePermits(text or '')
local repeated = changes
  and (age < 0 or string.find(changes .. ' ', ':' .. request .. ' ', 1, true))
if not before and action ~= 'set'
    and (action == 'add' or redis.call('EXISTS', queue) == 0) then
  return 'not-set'
end
if action == 'delete' then
  redis.call('DEL', record)
  text = false
elseif not repeated then
  if before and action == 'set' then
    return 'already-set ' .. before
  end
  local now, history = math.floor(shard.now), {}
  for change in string.gmatch(changes or '', ' %S+') do
    table.insert(history, change)
  end
  if age > 0 and #history >= 100 and string.match(history[#history], '%d+') + age >= now then
    return 'unknown'
  end
  local sum = (before or 0) + permits
  if sum < 0 or sum > 2147483647 then
    return 'out-of-range ' .. before
  end
  text = sum .. ' ' .. timestamp(now) .. ':' .. request
    .. table.concat(history, '', 1, math.min(#history, 99))
  redis.call('SET', record, text)
end

local lock = loadLock(shard, record, queue, waiters, holders, text)
if action == 'delete' or permits < 0 then
  local ids, messages = redis.call('ZRANGE', queue, 0, 999), {}
  local texts = #ids > 0 and redis.call('HMGET', waiters, unpack(ids))
  for k, id in ipairs(ids) do
    local waiter = decodeWaiter(texts[k])
    if waiter and tonumber(waiter.units) > lock.capacity then
      removeWaiter(lock, id)
      messages[waiter.session] = (messages[waiter.session] or 'refused') .. ' ' .. id
    end
  end
  for owner, message in pairs(messages) do
    if liveSession(shard, owner) then
      notify(shard, owner, message)
    end
  end
end

lock.used = tonumber(redis.call('HGET', waiters, '#') or 0)
if handOff(lock).more then
  return 'more'
elseif not before and action == 'delete' then
  return 'not-set'
end
return 'changed ' .. lock.capacity
