--[[
Releases a granted request or cancels a waiting one, and hands off.

KEYS[1] sessions   the shard's session table
KEYS[2] record     the lock's exclusive holder, or the semaphore's permit count
KEYS[3] queue      the waiters in FIFO order
KEYS[4] waiters    details of the waiters and sharers
KEYS[5] holders    the sharers by expiry

ARGV[1] session    the caller's session
ARGV[2] epoch      number of the caller's connection, 1 or more
ARGV[3] request    the request's id

Returns 'released free|held|more'     it held or waited, and does no more
        'not-holding free|held|more'  it neither held nor waited
        'gone'                        the session has ended
        'forgotten'                   the server has lost the session
        'stale'                       a newer connection has taken over
        held: another request holds; more: the work limit was reached, call again

Complexity  O(1) without waiters and sharers; O(log n) with n, and O(log n) for each of 100 waiters
            and 1,000 sharers at most that are granted or dead, or may have to give way
Called by   ReleaseLock
Keeps       S4: only this very request is freed. L1: the next waiter is granted in the same step.
            Out of memory: the first write is one that Redis still allows.
Twice       The second time it is not found, and only what was left to hand off is handed off.
]]
local sessions, record, queue, waiters, holders = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5]
local session, epoch, request = ARGV[1], ARGV[2], ARGV[3]

local entry, text = redis.call('HGET', sessions, session), redis.call('GET', record)
local attached = entry and sessionEpoch(entry) == epoch
-- tryReleaseExclusive, written out because each closure and table costs as much as a command.
if attached and recordNames(text, request, false) then
  redis.call('DEL', record, queue, waiters, holders)
  redis.call('HDEL', sessions, record)
  return 'released free'
end

local shard = {sessions = sessions, session = session}
local reply = attached and tryReleaseShared(shard, record, queue, waiters, holders, request, text)
if reply then
  return reply
end

shard = readShard(sessions, session)
reply = checkCaller(shard, epoch)
  or tryHandOffExclusive(shard, record, queue, waiters, request, text)
if reply then
  return reply
end

return releaseRequest(loadLock(shard, record, queue, waiters, holders, text), request)
