--[[
Acquires units of a lock or semaphore. Repeating the call polls the request.

KEYS[1] sessions   the shard's session table
KEYS[2] record     the lock's exclusive holder, or the semaphore's permit count
KEYS[3] queue      the waiters in FIFO order
KEYS[4] waiters    details of the waiters and sharers
KEYS[5] holders    the sharers by expiry

ARGV[1] session    the caller's session
ARGV[2] epoch      number of the caller's connection, 1 or more
ARGV[3] request    the request's id
ARGV[4] about      for display: thread, tab, note
ARGV[5] units      'all' of a lock (default), a number, or 'free' for all available permits
ARGV[6] patience   'wait' (default), 'once' not to wait, or 'fair' to wait and never be skipped
ARGV[7] duration   lease time in milliseconds if granted at once; 0 (default) for none

Returns 'granted SEQUENCE alone|others'       it holds all units; others: somebody waits
        'shared SEQUENCE alone|others UNITS'  it holds so many units
        'queued PLACE MILLISECONDS'           it waits, 1 being next; a holder lasts for that time
        'refused'                             it may not wait, and left no trace
        'too-large PERMITS'                   there are not so many permits, and it does not wait
        'not-set'                             no permits are set, and it does not wait
        'more'                                the work limit was reached, call again
        'exhausted'                           no sequence is left below 2^53
        'grace'                               holders are reclaiming their leases; nothing is changed
        'gone'                                the session has ended
        'forgotten'                           the server has lost the session
        'stale'                               a newer connection has taken over

Complexity  O(1) when free; O(log n) with n waiters and sharers, and O(log n) for each of 100
            waiters and 1,000 sharers at most that are granted or dead, or may have to give way
Called by   RequestLock
Keeps       S1: a record is written only where there is none, or in place of a dead one; a part is
            given only where it is free. S2: sequences of a shard only rise.
Twice       A request that holds gets its grant again, one that waits keeps its place.
]]
local sessions, record, queue, waiters, holders = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5]
local session, epoch, request = ARGV[1], ARGV[2], ARGV[3]
local about, units, patience, duration = ARGV[4], ARGV[5], ARGV[6], ARGV[7]

units = units or 'all'
local fields, clock = redis.call('HMGET', sessions, session, '#', '@'), serverClock()
local entry, last, grace = fields[1], fields[2], fields[3]
-- The usual case of tryAcquireExclusive, written out because each closure and table costs as much
-- as a command.
local usual = units == 'all' and not duration and not grace and (not last or last < clock)
  and entry and entry > clock and sessionEpoch(entry) == epoch
local result = usual and redis.pcall('SET', record,
  encodeRecord(false, NO_BOUND, clock, request, session, about), 'NX')
if result and result.ok then
  redis.call('HSET', sessions, '#', clock, record, '9' .. clock)
  return 'granted ' .. clock .. ' alone'
end

local shard = newShard(sessions, session, entry, last, grace, clock)
local bound = leaseBound(shard, duration or '0')
local reply = checkCaller(shard, epoch)
  or not usual and tryAcquire(shard, record, queue, waiters, holders, request, about, bound, units)
if reply then
  return reply
end

local lock = loadLock(shard, record, queue, waiters, holders, redis.call('GET', record))
if lock.holder then
  return acquireHeld(lock, request, about, units, patience)
end

return acquireUnheld(lock, request, about, units, patience, bound)
