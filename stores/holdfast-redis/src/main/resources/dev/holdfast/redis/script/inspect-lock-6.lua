--[[
Reads who holds a lock or semaphore and who waits for it. Changes nothing.

KEYS[1] sessions      the shard's session table
KEYS[2] record        the lock's exclusive holder, or the semaphore's permit count
KEYS[3] queue         the waiters in FIFO order
KEYS[4] waiters       details of the waiters and sharers
KEYS[5] holders       the sharers by expiry
KEYS[6] descriptions  the client of each session

ARGV[1] skipped       how many to leave out of those that share and, behind them, wait: 0 or more

Returns a list: 'end' or 'more', whether others are left behind those told of; the units that there
        are; then for the holder of all units, if it lives, and for those of up to 500 that share
        or wait, in this order, whose session lives: its milliseconds remaining if nobody renews
        it, its text in record or waiters, its id ('' for the holder of all units, whose text has
        it), the description of its client ('' if none)

Complexity  O(log n + 500) with n that share or wait
Called by   InspectLock
Keeps       An expired holder is never shown.
Twice       Nothing is ever changed.
]]
local sessions, record, queue, waiters, holders = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5]
local descriptions, skipped = KEYS[6], tonumber(ARGV[1])

local shard = newShard(sessions)
local lock = loadLock(shard, record, queue, waiters, holders, redis.call('GET', record))
local answer = {'end', integer(lock.capacity)}
local function add(milliseconds, text, id, owner)
  answer[#answer + 1] = integer(math.floor(milliseconds))
  answer[#answer + 1] = text
  answer[#answer + 1] = id
  answer[#answer + 1] = redis.call('HGET', descriptions, owner) or ''
end
if lock.holder and skipped == 0 then
  add(lock.holder.remaining, lock.text, '', lock.holder.session)
end
local sharing = redis.call('ZCARD', holders)
local found = redis.call('ZRANGE', holders, skipped, skipped + 500)
local behind = math.max(0, skipped - sharing)
if #found <= 500 then
  local waiting = redis.call('ZRANGE', queue, behind, behind + 500 - #found)
  for k = 1, #waiting do
    found[#found + 1] = waiting[k]
  end
end
for k = 1, math.min(#found, 500) do
  local text = redis.call('HGET', waiters, found[k])
  local party = decodeSharer(text) or decodeWaiter(text)
  local expiry = party and leaseExpiry(liveSession(shard, party.session), party.bound or NO_BOUND)
  if party and expiry > shard.now then
    add(expiry - shard.now, text, found[k], party.session)
  end
end
if #found > 500 then
  answer[1] = 'more'
end
return answer
