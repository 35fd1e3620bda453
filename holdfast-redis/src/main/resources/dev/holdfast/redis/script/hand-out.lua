--[[
Included after choose.lua; expects what that binds, and changed, whether used is to be written in
any case.

Writes down who waits no more and who holds now. Then tells the clients of those that hold, and of
those that are refused: one message for each client, sent behind the first command that writes, so
that nobody is told of a grant where the server refuses to write. That command is one that Redis
allows without memory, and it lets all later ones pass. The record of a lock stays while somebody
holds or waits, that of a semaphore is left as it is. A message that the server forbids is treated
as lost: the waiter learns of its grant by polling.
]]
local leaving, forgotten, news, latest = dropped, {}, {}, heir and heir.sequence
for k = 1, #dropped do
  forgotten[k] = dropped[k]
end
for k = 1, #gone do
  forgotten[#forgotten + 1] = gone[k]
end
if heir and heir.waited then
  leaving[#leaving + 1], forgotten[#forgotten + 1] = heir.request, heir.request
end
for k = 1, #shared do
  if shared[k].waited then
    leaving[#leaving + 1] = shared[k].request
  end
end
local idle = not heir and used <= 0 and left <= 0
if idle then
  redis.call('HDEL', sessions, record)
elseif not heir then
  -- include retain.lua
end
if #leaving > 0 then
  redis.call('ZREM', queue, unpack(leaving))
end
if #forgotten > 0 then
  redis.call('HDEL', waiters, unpack(forgotten))
end
for k = 1, #shared do
  local its = shared[k]
  latest = its.sequence
  redis.call('ZADD', holders, string.format('%.0f', its.last), its.request)
  redis.call('HSET', waiters, its.request,
    table.concat({'h', its.session, its.sequence, its.units, its.bound, its.about}, ' '))
  if its.request ~= asker then
    news[its.session] = news[its.session] or {}
    table.insert(news[its.session], its.request .. ' ' .. its.sequence)
  end
end
if #gone > 0 then
  redis.call('ZREM', holders, unpack(gone))
end
if #later > 0 then
  redis.call('ZADD', holders, unpack(later))
end
for its, entry in pairs(caps) do
  redis.call('HSET', sessions, its, entry)
end
if used <= 0 and not idle and (changed or #gone > 0) then
  redis.call('HDEL', waiters, '#')
elseif used > 0 and (changed or #gone > 0 or #shared > 0) then
  redis.call('HSET', waiters, '#', string.format('%.0f', used))
end
if latest then
  redis.call('HSET', sessions, '#', latest, record, '9' .. clock)
end
local nobody = 'w 0000000000000 0000000000000000   '
if heir then
  redis.call('SET', record, table.concat({left > 0 and 'w' or '-', heir.bound, heir.sequence,
    heir.request, heir.session, heir.about}, ' '))
elseif idle and counted then
  redis.call('DEL', waiters, holders)
elseif idle then
  redis.call('DEL', record, waiters, holders)
elseif not counted and held ~= nobody then
  redis.call('SET', record, nobody)
end
if heir and heir.request ~= asker then
  redis.pcall('PUBLISH', channels .. heir.session, table.concat({'grant', heir.request,
    heir.sequence, left > 0 and 'others' or 'alone', record}, ' '))
end
for its, words in pairs(news) do
  redis.pcall('PUBLISH', channels .. its, table.concat({'grants', #words,
    left > 0 and 'others' or 'alone', table.concat(words, ' '), record}, ' '))
end
for its, text in pairs(refused) do
  redis.pcall('PUBLISH', channels .. its, text)
end
-- Nobody releases a minimum hold, so waiters ask again now to learn when it expires.
local first = heir or shared[1]
if first and left > 0 and string.sub(first.request, 1, 5) == 'hold:' then
  for _, id in ipairs(redis.call('ZRANGE', queue, 0, 99)) do
    local owner = string.match(redis.call('HGET', waiters, id) or '- -', '^%S+', 3)
    redis.pcall('PUBLISH', channels .. owner, 'refused ' .. id)
  end
end
