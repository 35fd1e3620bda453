--[[
Reports the caller's ended sessions, and ends the grace period if it is due.

KEYS[1] sessions      the shard's session table
KEYS[2] descriptions  the client of each session
KEYS[3] roster        the sessions that the grace period awaits

ARGV[1] attached      the caller's sessions that are attached to this server, between spaces
Further ones          up to 100 sessions whose leases were reclaimed, or are known to be lost

Returns 'over'                 locks are granted
        'paused MILLISECONDS'  for so long at most. Then, each after a line feed, the descriptions
                               of up to 10 awaited clients; an empty one stands for clients that the
                               server has forgotten, and ~CHANNEL for those that have yet to
                               recover from a flush and join that channel

Complexity  O(n) with n reported sessions
Tested by   AwaitGraceScriptTest
Keeps       A pause ends only at its limit, or after its minimum if nobody is awaited.
            Out of memory: the first write is one that Redis still allows.
Twice       Nothing more changes, unless the pause has become due.
]]
local sessions, descriptions, roster = KEYS[1], KEYS[2], KEYS[3]
local attached = ARGV[1]
local ended = {unpack(ARGV, 2)}

if #ended > 0 then
  redis.call('HDEL', sessions, unpack(ended))
  redis.call('HDEL', descriptions, unpack(ended))
  redis.call('HDEL', roster, unpack(ended))
end
-- The roster lists the sessions that the grace period awaits, and an attached session has arrived.
-- The roster still has such a session if it attached before the period began.
local recovered = true
for id in string.gmatch(attached, '%S+') do
  redis.call('HDEL', roster, id)
  recovered = recovered and redis.call('HGET', sessions, id)
end

local shard = readShard(sessions, '')
local from, ends, longest = readPause(shard)
if not from then
  return 'over'
end
-- After the clock was set back, the pause must not last longer than a new one.
local excess = from - math.ceil(shard.now) - OVERLAP_MILLIS
if excess > 0 then
  from, ends = from - excess, ends - excess
  redis.call('PERSIST', sessions)
  writePause(shard, from, ends, longest)
end

-- Where PUBSUB is forbidden there is no count, and nobody is awaited.
local function countSubscribers(channel)
  return redis.pcall('PUBSUB', 'NUMSUB', channel)[2] or 0
end

local awaited, channel = {}, redis.call('HGET', roster, RECOVERED_FIELD)
if channel and countSubscribers(string.match(channel, '(.*):')) > countSubscribers(channel) then
  -- A caller joins the channel when it reads this, so it must first have noticed the flush.
  awaited[1] = recovered and '\n' .. RECOVERED_FIELD .. channel or '\n'
elseif channel then
  redis.call('HDEL', roster, RECOVERED_FIELD)
end
local sample = redis.call('HRANDFIELD', roster, 12, 'WITHVALUES')
for i = 1, #sample, 2 do
  if sample[i] ~= HISTORY_FIELD and sample[i] ~= RECOVERED_FIELD and #awaited < 10 then
    awaited[#awaited + 1] = '\n' .. sample[i + 1]
  end
end
local due = #awaited == 0 and from or ends
if shard.now < due then
  return 'paused ' .. integer(math.ceil(due - shard.now)) .. table.concat(awaited)
end
redis.call('HDEL', sessions, PAUSE_FIELD, MARK_FIELD)
return 'over'
