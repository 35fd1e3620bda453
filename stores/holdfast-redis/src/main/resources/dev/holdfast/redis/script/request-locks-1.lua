--[[
Asks for several locks of a shard in one step, all units of each; none of them waits.

KEYS[1] sessions   the shard's session table
Further ones       records of the locks, in the order in which they are to be taken

ARGV[1] session    the caller's session
ARGV[2] epoch      number of the caller's connection, 1 or more
ARGV[3] goal       'all' to take none unless all are free, 'some' to take those before the first
                   that is not
Further ones       three for each lock: its request's id; milliseconds that its lease lasts, 0 for
                   no bound; and for display: thread, tab, note

Returns 'all SEQUENCES'         every lock is granted
        'held PLACE SEQUENCES'  the lock at this place, 1 being the first, has a live holder of all
                                its units that is not this request
        'used PLACE SEQUENCES'  the lock at this place has a record of another kind: of the request
                                itself, a dead holder, sharers or a queue; request-lock tells
        'exhausted'             no sequence is left below 2^53
        'grace'                 holders are reclaiming their leases; nothing is changed
        'gone'                  the session has ended
        'forgotten'             the server has lost the session
        'stale'                 a newer connection has taken over
        SEQUENCES: those of the locks granted, in order and parted by commas; - for none

Complexity  O(n) with n locks
Called by   RequestLocks
Keeps       S1: a record is written only where there is none. S2: sequences of a shard only rise.
            Out of memory: the first command that writes fails, and nothing is granted.
Twice       The second time the first of the locks has a record, that of its own request.
]]
local sessions = KEYS[1]
local session, epoch, goal = ARGV[1], ARGV[2], ARGV[3]
local records, details = {unpack(KEYS, 2)}, {unpack(ARGV, 4)}

local shard = readShard(sessions, session)
local rejected = checkCaller(shard, epoch)
if rejected then
  return rejected
end
local first = nextSequence(shard)
if not first or tonumber(first) > 9007199254740992 - #records then
  return shard.grace and 'grace' or 'exhausted'
end
local answer = 'all '
local free = #records
for k, record in ipairs(records) do
  local text = redis.call('GET', record)
  if text then
    local holder = loadLock(shard, record, nil, nil, nil, text).holder
    answer = (holder and holder.request ~= details[3 * k - 2] and 'held ' or 'used ') .. k .. ' '
    free = goal == 'all' and 0 or k - 1
    break
  end
end
if free == 0 then
  return answer .. '-'
end

local granted = {}
shard.deferred = {}
for k = 1, free do
  local request, lease, about = unpack(details, 3 * k - 2, 3 * k)
  granted[k] = nextSequence(shard)
  redis.call('SET', records[k],
    encodeRecord(false, leaseBound(shard, lease), granted[k], request, session, about))
  addToIndex(shard, records[k], granted[k])
end
writeDeferred(shard)
return answer .. table.concat(granted, ',')
