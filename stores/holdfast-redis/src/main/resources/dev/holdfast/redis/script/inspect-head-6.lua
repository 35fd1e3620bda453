--[[
Reads the first holders and waiters of a lock or semaphore, and counts the others.

KEYS[1] sessions      the shard's session table
KEYS[2] record        the lock's exclusive holder, or the semaphore's permit count
KEYS[3] queue         the waiters in FIFO order
KEYS[4] waiters       details of the waiters and sharers
KEYS[5] holders       the sharers by expiry
KEYS[6] descriptions  the client of each session

ARGV[1] listed        how many sharers to examine, and how many waiters: 1 or more

Returns a list: the number of sharers that were not examined, their units, the number of waiters
        that were not examined, the capacity; then four elements, as in inspect-lock, for the
        exclusive holder and for each sharer and waiter that was examined and is live

Complexity  O(log n + listed) with n sharers and waiters
Called by   InspectHead
Keeps       An expired holder is never listed, but may be counted.
Twice       Changes nothing.
]]
local sessions, record, queue, waiters, holders = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5]
local descriptions, listed = KEYS[6], tonumber(ARGV[1])

local shard = newShard(sessions)
local lock = loadLock(shard, record, queue, waiters, holders, redis.call('GET', record))
local reply = {'0', '0', '0', integer(lock.capacity)}
local function addRow(remaining, text, request, owner)
  reply[#reply + 1] = integer(math.floor(remaining))
  reply[#reply + 1] = text
  reply[#reply + 1] = request
  reply[#reply + 1] = redis.call('HGET', descriptions, owner) or ''
end
-- Returns how many members of the sorted set were not examined, and the units of the sharers that
-- were.
local function addFirst(key)
  local requests, units = redis.call('ZRANGE', key, 0, listed - 1), 0
  for _, request in ipairs(requests) do
    local text = redis.call('HGET', waiters, request)
    local sharer = decodeSharer(text)
    local party = sharer or decodeWaiter(text)
    local expiry = party and leaseExpiry(liveSession(shard, party.session), party.bound or NO_BOUND)
    if party and expiry > shard.now then
      addRow(expiry - shard.now, text, request, party.session)
    end
    units = units + (sharer and sharer.units or 0)
  end
  return #requests < listed and 0 or redis.call('ZCARD', key) - listed, units
end
if lock.holder then
  addRow(lock.holder.remaining, lock.text, '', lock.holder.session)
end
local omitted, examinedUnits = addFirst(holders)
if omitted > 0 then
  reply[1] = integer(omitted)
  reply[2] = integer(math.max(0, (redis.call('HGET', waiters, '#') or 0) - examinedUnits))
end
reply[3] = integer((addFirst(queue)))
return reply
