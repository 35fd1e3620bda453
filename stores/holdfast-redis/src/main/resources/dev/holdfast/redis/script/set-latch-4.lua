--[[
Begins a round of a latch, unless one is open.

KEYS[1] sessions   the shard's session table
KEYS[2] latch      the last round of the latch
KEYS[3] counted    the count-downs of an open round
KEYS[4] awaiting   its waiters: session by request

ARGV[1] session    the caller's session
ARGV[2] epoch      number of the caller's connection, 1 or more
ARGV[3] request    the request's id
ARGV[4] round      the last round, which has ended; 0 if there is none
ARGV[5] count      how often is to be counted down, 0 to 2^53 - 1

Returns 'applied ROUND FROM COUNT'  the round that this request has begun; the first of its unbroken
                                    series; the remaining count
        'other ROUND FROM COUNT'    another round is the last one, or it is open
        'more'                      some who await the ended round were told, call again
        'exhausted'                 no number is left below 2^53
        'gone'                      the session has ended
        'forgotten'                 the server has lost the session
        'stale'                     a newer connection has taken over

Complexity  O(1), with up to 500 clients notified
Called by   SetLatch
Keeps       No number of a round is used twice, and an open round is never replaced.
            Out of memory it is refused.
Twice       The request that began the round is known by its id, and begins no other.
]]
local sessions, latch, counted, awaiting = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local session, epoch, request, round, count = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]

local shard = readShard(sessions, session)
local rejected = checkCaller(shard, epoch)
if rejected then
  return rejected
end
local state = readLatch(latch, counted)
if state.setter == request then
  return 'applied ' .. describeLatch(state)
end
if tonumber(state.round) ~= tonumber(round) or state.count > 0 then
  return 'other ' .. describeLatch(state)
end
-- A round is no grant, so it may begin in a grace period.
shard.grace = nil
local sequence = nextSequence(shard)
if not sequence then
  return 'exhausted'
end
if state.setter and notifyLatchWaiters(shard, awaiting, state.round, 'counted') then
  return 'more'
end

state = {round = sequence, from = state.setter and state.from or sequence, count = tonumber(count),
  setter = request}
writeLatch(latch, state)
writeCounter(shard, sequence, readMark(shard))
-- These exist only if the record of an earlier round was deleted by hand.
redis.call('UNLINK', counted, awaiting)
if state.count == 0 then
  retainRound(shard, latch, sequence)
end
return 'applied ' .. describeLatch(state)
