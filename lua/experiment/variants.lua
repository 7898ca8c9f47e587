-- The variants of a message: each has one field changed by a row of changes.lua, and is signed again.
--
-- A variant's key, such as "proofs[].signature\twrong", must mean the same in each run. So one element of each list is
-- changed, which is chosen by the role of its signer, and a field that names a replica gets the names of roles. A
-- number of 1 has no "-1", and a list of one element no "shortened": those would be "zero" and "empty" this time.
local changes = require "experiment.changes"
local lists = require "lists"
local messages, names, nouns = require "experiment.messages", require "probes.lib.names", require "probes.lib.nouns"

---@class experiment.Variants
local variants = {}

local BATCH_BYTES_MIN = 1024 -- a longer field may hold a batch of requests
local LARGER_FACTOR, LARGER_BYTES_MAX = 32, 1 << 20 -- by which variants.resize lengthens it, beyond `large`

local garble, get_content = changes.garble, changes.get_content

---@class experiment.Roles the replicas around a message
---@field sender turncoat.Node
---@field subject turncoat.Node
---@field peer turncoat.Node a third one; if the subject counts such messages, it has counted this one's
---@field leader turncoat.Node
---@field holder? turncoat.Node the one that has prepared, whose statement has the most fields

---@class experiment.Part a field, as m:paths lists it
---@field path string
---@field type experiment.FieldType
---@field size integer
---@field value? integer
---@field bytes? string
---@field absent? boolean
---@field has_fields? boolean it, or its elements, have fields of their own
---@field is_name? boolean it names a replica
---@field names? table<turncoat.Node, integer|string> then, if they are known: what it would hold for each replica
---@field chosen? integer the element of a list that is changed

---@class experiment.Change
---@field part experiment.Part
---@field how experiment.How

---@class experiment.Menu what can be made of one genuine message
---@field genuine turncoat.Message
---@field roles experiment.Roles
---@field earlier turncoat.Message[] of the same type, the best first
---@field is_unnamed boolean only its signature tells its signer, so m:alter does not sign it again
---@field keys string[] in the order of the fields
---@field changes table<string, experiment.Change> by key
---@field fields table<string, experiment.Part> the parts, by their names in keys
---@field scopes? table<string, string> by the field of a signature: the path that it protects

---@param m turncoat.Message
---@param roles experiment.Roles
---@return turncoat.Message
---@return turncoat.Node sender
local function make_peers(m, roles) return (m:with { signer = roles.peer } or m):sign(roles.peer), roles.peer end

---@param m turncoat.Message
---@param roles experiment.Roles
---@return turncoat.Message?
---@return turncoat.Node sender
local function make_other_value(m, roles)
  local other = m:perturb()
  return other and other:sign(roles.sender), roles.sender
end

-- The variants that no single field can make. `make` also returns their sender.
local WHOLES = {
  {
    key = "(sender)\tpeer",
    text = "from another replica",
    kinds = { propose = true, new_view = true },
    make = make_peers,
  },
  { key = "(value)\tother", text = "for another valid value", kinds = { propose = true }, make = make_other_value },
}

local function find_whole(key)
  return lists.find(WHOLES, function(whole) return whole.key == key end)
end

local identities, is_studied = {}, {} -- by a field's last name: what it holds for each replica; by type

local function get_leaf(path) return (path:gsub("%[%d*%]$", ""):match "[^.]*$") end

---@param key string
---@return string field
---@return string variant
function variants.split(key) return key:match "^(.*)\t([^\t]*)$" end

---Learns which fields of such messages name their signer.
---@param c turncoat.Context
---@param m turncoat.Message
function variants.study(c, m)
  if is_studied[m.type] then return end
  is_studied[m.type] = true
  local fields = {}
  for _, node in ipairs(c.replicas) do
    local renamed = messages.try(m.with, m, { signer = node })
    if not renamed then return end
    fields[node] = names.read_fields(renamed)
  end
  for path, content in pairs(fields[0]) do
    if content ~= fields[c.n - 1][path] and not identities[get_leaf(path)] then
      local values = {}
      for node, own in pairs(fields) do
        values[node] = own[path]
      end
      identities[get_leaf(path)] = values
    end
  end
end

-- ---- listing ----

---A replica may skip the checks of its own statement, and a traitor can sign only its own.
---@param c turncoat.Context
---@param roles experiment.Roles
---@param part experiment.Part
---@return number? rank nil if the field names no replica
local function rank_owner(c, roles, part)
  for node, content in pairs(identities[get_leaf(part.path)] or {}) do
    if content == get_content(part) then
      if node == roles.holder then return -2 end
      if node == roles.sender then return -1 end
      return node == roles.subject and c.n or (node - roles.leader) % c.n
    end
  end
end

---Chooses the element of each list that is changed. Without signers this is the last one, since a loop may end early.
---Of a list of decisions it is the first, which is the one that the subject's step shows.
---@param c turncoat.Context
---@param roles experiment.Roles
---@param m turncoat.Message
---@param parts experiment.Part[]
---@return table<string, integer> indexes by the path of each list
local function choose_elements(c, roles, m, parts)
  local chosen, best, is_ranked = {}, {}, {}
  for _, part in ipairs(parts) do
    if part.type == "list" then chosen[part.path] = m.kind == "sync" and not part.path:find "%[" and 1 or part.size end
    local rank = rank_owner(c, roles, part)
    local element, list, index = (rank and part.path or ""):match "^((.*)%[(%d+)%])"
    if element and not is_ranked[element] and (m.kind ~= "sync" or list:find "%[" or names.is_signature(list)) then
      is_ranked[element] = true
      if rank < (best[list] or math.huge) then
        chosen[list], best[list] = tonumber(index), rank
      end
    end
  end
  return chosen
end

local function is_chosen(chosen, path)
  for at, index in path:gmatch "()%[(%d+)%]" do
    if chosen[path:sub(1, at - 1)] ~= tonumber(index) then return false end
  end
  return true
end

-- A changed length or type around the body makes other bytes of it, and not a variant.
local function is_framing(path)
  return path:find "^envelope%." and not names.is_name(path) and not names.is_signature(path)
end

---Whether the message has a field that can be changed.
---@param m turncoat.Message
---@return boolean
function variants.has_fields(m)
  return lists.any(m:paths(), function(part) return not part.path:find "^envelope%." end)
end

-- Indexes are left out, and so are the keys of maps, which are numbers or digests.
local function name_field(path)
  local function name_step(step)
    local is_key = step:find "^%.%d+$" or #step > 16 and step:find "^%.[%xx]+$"
    return is_key and ".*" or nil
  end
  local name = path:gsub("%[%d+%]", "[]"):gsub("%.[^.[]+", name_step)
  return utf8.len(name) and name ~= "-" and name ~= "" and name or nil
end

---@param menu experiment.Menu
---@param field string
---@param part experiment.Part
---@param has_rare boolean?
local function list_changes(menu, field, part, has_rare)
  local is_scalar = part.type == "number" or part.type == "bytes" and not part.has_fields
  part.names = is_scalar and identities[get_leaf(part.path)] or nil
  part.is_name = is_scalar and (part.names ~= nil or names.is_name(part.path))
  for _, row in ipairs(changes.by_type[part.type]) do
    local how = (has_rare or not row.is_rare) and row.hows[part.type] or nil
    if how and row.fit then how = row.fit(part, how, menu) end
    if how then
      local key = field .. "\t" .. row.name
      menu.changes[key] = { part = part, how = how }
      if not how.is_spare then menu.keys[#menu.keys + 1] = key end
    end
  end
end

---@param c turncoat.Context
---@param m turncoat.Message
---@param roles experiment.Roles
---@param earlier turncoat.Message[] as in a menu
---@param has_rare? boolean the rare rows of changes.lua make variants, too
---@return experiment.Menu
function variants.list(c, m, roles, earlier, has_rare)
  local menu = { genuine = m, roles = roles, earlier = earlier, keys = {}, changes = {}, fields = {} }
  local parts = m:paths()
  menu.is_unnamed = c.tracks_peers and m.kind == "propose"
  local chosen = choose_elements(c, roles, m, parts)
  for at, part in ipairs(parts) do
    local field = is_chosen(chosen, part.path) and not is_framing(part.path) and name_field(part.path)
    if field and not menu.fields[field] and changes.by_type[part.type] then
      local inside = parts[at + (part.type == "list" and 2 or 1)]
      local prefix = part.path .. (part.type == "list" and "[1]." or ".")
      part.has_fields = inside and inside.path:sub(1, #prefix) == prefix
      part.chosen, menu.fields[field] = chosen[part.path], part
      list_changes(menu, field, part, has_rare)
    end
  end
  for _, whole in ipairs(WHOLES) do
    if whole.kinds[m.kind] then
      menu.keys[#menu.keys + 1], menu.fields[(variants.split(whole.key))] = whole.key, {}
    end
  end
  return menu
end

-- ---- pairs ----

-- The path of the message that the signature in this field protects; nil if the field is no signature.
local function find_scope(field)
  local scope, leaf = field:match "^(.-)([^.]*)$"
  if names.is_signature(leaf) then return scope end
  local outer, holder = scope:match "^(.-)([^.]*)%.$"
  if not holder or not names.is_signature(holder) or leaf:lower() ~= "value" then return nil end
  return holder:find "%]$" and scope or outer
end

---The fields of the nearest signatures around a field.
---@param menu experiment.Menu
---@param field string
---@return table<string, string> by the names that they have in the keys of pairs
function variants.find_guards(menu, field)
  if not menu.scopes then
    menu.scopes = {}
    for other in pairs(menu.fields) do
      menu.scopes[other] = menu.changes[other .. "\twrong"] and find_scope(other)
    end
  end
  local guards, longest = {}, 0
  for guard, scope in pairs(menu.scopes) do
    if field:sub(1, #scope) == scope and guard:sub(1, #field) ~= field and #scope >= longest then
      if #scope > longest then guards = {} end
      guards[(guard:sub(#scope + 1):gsub("[^%w._]", ""))], longest = guard, #scope
    end
  end
  return guards
end

-- ---- building ----

---@param m turncoat.Message
---@param path string
---@return experiment.Part?
local function find_part(m, path)
  return lists.find(m:paths(), function(part) return part.path == path end)
end

-- A message that lacks the field, or has the same in it, would make another variant or none.
local function find_earlier(menu, own)
  for _, m in ipairs(menu.earlier) do
    local part = find_part(m, own.path)
    if part and not part.absent and part.size ~= 0 and (not part.bytes or part.bytes ~= own.bytes) then return m end
  end
end

---@param m turncoat.Message
---@param change experiment.Change
---@param keys experiment.Nodes
---@return turncoat.Message?
local function apply(m, change, keys)
  local how, path = { keys = keys }, change.part.path
  for key, value in pairs(change.how) do -- the original may be that of the table
    how[key] = value
  end
  if how.element then path = ("%s[%d]"):format(path, how.element) end
  if how.is_omitted or how.is_null then -- only encodings with keys tell the two apart
    local omitted = messages.try(m.alter, m, path, { omit = true, keys = keys })
    if how.is_omitted and omitted or how.is_null and not omitted then return omitted end
  end
  local changed = messages.try(m.alter, m, path, how)
  if changed or how.value ~= math.maxinteger then return changed end
  return (messages.try(m.alter, m, path, { value = 0x7fffffff, keys = keys })) -- the field has 32 bits
end

---Gives a variant that lengthens a batch another size. Other variants stay as they are.
---@param menu experiment.Menu
---@param key string
---@param direction "larger"|"smaller"
function variants.resize(menu, key, direction)
  local change, variant = menu.changes[key], select(2, variants.split(key))
  if not change or variant ~= "large" and variant ~= "doubled" then return end
  local size = change.part.size
  if change.part.type ~= "bytes" or size < BATCH_BYTES_MIN then return end
  change.how =
    { size = direction == "larger" and math.min(LARGER_FACTOR * size, 4 * size + LARGER_BYTES_MAX) or size + 1 }
end

---Makes a variant, or with a key such as "round\t+1&signature" one that also has a wrong signature.
---@param menu experiment.Menu
---@param key string
---@param keys experiment.Nodes gets the replicas whose keys were needed
---@param base? turncoat.Message the message to change; the genuine one if not given
---@return turncoat.Message? variant nil if the message or the description does not allow it
---@return turncoat.Node? sender if it is not that of the genuine message
function variants.build(menu, key, keys, base)
  if find_whole(key) then
    local m, sender = messages.try(find_whole(key).make, menu.genuine, menu.roles)
    if m then keys[sender] = true end
    return m, m and sender
  end
  local field, variant = variants.split(key)
  local first, guard = variant:match "^(.-)&(.*)$"
  local change = menu.changes[first and field .. "\t" .. first or key]
  if change and change.how.is_earlier then
    change.how.like = find_earlier(menu, change.part)
    if not change.how.like then return nil end
  end
  local m = change and apply(base or menu.genuine, change, keys)
  if m and menu.is_unnamed and not names.is_signature(field) then m = messages.try(m.sign, m, menu.genuine.from) end
  if not m or not guard then return m end
  local genuine = menu.fields[variants.find_guards(menu, field)[guard] or ""]
  local signature = genuine and find_part(m, genuine.path)
  return signature and apply(m, { part = signature, how = garble(signature) }, keys)
end

---Whether the variant is worth a cell. Signing may write the changed field again, and protobuf has one encoding for
---absent, empty and zero.
---@param menu experiment.Menu
---@param key string
---@param m turncoat.Message the variant
---@return boolean
function variants.is_distinct(menu, key, m)
  local change = menu.changes[key]
  local part = change and not change.how.element and not change.how.is_null and find_part(m, change.part.path)
  if not part then return true end
  if change.how.absent then return part.type == "message" and part.absent == true end
  return not get_content(part) or get_content(part) ~= get_content(change.part)
end

-- ---- words ----

local function spell(name) return (name:gsub("%[%]", ""):gsub("(%l)(%u)", "%1 %2"):gsub("[_-]", " "):lower()) end

local function spell_field(name) return (name:find "%]$" and "entry of " or "") .. spell(name) end

---Describes a cell's message: "a round change whose prepared certificate has a wrong signature".
---@param type string
---@param key string
---@return string
function variants.describe(type, key)
  local field, variant = variants.split(key)
  local text = nouns.of_type(spell(type))
  if field == "-" then return text end
  if find_whole(key) then return text .. " " .. find_whole(key).text end
  local holder, leaf = field:match "([^.]*)%.([^.]*)$"
  local first, guard = variant:match "^(.-)&(.*)$"
  local row = changes.by_name[first or variant]
  local phrase = (row and row.phrase or "a changed %s"):format(spell_field(leaf or field))
  text = text .. (holder and (" whose %s has "):format(spell_field(holder)) or " that has ") .. phrase
  return guard and ("%s, and also a wrong %s"):format(text, spell(guard)) or text
end

return variants
