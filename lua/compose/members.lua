-- Checks the roles that names suggest (roles.lua) against what the files themselves say.
--
-- A service called bootnode may vote like the others. If it were taken for a follower, each replica would get another
-- id, and so another key. Committed cluster files depend on these rules, so a better guess belongs in `init`, which
-- writes its result into the file.

---@class compose.Members
local members = {}

---@class compose.Stated what the cluster files say beside `compose`
---@field n integer?
---@field list_texts fun(id: integer): string[] the paths, the name and the address that they give this replica

local LAUNCHERS = { "^%-", "^python[%d.]*$", "^b?a?sh$", "^exec$", "^env$", "^node$", "^java$" }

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
    end
  end
  return matches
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

---The settings without what tells the members of a group apart: their names, and numbers.
---@param container Container
---@param blanks table<string, string> an empty text by the name of each member
---@return string
local function outline(container, blanks)
  return (table.concat(list_settings(container), "\n"):gsub("[%w_-]+", blanks):gsub("%d", ""))
end

---Whether all of the group start alike, with a list of peers that has all of them and with no list or count of only
---some. Then nothing but its name sets a member apart.
---@param group Container[]
---@param voters Container[] by their names
---@return boolean
local function are_equal_peers(group, voters)
  local blanks, has_list = {}, false
  for _, container in ipairs(group) do
    blanks[container.service.name] = ""
  end
  local common = outline(group[1], blanks)
  for _, container in ipairs(group) do
    if outline(container, blanks) ~= common then return false end
  end
  for _, setting in ipairs(list_settings(voters[1])) do
    if setting:find("[= ]" .. #voters .. "$") then return false end
    local others = 0
    for _, container in ipairs(group) do
      if container ~= voters[1] and is_named(setting, container) then others = others + 1 end
    end
    local is_whole = others == #group - 1
    if others > 1 and not is_whole then return false end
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
  local count = math.min(#group, #voters)
  local of_group, of_voters = count_matches(group, count, stated), count_matches(voters, count, stated)
  if of_group ~= of_voters then return of_group > of_voters end
  return #group > #voters and not are_validators and are_equal_peers(group, voters)
end

---The first word of its command that is no interpreter, shell or option; nil if the image has the command.
---@param container Container
---@return string?
function members.find_program(container)
  for word in join_command(container):gmatch("%S+") do
    local is_launcher = false
    for _, pattern in ipairs(LAUNCHERS) do
      if word:find(pattern) then is_launcher = true end
    end
    if not is_launcher then return word end
  end
  return nil
end

return members
