--[[
Takes a lock of the published format on this node if nobody has it, and numbers the grant.

KEYS[1] plain      the lock: exists while it is held, and has the holder's value
KEYS[2] counter    the last number that was given for the lock on this node

ARGV[1] value      'hf:', how many milliseconds the lock can last at most, ':', and a text that was
                   never used for another attempt
ARGV[2] lasts      how many milliseconds the lock lasts, 1 or more

Returns 'granted NUMBER'    it is held with this value now
        'held ours NUMBER TEXT'    a program that publishes its releases holds it, for so many ms
                              more, with a value that begins so
        'held others NUMBER TEXT'  any other program holds it, for so many ms more, -1 for no end
        'exhausted'           no number is left below 2^53

Complexity  O(1)
Called by   TakePlain
Keeps       S2: the number is higher than every earlier one of this node, and not lower than the
            clock without its last 20 bits, so that nodes which are healthy agree, and one that has
            lost its data is ahead of what it gave before once it may vote again.
            L2: a lock that lasts longer than its value says was set before the clock was stepped
            back. From now on it lasts as long as that, which no holder counts on for longer.
Twice       The second time it is held.
]]
local plain, counter = KEYS[1], KEYS[2]
local value, lasts = ARGV[1], ARGV[2]

local held = redis.call('GET', plain)
if held then
  local left = redis.call('PTTL', plain)
  local ours = decodePlain(held)
  if ours then
    local most = tonumber(ours.millis or left)
    if left > most then
      redis.call('PEXPIRE', plain, most)
      left = most
    end
    return 'held ours ' .. left .. ' ' .. string.sub(held, 1, 64)
  end
  return 'held others ' .. left .. ' ' .. string.sub(held, 1, 64)
end

local last = tonumber(redis.call('GET', counter) or 0)
local time = redis.call('TIME')
local micros = time[1] * 1000000 + time[2]
local number = math.max(last + 1, micros - micros % 1048576)
if number > 9007199254740991 then
  return 'exhausted'
end
number = string.format('%.0f', number)
redis.call('SET', plain, value, 'NX', 'PX', lasts)
redis.call('SET', counter, number, 'PX', '86400000')
return 'granted ' .. number
