-- The configuration of luacheck, which dev/check-scripts runs from the repository's root.
std = 'lua51'
read_globals = {'redis', 'cjson', 'KEYS', 'ARGV'}
max_line_length = 100
codes = true

local scripts = 'stores/holdfast-redis/src/main/resources/dev/holdfast/redis/script/'

-- These files predate the check. Add none.
exclude_files = {
  'holdfast-guard/src/main/resources/dev/holdfast/guard/redis/guarded-value-2.lua',
  scripts .. 'acknowledge-revocation-1.lua',
  scripts .. 'acquire-hash-1.lua',
  scripts .. 'await-latch-4.lua',
  scripts .. 'batch-locks-1.lua',
  scripts .. 'change-permits-5.lua',
  scripts .. 'close-session-2.lua',
  scripts .. 'count-latch-down-4.lua',
  scripts .. 'delete-latch-4.lua',
  scripts .. 'end-hold-6.lua',
  scripts .. 'expire-hash-1.lua',
  scripts .. 'extend-lock-4.lua',
  scripts .. 'extend-plain-2.lua',
  scripts .. 'extend-session-1.lua',
  scripts .. 'formats.lua',
  scripts .. 'free-plain-1.lua',
  scripts .. 'handoff.lua',
  scripts .. 'hash-owner.lua',
  scripts .. 'hold-lock-6.lua',
  scripts .. 'hold-plain-3.lua',
  scripts .. 'inspect-hash-1.lua',
  scripts .. 'inspect-head-6.lua',
  scripts .. 'inspect-latch-3.lua',
  scripts .. 'inspect-lock-6.lua',
  scripts .. 'latch.lua',
  scripts .. 'leave-latch-2.lua',
  scripts .. 'lock.lua',
  scripts .. 'look-plain-2.lua',
  scripts .. 'mark-write-1.lua',
  scripts .. 'open-session-3.lua',
  scripts .. 'publish-activity-2.lua',
  scripts .. 'raise-plain-2.lua',
  scripts .. 'raise-sequence-1.lua',
  scripts .. 'read-activity-2.lua',
  scripts .. 'read-latch-2.lua',
  scripts .. 'read-permits-4.lua',
  scripts .. 'rebase-lock-4.lua',
  scripts .. 'release-lock-5.lua',
  scripts .. 'request-lock-5.lua',
  scripts .. 'request-locks-1.lua',
  scripts .. 'requests.lua',
  scripts .. 'revoke-lease-1.lua',
  scripts .. 'sample-index-2.lua',
  scripts .. 'set-latch-4.lua',
  scripts .. 'settle-lock-4.lua',
  scripts .. 'shard.lua',
  scripts .. 'sharers.lua',
  scripts .. 'shrink-lock-5.lua',
  scripts .. 'sweep-latch-4.lua',
  scripts .. 'sweep-lock-5.lua',
  scripts .. 'take-plain-2.lua',
  scripts .. 'uncontended.lua',
  'testing/verification/src/main/resources/dev/holdfast/verification/chaos/worker/'
    .. 'guarded-counter.lua',
}

local function read(path)
  local file = assert(io.open(path))
  local text = file:read('*a')
  file:close()
  return text
end

-- LinkedScript makes the top-level definitions of its libraries visible to every script.
local linker =
  read('stores/holdfast-redis/src/main/java/dev/holdfast/redis/script/LinkedScript.java')
local linked = {}
for library in linker:match('LIBRARIES =(.-);'):gmatch('"(.-)"') do
  local exported = {}
  for definition in ('\n' .. read(scripts .. library)):gmatch('\nlocal ([^\n]+)') do
    local name = definition:match('^function ([%w_]+)') or definition:match('^[%w_]+')
    linked[#linked + 1] = name
    -- 211 is "unused variable": other files use it.
    exported[#exported + 1] = '211/' .. name
  end
  files[scripts .. library] = {ignore = exported}
end
files[scripts] = {read_globals = linked}
