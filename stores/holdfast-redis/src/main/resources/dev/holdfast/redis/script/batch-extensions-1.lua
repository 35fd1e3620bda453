--[[
Runs several calls of extend-lock in order, with one session check and one reading of the clock.

KEYS[1] sessions   the shard's session table
Further ones       three for each operation: record, waiters, holders

ARGV[1] session    the caller's session
ARGV[2] epoch      number of the caller's connection, 1 or more
Further ones       two for each operation: request, lease

Returns one letter for each operation, in order: s for stored, n for not holding, e for an error.
        It is empty if the caller is rejected. An operation with an e, or without a letter, must be
        sent on its own, which also reports the reason

Complexity  O(n) with n operations; each O(log m) with m sharers
Tested by   BatchExtensionsScriptTest
Keeps       S3, as extend-lock does. An error affects only its operation.
Twice       The times count from the second call.
]]
local sessions = KEYS[1]
local session, epoch = ARGV[1], ARGV[2]

local shard = readShard(sessions, session)
if checkCaller(shard, epoch) then
  return ''
end

local function extend(k)
  local record, waiters, holders = unpack(KEYS, 3 * k - 1, 3 * k + 1)
  local request, lease = unpack(ARGV, 2 * k + 1, 2 * k + 2)
  return extendLease(shard, record, waiters, holders, request, lease)
end

local letters = {}
for k = 1, (#KEYS - 1) / 3 do
  local ok, reply = pcall(extend, k)
  letters[k] = not ok and 'e' or reply == 'stored' and 's' or 'n'
end
return table.concat(letters)
