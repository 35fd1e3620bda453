--[[
Renews or releases a lease that has a minimum hold. The key expires with the later of the two.

KEYS[1] plain      the lock; its value becomes 'hf:', the ceiling, ':' and the lease's value
KEYS[2] counter    the last number that was given for the lock on this node
KEYS[3] state      'NUMBER:LEASE:HOLD:EDITION'. LEASE and HOLD say how many milliseconds before the
                   key each ends; -1 if it has ended

ARGV[1] value      the lease's
ARGV[2] lasts      how many milliseconds the lease lasts; 0 releases it
ARGV[3] number     the lease's number, digits
ARGV[4] restore    '1' to store the lease even if it is missing or has expired, otherwise '0'
ARGV[5] edition    the minimum hold is replaced only if this is higher than the stored one
ARGV[6] remainder  how many milliseconds the minimum hold lasts
ARGV[7] ceiling    the longer of the TTL and the whole minimum hold time, in milliseconds

Returns 'updated'  the lease is renewed, restored or released
        'none'     the lease is missing or has ended
        'other'    another value is set; nothing was changed

Complexity  O(1), and O(1) for each client that listens
Called by   HoldPlain
Keeps       S2: a node that has forgotten the lease and votes for the next one knows its number.
            S4: what is somebody else's is never touched.
            Without memory: the first command that writes is one that Redis then still allows.
Twice       The lease lasts so long from the second time on; the minimum hold is unchanged.
]]
local plain, counter, state = KEYS[1], KEYS[2], KEYS[3]
local value, lasts, number, restore = ARGV[1], tonumber(ARGV[2]), ARGV[3], ARGV[4]
local edition, remainder, ceiling = tonumber(ARGV[5]), tonumber(ARGV[6]), ARGV[7]

local held = redis.call('GET', plain)
local ours = decodePlain(held) or {}
if held and (ours.owner or held) ~= value then
  return 'other'
end
if not held and restore ~= '1' then
  return 'none'
end

local left = redis.call('PTTL', plain)
local live = true
local leaseLead, holdLead, stored =
  string.match(ours.owner and redis.call('GET', state) or '', ':(.+):(.+):(.+)')
if stored then
  live = restore == '1' or (leaseLead ~= '-1' and left > tonumber(leaseLead))
  if edition < tonumber(stored) and lasts > 0 and leaseLead ~= '-1' then
    -- A delayed renewal must not undo an extension of the lease time.
    lasts = math.max(lasts, left - leaseLead)
  end
  if edition <= tonumber(stored) then
    edition, ceiling = tonumber(stored), ours.millis
    -- The ceiling matters after the clock was stepped back.
    remainder = holdLead == '-1' and 0 or math.min(left - holdLead, tonumber(ceiling))
  end
end
if not live then
  lasts = 0
end

local expiry = math.max(lasts, remainder)
if expiry == 0 then
  redis.call('DEL', plain, state)
  redis.call('PEXPIRE', counter, '86400000')
else
  local millis = string.format('%.0f', expiry)
  redis.call('PEXPIRE', plain, millis)
  redis.call('SET', plain, encodePlainHold(ceiling, value), 'PX', millis)
  leaseLead = lasts > 0 and expiry - lasts or -1
  holdLead = remainder > 0 and expiry - remainder or -1
  local text = string.format('%s:%.0f:%.0f:%.0f', number, leaseLead, holdLead, edition)
  redis.call('SET', state, text, 'PX', millis)
  -- Listings find a lock by its counter, which therefore outlasts the hold.
  local last = math.max(tonumber(redis.call('GET', counter) or 0), tonumber(number))
  local kept = string.format('%.0f', expiry + 86400000)
  redis.call('SET', counter, string.format('%.0f', last), 'PX', kept)
end
-- Waiters sleep until the expiry that they last saw.
if expiry == 0 or left - expiry > 100 then
  redis.pcall('PUBLISH', 'holdfast:free:' .. plain, '')
end
return live and 'updated' or 'none'
