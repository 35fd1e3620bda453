--[[
Counts a latch down once, and notifies those who await it when the count has reached zero.

KEYS[1] sessions   the shard's session table
KEYS[2] latch      the last round of the latch
KEYS[3] counted    the count-downs of an open round
KEYS[4] awaiting   its waiters: session by request

ARGV[1] session    the caller's session
ARGV[2] epoch      number of the caller's connection, 1 or more
ARGV[3] request    the request's id
ARGV[4] round      the round that is to be counted down, 1 or more

Returns 'applied ROUND FROM COUNT'  this request has counted, or the count is zero: the round, the
                                    first of its unbroken series, how often is still to be counted
        'other ROUND FROM COUNT'    another round is the last one, 0 for none
        'more'                      the round has ended, and some were told of it, call again
        'gone'                      the session has ended
        'forgotten'                 the server has lost the session
        'stale'                     a newer connection has taken over

Complexity  O(1), with up to 500 clients notified, and the count-downs freed in the background
Called by   CountLatchDown
Keeps       A request counts once in a round, and in no other round.
            Out of memory: the first write is one that Redis still allows.
Twice       The request is among those that have counted, or the round is over.
]]
local sessions, latch, counted, awaiting = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local session, epoch, request, round = ARGV[1], ARGV[2], ARGV[3], ARGV[4]

local shard = readShard(sessions, session)
local rejected = checkCaller(shard, epoch)
if rejected then
  return rejected
end
local state = readLatch(latch, counted)
if tonumber(state.round) ~= tonumber(round) then
  return 'other ' .. describeLatch(state)
end
if state.count > 0 and redis.call('SISMEMBER', counted, request) == 0 then
  redis.call('PERSIST', latch)
  redis.call('SADD', counted, request)
  state.count = state.count - 1
  if state.count == 0 then
    writeLatch(latch, state)
    retainRound(shard, latch, state.round)
    redis.call('UNLINK', counted)
  end
end
if state.count == 0 and notifyLatchWaiters(shard, awaiting, state.round, 'counted') then
  return 'more'
end
return 'applied ' .. describeLatch(state)
