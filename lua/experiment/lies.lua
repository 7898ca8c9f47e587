-- The disturbances that are messages of the traitor. Each row makes its lies from a genuine message, and a row of
-- moments.lua delivers them. A lie is only what one traitor could send with its own key.
local changes, messages = require "experiment.changes", require "experiment.messages"
local false_copies, lists = require "experiment.false_copies", require "lists"
local names, product = require "probes.lib.names", require "experiment.product"
local variants = require "experiment.variants"

local get_author, sign, try = messages.get_author, messages.sign, messages.try
local count_affordable, is_for_same_slot = messages.count_affordable, messages.is_for_same_slot

local BATCH = 40 -- variants that are sent for one genuine message
local BLOCK_DETAILS_MAX = 400
local QUORUMS_MAX = 12 -- false certificates for one genuine message
local DIGEST_BYTES_MIN = 32

---The changes to a block's fields, the most telling first.
---@type experiment.ChangeRow[]
local BLOCK_CHANGES = table.move(changes.list, 1, #changes.list, 1, {})
table.sort(BLOCK_CHANGES, function(a, b) return (a.block_rank or math.huge) < (b.block_rank or math.huge) end)

---@class experiment.Detail one of the changes that a row can make
---@field name string "FIELD VARIANT"
---@field is_brief boolean a commit's gate should try it

---@class experiment.Lie
---@field name string
---@field text string what the traitor sends
---@field source "own"|"others"|"any" whose genuine message it begins with
---@field kinds? table<string, boolean> of that message; nil: any
---@field moment? string the only one at which it is told
---@field needs_quorum? boolean that message must carry a certificate
---@field taint? fun(stage: experiment.Stage, m: turncoat.Message): turncoat.Message[] as `make`, for a vote that
---  helps to bring the state about
---@field make fun(stage: experiment.Stage, m: turncoat.Message): turncoat.Message[] the lies for the receiver of `m`
---@field list_details? fun(stage: experiment.Stage, m: turncoat.Message): experiment.Detail[] for a row that makes one
---  change in each experiment. It gets the traitor's own message, and may wait

-- ---- one field ----

---@param stage experiment.Stage
---@param m turncoat.Message
---@return experiment.Menu
local function list_variants(stage, m)
  local c, traitor = stage.c, assert(stage.traitor)
  local peer = c:others(traitor, m.to)[1] or m.to
  local roles = { sender = traitor, subject = m.to, peer = peer, leader = stage.state.slot.leader, holder = traitor }
  if messages.IS_STATEMENT[m.kind] then variants.study(c, m) end
  local has_rare = stage.has_rare_changes or stage.cell.detail ~= nil
  return variants.list(c, m, roles, { stage.history:recall(m.type, traitor) }, has_rare)
end

---@param detail string "FIELD VARIANT"
---@return string key of a menu
local function get_key(detail) return (detail:gsub(" (%S+)$", "\t%1")) end

---A variant of another type cannot be signed again, and the oracles would not read it as its receiver may.
---@param stage experiment.Stage
---@param menu experiment.Menu
---@param key string
---@return turncoat.Message?
local function build_variant(stage, menu, key)
  local lie, genuine = variants.build(menu, key, {}), menu.genuine
  if not lie or not lie.decoded or lie.type == genuine.type then return lie end
  return lie.type == "other" and not stage.history:is_signed(genuine) and lie or nil
end

---A single variant goes to one replica in the first slot, which may fork it off. Then it goes to all, which may halt
---them.
---@param stage experiment.Stage
---@param m turncoat.Message
---@param detail string
---@return turncoat.Message[]
local function make_variant(stage, m, detail)
  if stage.cell.state.name == "steady" and stage:count_decisions() == 0 and m.to ~= stage.subject then return {} end
  return { build_variant(stage, list_variants(stage, m), get_key(detail)) }
end

---Each receiver gets other variants, since it may read only the first that it finds valid. A type has its
---variants sent three times, or once if they are many.
---@param stage experiment.Stage
---@param m turncoat.Message
---@param series string under which the stage counts them
---@param made? integer other changes of the message that this call has made
---@return turncoat.Message[]
local function draw_variants(stage, m, series, made)
  local menu, lies = list_variants(stage, m), {}
  local keys = lists.keys(menu.changes)
  local count = math.min(#keys, BATCH, math.max(count_affordable(m) - (made or 0), 1))
  local sent = stage.variant_counts[series] or 0
  if sent >= math.max(#keys, 3 * count) then return lies end
  local first = count < #keys and sent or stage.c:random(stage.cell.name .. sent, #keys)
  stage.variant_counts[series] = sent + count
  for at = first, first + count - 1 do
    lies[#lies + 1] = build_variant(stage, menu, keys[at % #keys + 1])
  end
  return lies
end

---A replica that catches up stores the first answer that it accepts, so a harmless variant must not come first.
---@param stage experiment.Stage
---@param m turncoat.Message
---@return turncoat.Message[]
local function make_variants(stage, m)
  local detail = stage.cell.detail
  if detail then return make_variant(stage, m, detail) end
  local is_first_answer = m.kind == "sync" and m.to == stage.state.lagging and not stage.variant_counts[m.type]
  if not is_first_answer then return draw_variants(stage, m, m.type) end
  local lies, made = false_copies.list(stage.c, m)
  local drawn = draw_variants(stage, m, m.type, made)
  return table.move(drawn, 1, #drawn, #lies + 1, lies)
end

---The variants that still say the same. A receiver that counts one puts it into a certificate, which other replicas
---may refuse in the view change or when they catch up.
---@param stage experiment.Stage
---@param m turncoat.Message a vote
---@return turncoat.Message[]
local function make_tainted_votes(stage, m)
  return lists.filter(
    stage.cell.detail and {} or draw_variants(stage, m, "tainted " .. m.type),
    function(lie) return is_for_same_slot(m, lie) and messages.get(lie, "value") == messages.get(m, "value") end
  )
end

-- ---- a certificate of one signer ----

---@param menu experiment.Menu
---@param list experiment.Part
---@return turncoat.Message? m in which each element is a copy of the chosen one, which is the traitor's if it has one
local function repeat_own_entry(menu, list)
  ---@type turncoat.Message?
  local m = menu.genuine
  for at = 1, list.size do
    local how = { like = menu.genuine, path = ("%s[%d]"):format(list.path, list.chosen), by = menu.roles.sender }
    if m and at ~= list.chosen then m = try(m.alter, m, ("%s[%d]"):format(list.path, at), how) end
  end
  return m
end

---@param menu experiment.Menu
---@param list experiment.Part
---@param copies turncoat.Message from repeat_own_entry
---@param inner string the path of a field inside an element
---@return turncoat.Message? m in which that field is as in the genuine elements; nil if they all have the same
local function restore_field(menu, list, copies, inner)
  local m, how = copies, { like = menu.genuine, by = menu.roles.sender }
  for at = 1, list.size do
    m = at ~= list.chosen and try(m.alter, m, ("%s[%d].%s"):format(list.path, at, inner), how) or m
  end
  return m ~= copies and m or nil
end

---@param c turncoat.Context
---@param m turncoat.Message
---@return boolean lacks one of its certificates has too few signers, or a statement in it does not verify
local function lacks_quorum(c, m)
  for _, found in ipairs(m:certificates()) do
    local is_read, is_quorum = pcall(c.is_quorum, c, found.signers)
    if is_read and not is_quorum then return true end
  end
  for _, statement in ipairs(m.statements) do
    if statement.kind ~= "certificate" and statement:has "signer" and not statement:verify() then return true end
  end
  return false
end

---The traitor fills a list of signed statements with its own. The copies differ in one field, such as a name or a time,
---by which a receiver might tell signers apart.
---@param stage experiment.Stage
---@param m turncoat.Message
---@return turncoat.Message[]
local function make_own_quorums(stage, m)
  local lies = {}
  if m.kind == "vote" then variants.study(stage.c, m) end -- to find its own vote in a list
  local has_enough = stage.lie_count >= 3 * QUORUMS_MAX and not stage.cell.is_pressing
  if has_enough or not stage.history:has_signed_quorum(m) then return lies end
  local menu, room = list_variants(stage, m), count_affordable(m)
  for name, list in pairs(menu.fields) do
    local is_quorum = list.type == "list" and list.has_fields and list.size > 1 and list.size <= stage.c.n
    local copies = is_quorum and room >= list.size and repeat_own_entry(menu, list) or nil
    lies[#lies + 1], room = copies, room - (is_quorum and list.size or 0)
    for field, part in pairs(copies and menu.fields or {}) do
      local inner = field:sub(1, #name + 3) == name .. "[]." and field:sub(#name + 4)
      local is_leaf = inner and not part.has_fields and not inner:find "[%[*]" and not names.is_signature(inner)
      if copies and inner and is_leaf and room >= list.size and #lies < QUORUMS_MAX then
        lies[#lies + 1], room = restore_field(menu, list, copies, inner), room - list.size
      end
    end
  end
  -- A harmless one might be taken first.
  return lists.filter(lies, function(lie) return lie.decoded and lie.type == m.type and lacks_quorum(stage.c, lie) end)
end

-- ---- a whole block ----

---@param stage experiment.Stage
---@param m turncoat.Message a proposal
---@return experiment.Menu menu of the message that holds its block
local function list_block_variants(stage, m) return list_variants(stage, try(m.block, m) or m) end

---@param m turncoat.Message a proposal
---@param menu experiment.Menu
---@param key string
---@return turncoat.Message? lie with the digest of its changed block, not signed again
local function change_block(m, menu, key)
  local changed = variants.build(menu, key, {})
  if changed and menu.genuine.type ~= m.type then return (try(m.with_block, m, changed)) end
  if not changed or not is_for_same_slot(m, changed) or not changed:has "value" then return nil end
  return changed.value ~= m.value and changed or messages.perturb(changed)
end

---@param stage experiment.Stage
---@param m turncoat.Message
---@return turncoat.Message[]
local function make_block(stage, m)
  local lie = change_block(m, list_block_variants(stage, m), get_key(assert(stage.cell.detail)))
  return { sign(lie, stage.traitor) }
end

---@param m turncoat.Message a proposal
---@param field string
---@param part experiment.Part
---@return boolean is_content it is no signature, and not the digest of the block
local function is_content(m, field, part)
  if field:find "^envelope%." or names.is_signature(field) then return false end
  if not part.bytes or #part.bytes < DIGEST_BYTES_MIN then return true end
  local digits = part.bytes:gsub(".", function(byte) return ("%02x"):format(byte:byte()) end)
  return part.bytes ~= m.value and digits ~= m.value
end

---@param stage experiment.Stage
---@param m turncoat.Message
---@return experiment.Detail[]
local function list_block_details(stage, m)
  local details, menu = {}, list_block_variants(stage, m)
  for _, row in ipairs(BLOCK_CHANGES) do
    for field, part in pairs(menu.fields) do
      local key = field .. "\t" .. row.name
      local is_listed = #details < BLOCK_DETAILS_MAX and menu.changes[key] and is_content(m, field, part)
      if is_listed and change_block(m, menu, key) then
        -- A replica can check a hash or a carried signature without the application, and the map asks those.
        local is_derived = field:lower():find "hash$" or field:lower():find "signature"
        details[#details + 1] = { name = field .. " " .. row.name, is_brief = row.block_rank ~= nil and not is_derived }
      end
      if is_listed then stage:pause() end
    end
  end
  return details
end

-- ---- another value, signer or time ----

---Two receivers of three get the lie, so that replicas count different votes. All get one that is for another slot,
---or takes the place of the truth.
---@param stage experiment.Stage
---@param m turncoat.Message
---@return turncoat.Message[]
local function make_other_value(stage, m)
  local is_for_all = stage.cell.moment.distance or stage.cell.moment.replaces
  if m.to == stage.subject and m.to ~= stage.state.lagging and not is_for_all then return {} end
  return { sign(stage.history:change_value(m), stage.traitor) }
end

---A leader's message becomes the traitor's own. A vote keeps its signer, with a signature that does not verify.
---@param stage experiment.Stage
---@param m turncoat.Message of a correct replica
---@return turncoat.Message[]
local function make_other_signer(stage, m)
  local traitor, lies = assert(stage.traitor), {}
  if m.kind == "propose" or m.kind == "new_view" then
    if m:is_anonymous() or not stage.history:can_copy(m) then return lies end
    local own = try(names.rename, m, get_author(m), traitor, traitor)
    return { own and m.kind == "propose" and sign(messages.perturb(own), traitor) or own }
  end
  if not stage.history:is_signed(m) then return lies end
  for _, lie in pairs { m.kind == "vote" and stage.history:change_value(m) or nil, (try(m.spoil, m)) } do
    if not lie:verify() then lies[#lies + 1] = lie end
  end
  return lies
end

---@param stage experiment.Stage
---@param m turncoat.Message
---@return turncoat.Message[]
local function make_replays(stage, m)
  local lies = {}
  local is_last_input = stage.cell.moment.name == "brink" and stage:find_rule(m) -- its copy would end the brink
  for _, old in pairs { stage.history:recall(m.type, m.from), not is_last_input and m or nil } do
    if m.from == stage.traitor or stage.history:is_signed(old) and old:verify() then lies[#lies + 1] = old:copy() end
  end
  return lies
end

---@type experiment.Lie[]
local lies = {
  {
    name = "field",
    text = "each variant of each field",
    source = "own",
    make = make_variants,
    taint = make_tainted_votes,
  },
  {
    name = "block",
    text = "a block with one changed field and its digests renewed, for all replicas",
    source = "own",
    kinds = { propose = true },
    make = make_block,
    list_details = list_block_details,
  },
  {
    name = "value",
    text = "a proposal or vote for another value",
    source = "own",
    kinds = { propose = true, vote = true },
    make = make_other_value,
  },
  {
    name = "signer",
    text = "a leader's message under its own name, or a false copy of another replica's vote",
    source = "others",
    kinds = { propose = true, new_view = true, vote = true, view_change = true },
    make = make_other_signer,
  },
  {
    name = "quorum",
    text = "a certificate whose statements are all its own",
    source = "own",
    needs_quorum = true,
    make = make_own_quorums,
  },
  { name = "replay", text = "a second copy of a message, and an earlier one", source = "any", make = make_replays },
  {
    name = "product",
    text = "false proofs, copies, other slots and values, and what others have signed, with another meaning",
    source = "any",
    kinds = messages.IS_STATEMENT,
    moment = "brink",
    make = product.make,
  },
}

return lies
