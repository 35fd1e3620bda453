--[[
Sets and deletes a field, so that a WAIT behind it on the same connection waits for this write and
for all that were made before it, by whomever. An existing key is never deleted: while its slot
migrates, Redis would refuse to create it again.

KEYS[1] sign   a hash, or absent; unchanged afterwards

Returns 'marked'

Complexity  O(1)
Called by   MarkWrite
Keeps       Out of memory: the first write is one that Redis still allows.
Twice       Writes again; nothing changes.
]]
local sign = KEYS[1]

redis.call('HDEL', sign, '~')
redis.call('HSET', sign, '~', '')
redis.call('HDEL', sign, '~')
return 'marked'
