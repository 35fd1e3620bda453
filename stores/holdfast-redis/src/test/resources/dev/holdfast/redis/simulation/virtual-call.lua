-- Runs a script in virtual time and reproducibly. The last three arguments are the database, the
-- clock in microseconds, and each subscription's channel between spaces. Returns the published
-- channels and messages, and the script's reply.
local channels, clock, database = table.remove(ARGV), table.remove(ARGV), table.remove(ARGV)
local server, published, replaced = redis, {}, {}
server.call('SELECT', database)

function replaced.TIME()
  return {string.sub(clock, 1, -7), tostring(tonumber(string.sub(clock, -6)))}
end

local function countSubscribers(channel)
  local count = 0
  for subscribed in string.gmatch(channels, '%S+') do
    count = count + (subscribed == channel and 1 or 0)
  end
  return count
end

function replaced.PUBLISH(channel, message)
  table.insert(published, {channel, message})
  return countSubscribers(channel)
end

function replaced.PUBSUB(_, channel)
  return {channel, countSubscribers(channel)}
end

-- Takes consecutive fields, from a position that depends on the clock.
function replaced.HRANDFIELD(key, count, withValues)
  local fields, sample = server.call('HKEYS', key), {}
  table.sort(fields)
  for i = 1, math.min(tonumber(count), #fields) do
    local field = fields[(clock + i) % #fields + 1]
    table.insert(sample, field)
    if withValues then
      table.insert(sample, server.call('HGET', key, field))
    end
  end
  return sample
end

local function intercept(call)
  return function(command, ...)
    if replaced[command] then
      return replaced[command](...)
    end
    return call(command, ...)
  end
end

-- luacheck: ignore 211/redis (the inserted script uses it)
local redis = setmetatable({call = intercept(server.call), pcall = intercept(server.pcall)},
  {__index = server})

local function script()
  -- SCRIPT
end

return {published, script()}
