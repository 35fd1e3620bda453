--[[
Answers several calls of shrink-lock that keep all units, and so only ask whether a request holds.

KEYS[1] sessions   the shard's session table
Further ones       four for each operation: record, queue, waiters, holders

ARGV[1] session    the caller's session
ARGV[2] epoch      number of the caller's connection, 1 or more
Further ones       two for each operation: request, kept

Returns one letter for each operation, in order: s if it holds, n if not, e for an error. It is
        empty if the caller is rejected. An operation with an e, or without a letter, must be sent
        on its own, which also reports the reason

Complexity  O(n) with n operations
Tested by   BatchChecksScriptTest
Keeps       Changes nothing. An error affects only its operation.
Twice       The second call reads again.
]]
local sessions = KEYS[1]
local session, epoch = ARGV[1], ARGV[2]

local shard = readShard(sessions, session)
if checkCaller(shard, epoch) then
  return ''
end

local function holds(k)
  local record, queue, waiters, holders = unpack(KEYS, 4 * k - 2, 4 * k + 1)
  local request = unpack(ARGV, 2 * k + 1, 2 * k + 1)
  local lock = loadLock(shard, record, queue, waiters, holders, redis.call('GET', record))
  if lock.named then
    return heldBy(lock, request)
  end
  local sharer = readRequest(lock, request)
  return sharer and sharer.live
end

local letters = {}
for k = 1, (#KEYS - 1) / 4 do
  local ok, held = pcall(holds, k)
  letters[k] = not ok and 'e' or held and 's' or 'n'
end
return table.concat(letters)
