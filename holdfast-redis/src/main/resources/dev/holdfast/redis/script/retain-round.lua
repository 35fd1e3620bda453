--[[
Included where a round of a latch has ended; expects the keys, clock and current (the round).

Indexes the latch with a time one day ahead: until then the sweep keeps the round for clients that
missed its end. The entry names the round, because older clients begin rounds without updating it.
]]
redis.call('HSET', sessions, latch, string.format('9%016.0f %s', clock + 86400000000, current))
