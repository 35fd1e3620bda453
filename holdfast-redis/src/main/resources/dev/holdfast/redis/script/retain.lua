--[[
Included where a lock or semaphore stays in use; expects the keys, counted and clock.

Removes the TTLs that an older client's scripts may have set, so that nothing can be evicted, and
indexes the record for the sweep. Those scripts give queue or holders a TTL only together with
waiters. The first write is one that Redis allows when it is out of memory.
]]
if not counted then
  redis.call('PERSIST', record)
end
if redis.call('PERSIST', waiters) == 1 then
  redis.call('PERSIST', queue)
  redis.call('PERSIST', holders)
end
redis.call('HSET', sessions, record, '9' .. clock)
