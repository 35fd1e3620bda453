--[[
Forgets a latch, and notifies those who await it.

KEYS[1] sessions   the shard's session table
KEYS[2] latch      the last round of the latch
KEYS[3] counted    the count-downs of an open round
KEYS[4] awaiting   its waiters: session by request

ARGV[1] session    the caller's session
ARGV[2] epoch      number of the caller's connection, 1 or more
ARGV[3] present    the last round, over or not, 1 or more

Returns 'applied ROUND FROM COUNT'  nothing of it is left: 0 0 0
        'other ROUND FROM COUNT'    another round is the last one, 0 for none
        'gone'                      the session has ended
        'forgotten'                 the server has lost the session
        'stale'                     a newer connection has taken over

Complexity  O(1), with up to 500 clients notified, and the count-downs freed in the background
Called by   DeleteLatch
Keeps       A round that was begun since then stays. Who is not told finds out by asking again.
            Out of memory: nothing is written but deletions.
Twice       The second call finds another round, or none.
]]
local sessions, latch, counted, awaiting = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local session, epoch, present = ARGV[1], ARGV[2], ARGV[3]

local shard = readShard(sessions, session)
local rejected = checkCaller(shard, epoch)
if rejected then
  return rejected
end
local state = readLatch(latch, counted)
if tonumber(state.round) ~= tonumber(present) then
  return 'other ' .. describeLatch(state)
end
redis.call('UNLINK', latch, counted)
notifyLatchWaiters(shard, awaiting, state.round, 'deleted')
redis.call('UNLINK', awaiting)
removeFromIndex(shard, latch)
return 'applied 0 0 0'
