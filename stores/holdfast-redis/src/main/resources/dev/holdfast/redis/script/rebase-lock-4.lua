--[[
Moves a request that the client knows from an earlier session of the same client to a fresh one,
after another server process has taken over.

KEYS[1] sessions   the shard's session table
KEYS[2] record     the lock's exclusive holder, or the semaphore's permit count
KEYS[3] queue      the waiters in FIFO order
KEYS[4] waiters    details of the waiters and sharers

ARGV[1] session    the fresh session
ARGV[2] epoch      number of the caller's connection, 1 or more
ARGV[3] request    the request's id
ARGV[4] former     ids of the sessions that it may be moved from, each between spaces

Returns 'held'          it holds all units, now under the fresh session
        'shared UNITS'  it holds so many units, now under the fresh session
        'queued'        it waits, now under the fresh session
        'missing'       none of these sessions has it
        'gone'          the fresh session has ended
        'forgotten'     the server has lost the session
        'stale'         a newer connection has taken over

Complexity  O(1)
Called by   RebaseLock
Keeps       S4: only this very request is moved, and its sequence and place stay. Not from just any
            session: a call that arrives late must not take it from a session that is fresher.
            Out of memory: the first write is one that Redis still allows.
Twice       The second call finds it under the fresh session.
]]
local sessions, record, queue, waiters = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local session, epoch, request, former = ARGV[1], ARGV[2], ARGV[3], ARGV[4]

local shard = readShard(sessions, session)
local rejected = checkCaller(shard, epoch)
if rejected then
  return rejected
end
local holder = decodeRecord(redis.call('GET', record) or '')
holder = holder and holder.request == request and holder
local text = not holder and redis.call('HGET', waiters, request)
local sharer, waiter = decodeSharer(text), decodeWaiter(text)
local party = holder or sharer or waiter and redis.call('ZSCORE', queue, request) and waiter
if not party then
  return 'missing'
end

if party.session ~= session then
  if not string.find(former, ' ' .. party.session .. ' ', 1, true) then
    return 'missing'
  end
  -- Redis allows this write when it is out of memory, and then those that follow.
  redis.call('PERSIST', sessions)
  if holder then
    holder.session = session
    writeHolder(record, holder)
  elseif sharer then
    redis.call('HSET', waiters, request,
      encodeSharer(session, sharer.sequence, sharer.units, sharer.bound, sharer.about))
  else
    redis.call('HSET', waiters, request,
      encodeWaiter(waiter.fair, session, waiter.since, waiter.units, waiter.about))
  end
end
return holder and 'held' or sharer and 'shared ' .. sharer.units or 'queued'
