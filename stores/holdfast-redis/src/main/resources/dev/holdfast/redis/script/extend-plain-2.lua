--[[
Sets the expiry of a lease on this node and raises the number of the lock to that of the lease.
Creates a missing key only on request. Notifies waiters if the key now expires earlier.

KEYS[1] plain      the lock: exists while it is held, and has the holder's value
KEYS[2] counter    the last number that was given for the lock on this node

ARGV[1] value      the lease's
ARGV[2] lasts      how many milliseconds the lock lasts, 1 or more
ARGV[3] number     the lease's number, digits
ARGV[4] restore    '1' to create the key if it is missing, otherwise '0'

Returns 'extended'  it lasts so long from now
        'restored'  nobody held it; it lasts so long from now
        'none'      nobody holds it; nothing was changed
        'other'     another value is set; nothing was changed

Complexity  O(1), and O(1) for each client that listens
Called by   ExtendPlain
Keeps       S2: a node that has forgotten the lease and votes for the next one knows its number.
            S4: what is somebody else's is never touched.
Twice       It lasts so long from the second time on.
]]
local plain, counter = KEYS[1], KEYS[2]
local value, lasts, number, restore = ARGV[1], ARGV[2], ARGV[3], ARGV[4]

local held = redis.call('GET', plain)
if held and held ~= value then
  -- A later hold-plain-3.lua may have overtaken this call, and has then renewed the lease itself.
  local ours = decodePlain(held)
  return ours and ours.owner == value and 'extended' or 'other'
end
if not held and restore ~= '1' then
  return 'none'
end
local last = tonumber(redis.call('GET', counter) or 0)
-- Listings find a lock by its counter. Redis allows this write when it is out of memory, and then
-- those that follow.
redis.call('PEXPIRE', counter, '86400000')
if last < tonumber(number) then
  redis.call('SET', counter, number, 'PX', '86400000')
end
if not held then
  redis.call('SET', plain, value, 'NX', 'PX', lasts)
  return 'restored'
end
local left = redis.call('PTTL', plain)
redis.call('PEXPIRE', plain, lasts)
-- Waiters sleep until the expiry that they last saw. Network jitter is no reason to wake them.
if left - tonumber(lasts) > 100 then
  redis.pcall('PUBLISH', 'holdfast:free:' .. plain, '')
end
return 'extended'
