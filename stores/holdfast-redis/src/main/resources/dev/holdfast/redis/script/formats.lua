-- The stored formats of sessions, locks and semaphores; see docs/protocol/redis.md. Times and
-- sequences are fixed-width text, so they compare correctly without a conversion.

local NO_BOUND = '0000000000000'

-- The record of a lock that has sharers or a queue, but no exclusive holder.
local PLACEHOLDER = 'w 0000000000000 0000000000000000   '

-- Lua's own conversion switches to an exponent at 15 digits.
local function integer(number)
  return string.format('%.0f', number)
end

local function timestamp(millis)
  return string.format('%013.0f', millis)
end

-- Session entry: DEADLINE TTL EPOCH.
local function encodeSession(deadline, ttl, epoch)
  -- The TTL has ten characters: 115 days without an exponent. A minimum hold can be longer.
  local width = ttl <= 9999999999 and string.format('%010.0f', ttl) or '0000001e13'
  return timestamp(deadline) .. ' ' .. width .. ' ' .. epoch
end

local function sessionDeadline(entry)
  return string.sub(entry, 1, 13)
end

local function sessionTtl(entry)
  return tonumber(string.sub(entry, 15, 24))
end

local function sessionEpoch(entry)
  return string.sub(entry, 26)
end

-- Lock record: FLAG BOUND SEQUENCE REQUEST SESSION ABOUT.
local function encodeRecord(contended, bound, sequence, request, session, about)
  return (contended and 'w ' or '- ') .. bound .. ' ' .. sequence .. ' ' .. request .. ' '
    .. session .. ' ' .. about
end

-- Returns nil for any other text. The placeholder has an empty request.
local function decodeRecord(text)
  local flag, bound, sequence, request, session, about =
    string.match(text, '^([w-]) (%d+) (%d+) (%S*) (%S*) (.*)$')
  return flag and {contended = flag == 'w', bound = bound, sequence = sequence, request = request,
    session = session, about = about}
end

-- Whether a record, if any, has this holder and flag. Avoids decodeRecord on the fast paths.
local function recordNames(text, request, contended)
  return text and request ~= '' and string.sub(text, 1, 1) == (contended and 'w' or '-')
    and string.find(text, request .. ' ', 34, true) == 34
end

local function setContended(record, contended)
  redis.call('SETRANGE', record, '0', contended and 'w' or '-')
end

-- The letter after the hash tag gives the kind of a key. The session table has only that letter.
local function isSemaphore(sessions, record)
  return string.sub(record, #sessions, #sessions) == 'm'
end

-- Semaphore record: PERMITS, then its recent changes, each after a space.
local function decodePermits(text)
  local permits = string.match(text, '^%d+')
  return tonumber(permits), permits and string.sub(text, #permits + 1)
end

-- Waiter: FLAG SESSION SINCE UNITS ABOUT.
local function encodeWaiter(fair, session, since, units, about)
  return (fair and 'f ' or '- ') .. session .. ' ' .. since .. ' ' .. units .. ' ' .. about
end

-- Returns nil for a missing field or a sharer.
local function decodeWaiter(text)
  local flag, session, since, units, about =
    string.match(text or '', '^([f-]) (%S+) (%S+) (%S+) (.*)$')
  return flag and {fair = flag == 'f', session = session, since = since, units = units,
    about = about}
end

-- Sharer: h SESSION SEQUENCE UNITS BOUND ABOUT.
local function encodeSharer(session, sequence, units, bound, about)
  return 'h ' .. session .. ' ' .. sequence .. ' ' .. units .. ' ' .. bound .. ' ' .. about
end

-- Returns nil for a missing field or a waiter.
local function decodeSharer(text)
  local session, sequence, units, bound, about =
    string.match(text or '', '^h (%S+) (%S+) (%S+) (%S+) (.*)$')
  return session and {session = session, sequence = sequence, units = tonumber(units),
    bound = bound, about = about}
end

-- Revocations: EXPIRY, then a line feed and a note for each. Returns these two parts.
local function decodeRevocations(text)
  return string.match(text or '', '^(%d*)(.*)$')
end

-- Returns the note that begins with this request, or nil, and the other notes.
local function extractNote(notes, request)
  local from, to = string.find(notes, '\n' .. request .. ' ', 1, true)
  if not from then
    return nil, notes
  end
  local rest = string.find(notes, '\n', to, true) or #notes + 1
  return string.sub(notes, from + 1, rest - 1),
    string.sub(notes, 1, from - 1) .. string.sub(notes, rest)
end

-- Plain value: hf:MILLIS:RANDOM. A minimum hold wraps it, with its own limit in milliseconds.
local function encodePlainHold(millis, value)
  return 'hf:' .. millis .. ':' .. value
end

-- Returns nil for another program's value. `owner` is the value that a minimum hold wraps.
local function decodePlain(text)
  local millis, rest = string.match(text or '', '^hf:(%d+):(.*)$')
  return string.find(text or '', '^hf:')
    and {millis = millis, owner = rest and string.match(rest, '^hf:.*$')}
end
