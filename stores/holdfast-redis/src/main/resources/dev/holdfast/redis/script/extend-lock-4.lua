--[[
Moves the end of a holder's lease time later, or sets it if there is none yet.

KEYS[1] sessions   the shard's session table
KEYS[2] record     the lock's exclusive holder, or the semaphore's permit count
KEYS[3] waiters    details of the waiters and sharers
KEYS[4] holders    the sharers by expiry

ARGV[1] session    the caller's session
ARGV[2] epoch      number of the caller's connection, 1 or more
ARGV[3] request    the request's id
ARGV[4] lease      milliseconds that the lease lasts from now, 1 or more

Returns 'stored'       the request holds, and its lease time lasts at least that long
        'not-holding'  it does not hold, or its bound has passed
        'gone'         the session has ended
        'forgotten'    the server has lost the session
        'stale'        a newer connection has taken over

Complexity  O(1); O(log n) with n sharers
Called by   ExtendLock
Keeps       S3: the end never moves earlier, and an expired lease is not revived.
Twice       The time counts from the second call.
]]
local sessions, record, waiters, holders = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local session, epoch, request, lease = ARGV[1], ARGV[2], ARGV[3], ARGV[4]

local shard = readShard(sessions, session)
local rejected = checkCaller(shard, epoch)
if rejected then
  return rejected
end
return extendLease(shard, record, waiters, holders, request, lease)
