--[[
Included where the session table is sampled; expects the keys sessions and descriptions, now
(milliseconds) and some: fields of the table, each followed by its value.

Removes the sessions and revocation notes that have expired. Binds due: the indexed records that
have been neither used nor swept for a minute. An index entry is the digit 9 and a time; the 9 makes
older clients read it as a session that has not expired.
]]
local due = {}
for i = 1, #some, 2 do
  if string.sub(some[i], 1, 1) == '{' then
    if string.sub(some[i + 1], 2, 14) + 60000 <= now then
      due[#due + 1] = some[i]
    end
  elseif some[i] ~= '#' and tonumber(string.sub(some[i + 1], 1, 13)) <= now then
    redis.call('HDEL', sessions, some[i], '!' .. some[i])
    redis.call('HDEL', descriptions, some[i])
  end
end
