-- Writes the entries `says` and `sign` of a protocol file.
local carries, code, lists = host.use "carries", host.use "code", require "lists"
local names, signatures, values = host.use "names", host.use "signatures", host.use "values"
local facts = require "init.facts"
local rows = {}

local WIDTH = 110 -- of a row on one line
local TESTED = lists.set { "propose", "vote", "certificate", "view_change", "new_view" }

local function write_term(model, expression) return code.term(expression, model.layer and model.layer.name) end

---@param model Model
---@param signing Signing
---@param root? string the part of the signed messages that stands alone
---@return string? text nil if that part lacks the signed bytes
function rows.write_signing(model, signing, root)
  local over, into, fill = signatures.write_over(signing), signing.into, signing.fill
  if root then
    over, into, fill = carries.rebase(over, root), carries.rebase(into, root), fill and carries.rebase(fill, root)
  end
  if not over or not into then return nil end
  local left_out, style = over:match('^encode%(m, { without = (%b""),? (.-)}%)$')
  over = left_out and (style == "" and "without %s" or "without(%s, { %s})"):format(left_out, style)
    or write_term(model, over)
  local places = lists.map({ into, signatures.find_partner(into) }, function(field) return write_term(model, field) end)
  local entries = code.table(lists.join {
    { "over = " .. over, "into = " .. (#places > 1 and code.table(places) or places[1]) },
    { signing.form ~= "bytes" and "as = " .. code.quote(signing.form) or nil },
    { fill and "fill = " .. code.callback(fill) },
  })
  local words = lists.map(signing.scheme, code.quote)
  return signing.scheme.made .. (#words > 0 and "(%s, %s)" or "%s %s"):format(table.concat(words, ", "), entries)
end

---The signing that several rows share, if there is one.
---@param model Model
---@return Signing?
function rows.find_common_signing(model)
  return (lists.best(lists.group(model.rows, "signing"), function(same) return #same > 1 and #same end) or {}).key
end

-- Whether the step lacks the signature that votes have. Without a schema its row must say so, or it cannot be forged.
local function is_unsigned_step(model, row, field)
  if model.schema or not TESTED[row.kind] or not row.all or row.signature then return false end
  if not field or field ~= model.votes[1].signature then return false end
  return not lists.find(row.all, function(message) return message.values[field] end)
end

local function write_own_signing(model, row)
  if model.project and model.project.facts.entries.sign then
    local stated = model.project.facts.values.sign
    return type(stated) == "table" and is_unsigned_step(model, row, facts.express(stated.into)) and "false" or nil
  end
  local common, signing = rows.find_common_signing(model), (row.base or row).signing
  if common and is_unsigned_step(model, row, common.into) then return "false" end
  if signing and signing == common and not row.base then return nil end
  local has_field = common
    and (
      not row.all
      or row.kind == "sync"
      or lists.find(row.all, function(message) return message.values[common.into] end)
    )
  return signing and rows.write_signing(model, signing, row.root) or has_field and "false" or nil
end

---Whether replicas relay the row's proposals or votes. Without a signer or signature, equal bytes need not be a relayed
---copy.
---@param row Row
---@return boolean?
function rows.is_gossiped(row)
  local calm = lists.filter(row.all or {}, function(message) return message.run.name == "calm" end)
  return (row.kind == "propose" or row.kind == "vote")
    and (row.signer or row.signature)
    and lists.share(calm, "is_relayed") > 0.1
end

-- Whether the signature must tell the signer. Among replicas that relay, the link does not.
local function is_recovered(model, row)
  local signing = not row.signer and not row.signers and (row.base or row).signing
  if signing and not rows.write_signing(model, signing, row.root) then return false end -- this part lacks the signature
  if not signing or signing.scheme.made == "hmac" then return false end
  return (signing.scheme[3] or ""):find("^recoverable") and signing.scheme[1] == "secp256k1"
    or row.kind ~= "request" and lists.find(model.rows, rows.is_gossiped) ~= nil
end

-- Until the tests of confirmation.lua have been made, no role is confirmed.
local function write_mark(model, row)
  if not model.marks then return row.key and TESTED[row.kind] and '"role"' end
  local words = model.marks[row]
  return words and (#words == 1 and code.quote(words[1]) or code.list(words))
end

local function list_entries(model, row)
  local entries, proposal = {}, model.proposal
  local function add(name, text) entries[#entries + 1] = text and name .. " = " .. text or nil end
  local function add_term(name, expression) add(name, expression and write_term(model, expression)) end
  local can_follow = row.phase
    and row.value
    and not row.key == not row.step
    and #(row.carries or {}) == 0
    and '"of value"'
  add("unconfirmed", model.shows_marks and write_mark(model, row))
  add("message", row.message and code.quote(row.message))
  add("answer", row.is_answer and "true")
  add_term("view", row.view and code.plus(row.view, row.view_offset or 0))
  add("view", not row.view and can_follow and proposal.view and can_follow)
  add_term("sequence", row.sequence)
  add(
    "sequence",
    row.is_of_carrier and '"of carrier"' or not row.sequence and can_follow and proposal.sequence and can_follow
  )
  local content = row == proposal and model.content
  add_term("value", content or row.value or row.computed_value)
  add("names", content and ("{ in_view = %s }"):format(write_term(model, row.value)))
  add("named", model.content and not content and row.value and row.kind ~= "request" and '"in_view"')
  add_term("parent", row.parent)
  add_term("signer", row.kind ~= "request" and row.kind ~= "certificate" and row.signer)
  add("signer", is_recovered(model, row) and '"of signature"')
  add("signers", row.signers and code.quote(row.signers))
  add("sign", write_own_signing(model, row))
  local vote_for = row.kind == "vote"
    and row.step
    and not model.project.facts.entries.vote_for
    and values.write_vote_for(model, row)
  add("vote_for", vote_for and ("function(m, proposal) %s end"):format(vote_for))
  return entries
end

local function write_row(model, row)
  local entries = list_entries(model, row)
  local carried = lists.map(
    row.carries or {},
    function(item)
      return code.key(item.path) .. " = " .. (item.row.key and code.quote(item.row.key) or write_row(model, item.row))
    end
  )
  local inner = code.table(carried)
  if #inner > WIDTH / 2 then inner = "{\n  " .. table.concat(carried, ",\n"):gsub("\n", "\n  ") .. ",\n}" end
  local text = code.table(lists.join { entries, { #carried > 0 and "carries = " .. inner or nil } })
  text = text:gsub(", (names = { in_view)", ",\n  %1", 1)
  if #text:match("[^\n]*") > WIDTH then
    text = text:gsub(", (sign = [^f])", ",\n  %1", 1):gsub(", (vote_for = )", ",\n  %1", 1)
  end
  return row.phase and ("%s(%s, %s)"):format(row.kind, code.quote(row.phase), text) or row.kind .. " " .. text
end

---@param model Model
---@param row Row
---@return string
function rows.write_one(model, row)
  local answer = row.has_both_ways
    and setmetatable({ key = row.key .. " answer", is_answer = true, has_both_ways = false }, { __index = row })
  return ("%s = %s,"):format(code.key(row.key), write_row(model, row))
    .. (answer and "\n" .. rows.write_one(model, answer) or "")
end

local ORDER =
  { request = 1, propose = 2, vote = 3, certificate = 4, view_change = 5, new_view = 6, sync = 7, reply = 8, other = 8 }

---@param model Model
---@return string
function rows.write(model)
  local ordered = lists.rank(model.rows, function(row) return -(ORDER[row.kind or ""] or 9) end)
  local lines = lists.map(ordered, function(row)
    local name = math.type(row.key) and row.name ~= tostring(row.key) and " -- " .. code.plain(row.name) or ""
    if row.stated then return nil end
    if row.kind and model.proposal then return rows.write_one(model, row) .. name end
    local paths = lists.map(lists.first(row.all[1].fields, 12), function(field) return code.path(field, "m") end)
    local bare = { key = row.key, kind = "other", message = row.message, is_answer = row.is_answer }
    return rows.write_one({ rows = {} }, bare) .. code.plain(" -- it has the fields " .. table.concat(paths, ", "))
  end)
  for _, name in ipairs(model.names or {}) do
    local is_of_link = name:find("^gossipsub/") or name:find("^p2p/") or name:find("^/ipfs/")
    local kind = names.weigh(name, { routine = 1, request = 1 }) > 0 and "other" or "sync"
    if not model.wire.is_read[name] and not is_of_link then
      lines[#lines + 1] = ("%s = %s {}, -- not decoded"):format(code.key(name), kind)
    end
  end
  if #lines == 0 then return "says = {\n}" end
  return "says = {\n  " .. table.concat(lines, "\n"):gsub("\n", "\n  ") .. "\n}"
end

return rows
