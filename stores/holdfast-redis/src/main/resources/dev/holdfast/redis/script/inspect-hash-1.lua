--[[
Reads which Redisson thread holds a lock.

KEYS[1] hash       the lock's name

Returns 'held MILLISECONDS CLIENT THREAD'  that thread holds it, for that long unless it renews
        'none'                             the key is absent, Holdfast's, or no lock

Complexity  O(1)
Called by   InspectHash
Keeps       Changes nothing.
Twice       Changes nothing.
]]
local hash = KEYS[1]

local left, owner = readHashOwner(hash)
local client, thread = string.match(owner or '', '^(%S+):(%S+)$')
if not client then
  return 'none'
end
return string.format('held %.0f %s %s', left, client, thread)
