--[[
Raises the shard's counter to a floor, so that every later sequence exceeds it.

KEYS[1] sessions   the shard's session table

ARGV[1] floor      0 to 2^53 - 1; 0 only reads

Returns 'highest SEQUENCE'  the greater of the counter and the clock

Complexity  O(1)
Called by   RaiseSequence
Keeps       S2: the counter never falls. Out of memory: the first write is one that Redis still
            allows.
Twice       Nothing more changes.
]]
local sessions = KEYS[1]
local floor = tonumber(ARGV[1])

local shard = {sessions = sessions, last = redis.call('HGET', sessions, '#')}
local last = tonumber(shard.last or 0)
if floor > last then
  redis.call('PERSIST', sessions)
  writeCounter(shard, floor, readMark(shard))
end
return string.format('highest %.0f', math.max(floor, last, tonumber(serverClock())))
