--[[
Begins a step of the sweep: samples the session table, and removes the expired sessions it finds.

KEYS[1] sessions      the shard's session table
KEYS[2] descriptions  the client of each session

ARGV[1] idle          milliseconds without use after which a record is due; a minute by default

Returns a list: the keys of the sampled records that are due for sweep-lock or sweep-latch

Complexity  O(1), with 50 fields sampled
Called by   SampleIndex
Keeps       Live sessions and the index stay. Out of memory: nothing is written but deletions.
Twice       Another sample is taken.
]]
local sessions, descriptions = KEYS[1], KEYS[2]
local idle = ARGV[1]

local shard = newShard(sessions)
return sweepSample(shard, descriptions, redis.call('HRANDFIELD', sessions, 50, 'WITHVALUES'), idle)
