-- Checks the roles that names suggest (roles.lua) against what the files themselves say.
--
-- A service called bootnode may vote like the others. If it were taken for a follower, each replica would get another
-- id, and so another key. Committed cluster files depend on these rules, so a better guess belongs in `init`, which
-- writes its result into the file.

local lists = require "lists"

---@class compose.Members
local members = {}

---@class compose.Stated what the cluster files say beside `compose`
---@field n integer?
---@field list_texts fun(id: integer): string[] the paths, the name and the address that they give this replica

local LAUNCHERS = { "^%-", "^python[%d.]*$", "^b?a?sh$", "^exec$", "^env$", "^node$", "^java$" }
local FOLLOWER_SETTINGS = { "non?%p?vot", "non?%p?valid", "follow", "observ", "learner", "mode", "role" }
local VOTER_SETTINGS = { "vot", "valid", "mine", "mode", "role" }
local COUNT_SETTINGS = { "vot", "valid", "replica", "node", "member", "committee", "cluster", "^%-*n[= ]" }
local FILE_SETTINGS = { "conf", "home", "%.toml", "%.json", "%.ya?ml" } -- a node's own file may give it any role

---@param container Container
---@return string
local function join_command(container)
  local process = container.service.process
  return table.concat(process.entrypoint or {}, " ") .. " " .. table.concat(process.start or {}, " ")
end

---@param text string
---@param container Container
---@return boolean
local function is_named(text, container)
  for _, names in ipairs { container.names, container.service.addresses } do
    for _, name in ipairs(names) do
      if text:find(name, 1, true) and text:find("%f[%w]" .. name:gsub("%p", "%%%0") .. "%f[%W]") then return true end
    end
  end
  return false
end

---Whether the path lies in a bind mount of this container. Only the last part of the mount is compared.
---@param path string
---@param container Container
---@return boolean
local function is_mounted(path, container)
  for _, mount in ipairs(container.service.process.mounts) do
    local leaf = mount.source and mount.source:match("/[^/]+$")
    if leaf and ("/" .. path .. "/"):find(leaf .. "/", 1, true) then return true end
  end
  return false
end

---@param container Container
---@return string[] settings each option and each variable
local function list_settings(container)
  local settings = {}
  for option in join_command(container):gsub(" %-", "\n-"):gmatch("[^\n]+") do
    table.insert(settings, option)
  end
  for name, value in pairs(container.service.process.environment) do
    table.insert(settings, name .. "=" .. value)
  end
  return settings
end

---Whether the path has the number with which the container is started, as keys/2.key has for `--id 2`.
---@param path string
---@param container Container
---@return boolean
local function is_numbered(path, container)
  local number = (path .. "/"):match(".*/(%d+)[./]")
  if not number then return false end
  return lists.any(list_settings(container), function(setting) return setting:find("[= ]" .. number .. "$") end)
end

---How many settings of the cluster files point at the container that has their id in this order.
---@param order Container[]
---@param count integer of the ids that are compared
---@param stated compose.Stated
---@return integer
local function count_matches(order, count, stated)
  local matches = 0
  for place = 1, count do
    for _, text in ipairs(stated.list_texts(place - 1)) do
      if is_named(text, order[place]) then matches = matches + 1 end
      if is_mounted(text, order[place]) then matches = matches + 1 end
      if is_numbered(text, order[place]) then matches = matches + 1 end
    end
  end
  return matches
end

---@param text string
---@param patterns string[]
---@return boolean
local function matches_any(text, patterns)
  return lists.any(patterns, function(pattern) return text:lower():find(pattern) end)
end

---@param containers Container[]
---@return table<string, integer> counts how many of them have each setting
local function count_settings(containers)
  local counts = {}
  for _, container in ipairs(containers) do
    for _, setting in ipairs(list_settings(container)) do
      counts[setting] = (counts[setting] or 0) + 1
    end
  end
  return counts
end

---Whether a setting gives the members of the group different roles, as --no-vote and VALIDATOR=1 do.
---@param group Container[]
---@param voters Container[] by their names
---@return boolean
local function has_role_setting(group, voters)
  local of_voters = count_settings(voters)
  for setting, count in pairs(count_settings(group)) do
    if not of_voters[setting] and matches_any(setting, FOLLOWER_SETTINGS) then return true end
    if of_voters[setting] == #voters and count < #group and matches_any(setting, VOTER_SETTINGS) then return true end
  end
  return false
end

---What a container starts with. A setting that only it has is taken for its id, and loses the number or the name.
---@param container Container
---@param counts table<string, integer> of the settings in its group
---@return string
local function outline(container, counts)
  local lines = list_settings(container)
  for place, setting in ipairs(lines) do
    if counts[setting] == 1 and not matches_any(setting, FILE_SETTINGS) then
      lines[place] = setting:gsub("[%w_-]+", { [container.service.name] = "" }):gsub("%d", "")
    end
  end
  for _, mount in ipairs(container.service.process.mounts) do
    table.insert(lines, mount.source or "")
  end
  return table.concat(lines, "\n")
end

---Whether all of the group start alike, with a list of peers that has all of them and with no list or count of only
---some. Then nothing but its name sets a member apart.
---@param group Container[]
---@param voters Container[] by their names
---@return boolean
local function are_equal_peers(group, voters)
  local counts, has_list = count_settings(group), false
  for _, container in ipairs(group) do
    if outline(container, counts) ~= outline(group[1], counts) then return false end
  end
  for _, setting in ipairs(list_settings(voters[1])) do
    if setting:find("[= ]" .. #voters .. "$") and matches_any(setting, COUNT_SETTINGS) then return false end
    local others = 0
    for _, container in ipairs(group) do
      if container ~= voters[1] and is_named(setting, container) then others = others + 1 end
    end
    local is_whole = others == #group - 1
    if others > 0 and not is_whole then return false end
    has_list = has_list or is_whole
  end
  return has_list
end

---Whether a whole group of like services votes, although the names suggest other voters.
---@param group Container[]
---@param voters Container[] by their names
---@param stated compose.Stated
---@param are_validators boolean the voters are called validators, which says that the others are none
---@return boolean
function members.do_all_vote(group, voters, stated, are_validators)
  if stated.n == #voters and #group ~= #voters then return false end
  if has_role_setting(group, voters) then return false end
  local count = math.min(#group, #voters)
  local of_group, of_voters = count_matches(group, count, stated), count_matches(voters, count, stated)
  if of_group ~= of_voters then return of_group > of_voters end
  if #group <= #voters or are_validators then return false end
  return stated.n == #group or are_equal_peers(group, voters)
end

---The first word of its command that is no interpreter, shell or option; nil if the image has the command.
---@param container Container
---@return string?
function members.find_program(container)
  for word in join_command(container):gmatch("%S+") do
    if not matches_any(word, LAUNCHERS) then return word end
  end
  return nil
end

return members
