-- What a model says, as the sections of a protocol file. The file and the summary on the terminal are both made from
-- them.
local code, frames, lists, project = host.use "code", host.use "frames", require "lists", host.use "project"
local rows, signatures, stacks = host.use "rows", host.use "signatures", host.use "stacks"
local facts, patterns, questions = host.use "facts", host.use "patterns", host.use "questions"
local families, fields = require "init.families", require "init.fields"
local standard = require "init.standard"
local ethereum = require "init.ethereum"
local sections = {}

local ADDRESS_BYTES = 20

---@class Section
---@field basis "tested"|"seen"|"stated"|"guess"|"not known"|"possible bug" tested: the program accepted an
---  experiment; seen: it fits the recordings
---@field label string? in the summary; nil: it has a line there only if it needs the reader's attention
---@field summary string
---@field evidence string
---@field entries string[] source text; of what is not known, an example to fill in
---@field question string? init asks this, and is not done until it is answered. The next fields come with it
---@field observed string? what is known instead
---@field samples string[]? bytes or lines of the program; only for the terminal
---@field weighed string[]?
---@field purpose string? the beginning of the sentence that says what an answer gains
---@field conflict Conflict? what the question is about
---@field is_violation boolean? the program broke what the files demand, so init exits with 1
---@field is_of_runs boolean? a doubt about the runs, which holds for each reading of them
---@field needs_code boolean? an adapter in the standard form would settle it

local function describe_unknown(summary, evidence, ...)
  return { basis = "not known", summary = summary, evidence = evidence, entries = { ... } }
end

-- What only the owner's code knows for certain.
local function describe_uncomputed(...)
  local section = describe_unknown(...)
  section.needs_code = true
  return section
end

-- The section has the person's key, so that the file gets no comment for it.
local function describe_stated(model, key, label)
  return {
    basis = model.tested[key] and "tested" or "stated",
    label = label,
    summary = "your entry at " .. facts.locate(model.project.facts, { key }),
    evidence = model.tested[key] or "no run has confirmed it",
    entries = { key .. " = nil" },
  }
end

local function write_function(name, parameters, body)
  if not body:find("\n") then return ("%s = function(%s) %s end"):format(name, parameters, body) end
  return ("%s = function(%s)\n  %s\nend"):format(name, parameters, body:gsub("\n", "\n  "))
end

local function list_schema_entries(model, folder)
  local schema, layer = model.schema, model.layer and model.layer.field and model.layer
  local is_stated = model.wire.schema ~= nil
  local holder = model.wire.holder
    and {
      write_function(
        "decode",
        "bytes",
        ('local inner = proto_field(bytes, %d)\nreturn type(inner) == "string" and inner or nil'):format(
          model.wire.holder
        )
      ),
      write_function("encode", "bytes, c", ("return proto_field(c.bytes, %d, bytes)"):format(model.wire.holder)),
    }
  if not schema then
    return lists.join {
      { not is_stated and "schema = " .. model.wire.encoding .. " {}" or model.project.facts.assumed },
      { layer and "layers = " .. code.list { layer.field } },
      holder,
    }
  end
  local files = schema.text and { schema.name }
    or lists.map(schema.files or {}, function(file) return project.relate(folder, file) end)
  local keys = lists.keys(model.message_types)
  local types = lists.map(keys, function(key) return code.key(key) .. " = " .. code.quote(model.message_types[key]) end)
  local choice = layer and "layers = " .. code.list { layer.name .. "." .. layer.field, layer.inner }
    or model.wire.link == "grpc" and 'method = "path"'
    or keys[1] and model.message_by and "message = " .. code.table(
      lists.join { { "by = " .. code.quote(model.message_by) }, types }
    )
    or not model.wire.stack and keys[1] and "message = " .. code.quote(model.message_types[keys[1]])
  if is_stated then return { choice or nil } end
  local maker = schema.roots and ('layout("rlp", %s)'):format(code.quote(files[1])) or "proto " .. code.list(files)
  return { "schema = " .. maker, choice or nil }
end

local function is_decoded(model) return model.wire and model.decoded_count > 0 end

-- A stack whose payloads are not decoded.
local function describe_stack(model)
  local stack = not is_decoded(model) and model.project.stack
  return stack
      and {
        basis = "tested",
        label = "link",
        summary = stack.title,
        entries = { stacks.write(stack) },
        evidence = "the replicas sent " .. table.concat(model.names or { "nothing" }, ", "),
      }
    or nil
end

local function describe_messages(model, folder)
  if not is_decoded(model) then return questions.ask_messages(model) end
  local frame = not model.wire.is_stated
      and frames.write(model.wire, model.schema and model.message_types, model.project.dropped)
    or nil
  local entries, typing = lists.join { { frame }, list_schema_entries(model, folder) }, model.typing
  entries[#entries + 1] = typing
    and (
      not typing.written and typing.field and "type = " .. code.term(typing.field, model.layer and model.layer.name)
      or write_function("type", "m, c", typing.written or typing.body)
    )
  return {
    basis = "seen",
    label = "messages",
    summary = ("%s, %d types"):format(frames.summarise(model.wire), #model.rows),
    evidence = ("%d of %d messages were decoded"):format(model.decoded_count, model.message_count),
    entries = entries,
  }
end

-- A bare number would be read as a count.
local function name_row(row) return (tonumber(row.name) and "type " or "") .. row.name end

local function name_rows(model, selector)
  return table.concat(lists.map(lists.filter(model.rows, selector), name_row), ", ")
end

local function describe_rows(model)
  local declared = model.n - #lists.filter(model.project.cluster, "is_follower")
  local called, entries = model.called, { rows.write(model) }
  local formula = called and code.by_replica(called, model.n)
  local is_ethereum = model.signing and model.signing.scheme[2] == "keccak-256" and #lists.keys(model.keys) == model.n
  if is_ethereum and called and #tostring(called[0]) == ADDRESS_BYTES and not utf8.len(table.concat(called)) then
    table.insert(entries, 1, 'node = "address"')
  elseif called and formula ~= "id" then
    table.insert(
      entries,
      1,
      formula and write_function("node", "id", "return " .. formula)
        or "node = " .. code.list { called[0], table.unpack(called) }
    )
  end
  entries[#entries + 1] = model.has_rounds and "rounds = true" or nil
  entries[#entries + 1] = model.null and "null = " .. code.quote(model.null)
  entries[#entries + 1] = model.voters and #model.voters < declared and "members = " .. code.list(model.voters) or nil
  return {
    basis = model.tested.roles and "tested" or model.is_judged and "seen" or "guess",
    label = "proposal",
    entries = entries,
    summary = ("%s; votes: %s"):format(name_row(model.proposal), table.concat(lists.map(model.votes, name_row), ", ")),
    evidence = model.tested.roles or ("%d decisions went through these message types%s"):format(
      #model.slots,
      model.is_judged and "" or ", but no run has tested these roles"
    ),
  }
end

local function describe_types(model)
  return model.typing
    and {
      basis = "seen",
      label = "types",
      summary = name_rows(model, function() return true end),
      evidence = "the replicas sent these",
      entries = { rows.write(model) },
    }
end

local function describe_roles(model)
  if facts.has_roles(model.project.facts) then return describe_stated(model, "says", "proposal") end
  return is_decoded(model) and questions.ask_roles(model) or nil
end

local function describe_pace(model)
  local is_sparse = model.is_sparse or (model.decided or {}).is_sparse
  local is_idle = not model.project.cluster.has_load and (model.decided or model.proposal)
  if not is_sparse and not is_idle then return nil end
  return {
    basis = is_sparse and "guess" or "seen",
    label = "pace",
    summary = table.concat(
      lists.join { { is_idle and "without requests" or nil }, { is_sparse and "with gaps" or nil } },
      ", "
    ),
    evidence = is_sparse and "not every number seems to need a decision" or "the cluster has no client",
    entries = lists.join { { is_sparse and "sparse = true" or nil }, { is_idle and 'decides = "always"' or nil } },
  }
end

local function describe_gossip(model)
  local relayed = name_rows(model, rows.is_gossiped)
  return relayed ~= ""
      and {
        basis = "seen",
        label = "gossip",
        summary = relayed,
        entries = { "gossips = true" },
        evidence = "replicas relayed each other's messages without any fault",
      }
    or nil
end

local function describe_changes(model)
  local changes = name_rows(model, function(row) return row.kind == "view_change" or row.kind == "new_view" end)
  if changes ~= "" then
    return {
      basis = "seen",
      label = "view change",
      summary = changes,
      evidence = "replicas sent these when " .. "the leader fell silent",
    }
  end
  if model.has_view_changed then return nil end
  local consequence = model.proposal.view and ", so `view` above is a guess from the field's name. " or ". "
  return describe_unknown(
    "how views change",
    "No view change was seen"
      .. consequence
      .. 'If your protocol has a view change, add view_change { view = "FIELD" } to `says`, so that probes can test it'
  )
end

-- A member that was always empty may hold statements in a situation that the runs did not reach.
local function describe_unseen(model)
  local unseen = {}
  for _, row in
    ipairs(lists.filter(model.rows, function(row) return row.kind == "view_change" or row.kind == "new_view" end))
  do
    local last = row.own[#row.own]
    local members = lists.filter(
      last.fields,
      function(field) return last.kinds[field] == "list" and last.parents[field] == "m" end
    )
    local is_union = last.kinds["m." .. row.name] == "object" -- its null members are the other types
    local body = not is_union and last.c.bytes:match("^{(.*)}") or ""
    for name in body:gsub("%b{}", ""):gmatch('"([%w_]+)":%s*null') do
      members[#members + 1] = "m." .. name
    end
    for _, field in ipairs(members) do
      local is_seen = lists.find(
        row.own,
        function(message) return message.values[field] or message.kinds[field .. "[1]"] end
      )
      is_seen = is_seen or (row.stated or {}).carries
      unseen[#unseen + 1] = not is_seen and row.name .. field:sub(2) or nil
    end
  end
  if #unseen == 0 then return nil end
  local names = table.concat(unseen, ", ")
  local advice = "If proposals or votes belong there, describe them with `carries`, as the manual's protocol.md shows"
  local when = model.has_left_prepared and ", even in a view change that interrupted a decision" or ""
  return describe_unknown("the contents of " .. names, ("No run has shown any contents%s. %s"):format(when, advice))
end

local function describe_unmatched(model)
  local stated = facts.list_rows(model.project.facts)
  local names = lists.map(lists.keys(stated), function(key)
    return not lists.find(model.rows, function(row) return row.stated == stated[key] end) and "says." .. key or nil
  end)
  if #names == 0 then return nil end
  return describe_unknown(
    "messages for " .. table.concat(names, ", "),
    "No replica sent one. Check the name's spelling"
  )
end

local function describe_slow_path(model)
  local unplaced = name_rows(model, function(row) return row.is_like_vote and row.kind == "sync" end)
  return unplaced ~= ""
      and describe_unknown(
        "the voting phase of " .. unplaced,
        "These messages look like votes or certificates, but appeared only after faults. "
          .. "They are now treated as catch-up messages. To have them checked, replace `sync` with vote(PHASE, { … })"
      )
    or nil
end

-- Whether a message of the row is a vote of round 0, or asks to end that round.
local function shows_round_zero(row)
  local view = row.view and ({ vote = 0, view_change = 1 - (row.view_offset or 0) })[row.kind]
  return view and lists.find(row.own, function(message) return (fields.number(message, row.view) or 0) == view end)
end

local function describe_first_round(model)
  local row = model.proposal
  if not model.has_rounds or not row.view then return nil end
  local is_proposed = lists.set(lists.map(row.own, function(message) return fields.number(message, row.view) or 0 end))
  if is_proposed[0] or not is_proposed[1] then return nil end
  local witness = lists.find(model.rows, shows_round_zero)
  if witness then
    local evidence = ("The type %s shows a round 0, but no leader proposed in it"):format(witness.name)
    local section = describe_unknown("the first round", evidence, "first_round = 1")
    section.question = evidence .. ". Is this a bug of your program, or do its rounds begin at 1?"
    section.samples, section.weighed, section.purpose = {}, {}, "Fix your program or state `first_round`"
    return section
  end
  return {
    basis = "seen",
    label = "rounds",
    summary = "counted from 1",
    evidence = ("none of %d proposals was for round 0"):format(#row.own),
    entries = { "first_round = 1" },
  }
end

local function describe_leader(model)
  local leader = model.leader
  local parameters = (leader.formula or ""):find("sequence") and "view, n, sequence" or "view, n"
  local rule = leader.formula and ("function(%s) return %s end"):format(parameters, leader.formula)
  if rule and model.shows_marks then rule = ("unconfirmed(%s)"):format(rule) end -- the order may change later
  return {
    basis = leader.leaders > 1 and "seen" or "guess",
    label = "leader",
    summary = leader.formula or "the replica that proposes",
    evidence = leader.leaders > 1
        and ("this fits %d proposals from %d leaders"):format(leader.proposals, leader.leaders)
      or "only one leader was seen",
    entries = { "leader = " .. (rule or '"who proposes"') },
  }
end

local function describe_decisions(model)
  local decided = model.decided
  if model.project.facts.entries.decided then return describe_stated(model, "decided", "decisions") end
  if not decided then return questions.ask_decisions(model) end
  if model.project.blocks then
    return {
      basis = "tested",
      label = "decisions",
      summary = "blocks from JSON-RPC",
      entries = { ethereum.DECIDED },
      evidence = "the replicas answered eth_getBlockByNumber",
    }
  end
  if decided.reply then
    return {
      basis = "guess",
      label = "decisions",
      summary = "the replies " .. decided.reply.name,
      entries = { 'decided = "reply"' },
      evidence = "no log line fits. A replica that decides without replying will seem to skip a decision",
    }
  end
  local is_named_only = decided.is_named_only and not (decided.has_value and model.is_judged)
  local evidence = decided.is_counted and "the line has no sequence number, so lines are counted"
    or is_named_only and "the line's text suggests a decision, and its number rises on all replicas"
    or decided.has_value and ("all replicas logged the same %d decisions"):format(decided.agreed)
    or ("all replicas logged %d decisions, whose values are taken from the votes"):format(decided.agreed)
  return {
    basis = (decided.is_counted or is_named_only) and "guess" or "seen",
    label = "decisions",
    evidence = evidence,
    summary = patterns.show(decided.pattern),
    entries = { questions.write_decided(decided) },
  }
end

-- It writes no `loss`: by default a replica must catch up, and breaches.lua asks if one did not.
local function describe_loss(model)
  local transfers = name_rows(model, function(row) return row.kind == "sync" or row.is_transfer end)
  return model.has_caught_up
      and {
        basis = "tested",
        label = "catch-up",
        summary = transfers ~= "" and transfers or "by the usual messages",
        evidence = "a replica that had lost messages caught up",
      }
    or nil
end

local function describe_signatures(model)
  local signing, common = model.signing, rows.find_common_signing(model)
  if not signing then
    return model.keys
        and not lists.find(lists.join { model.votes, { model.proposal } }, "signature")
        and {
          basis = "seen",
          label = "signatures",
          summary = "none",
          evidence = "no field of a proposal or vote looks " .. "like a signature",
        }
      or nil
  end
  local over = signatures.write_over(signing)
  local left_out = over:match('^encode%(m, { without = (%b"")')
  local scheme = ({ ed25519 = "Ed25519" })[signing.scheme.made] or signing.scheme.made:upper()
  local others = model.tested.sign
      and common
      and common ~= signing
      and ". The signatures of other message types are valid"
    or ""
  return {
    basis = model.tested.sign and "tested" or "seen",
    label = "signatures",
    entries = { common and "sign = " .. rows.write_signing(model, common) },
    summary = ("%s over %s"):format(scheme, left_out and "the message without " .. left_out or over),
    evidence = model.tested.sign and model.tested.sign .. others
      or ("%d signatures were verified"):format(model.verified),
  }
end

local function describe_unverified(model)
  local function is_open(row)
    local is_stated = model.project.facts.entries.sign or (row.stated or {}).sign ~= nil
    return row.signature and not row.signing and not is_stated and row.kind ~= "other" and row.kind ~= "certificate"
  end
  local row = lists.find(lists.join { model.votes, model.rows }, is_open)
  local cause = model.key_count == 0 and "No key was found among the project's files: give `key` in the cluster file. "
    or "No key of the project verifies a usual encoding of these messages. "
  return row
    and describe_uncomputed(
      "how these messages are signed: " .. name_rows(model, is_open),
      cause .. "With this entry, turncoat can sign forged messages",
      ("sign = ed25519 { over = function(m) return … end, into = %s }"):format(
        code.term(row.signature, model.layer and model.layer.name)
      )
    )
end

-- Whether an entry inside the owner's row has a signer, but no `sign`.
local function carries_unsigned(stated)
  return lists.find(lists.keys(stated.carries or {}), function(path)
    local inner = stated.carries[path]
    if type(inner) ~= "table" or not inner.made then return false end
    return (inner.signer and inner.sign == nil) or carries_unsigned(inner)
  end)
end

-- The owner's `sign` names a field of the whole message, so it does not apply to a part that is carried alone.
local function describe_carried_signatures(model)
  local into = (model.project.facts.values.sign or {}).into
  if type(into) ~= "string" then return nil end
  local function is_signed_part(item)
    local root = item.row.root or "m"
    if root ~= "m" and code.is_within("m." .. into, root) then return true end
    return not item.row.key and lists.find(item.row.carries or {}, is_signed_part)
  end
  local open = name_rows(
    model,
    function(row)
      return lists.find(row.carries or {}, is_signed_part) and (not row.stated or carries_unsigned(row.stated))
    end
  )
  if open == "" then return nil end
  return describe_unknown(
    ("how the messages inside %s are signed"):format(open),
    ("They have no field %s. "):format(into)
      .. "Give each entry in `carries` its own `sign`, or forged proofs have wrong signatures"
  )
end

local function describe_inner(model)
  local found = lists.map(model.votes, function(row)
    local field = signatures.find_inner(row)
    return field and ("%s of %s"):format(code.leaf(field), name_row(row)) or nil
  end)
  return #found > 0
      and describe_uncomputed(
        "the field " .. table.concat(found, ", "),
        "It looks like a second signature. Add `inner` "
          .. "to the vote's entry in `says`. Otherwise replicas may reject forged votes for this field alone, "
          .. "which hides bugs"
      )
    or nil
end

local function describe_value(model)
  if not lists.all(model.votes, function(row) return row.value or (row.stated or {}).value end) then
    return describe_uncomputed(
      "the value that votes name",
      "No field of these votes matches the proposal. Add `value` to their entries in `says`, "
        .. "so that oracles can compare them"
    )
  end
  return not (model.proposal.value or model.proposal.computed_value or model.proposal.stated_value)
      and describe_uncomputed(
        "how to compute the value " .. "that votes name from a proposal",
        "Add value = function(m) return sha256(…) end to the proposal's entry in `says`. "
          .. "Both `rules` and `second` need it"
      )
    or nil
end

local function describe_second(model)
  local lines = model.second or model.refused_second
  local entry = write_function("second", "m, c", table.concat(lines or { "m.request = …", "m.digest = …" }, "\n"))
  if not model.second then
    return describe_uncomputed(
      "how a second proposal is made",
      (lines and model.second_refusal .. ". " or "")
        .. "To let a traitor equivocate, write a function `second` that turns the proposal m into another valid one",
      entry
    )
  end
  return {
    basis = model.tested.second and "tested" or "guess",
    label = "forgery",
    evidence = model.tested.second or model.second_evidence or "it was not sent to a replica",
    summary = lines[1]:find("^local") and "a second proposal reuses earlier content"
      or "a second proposal differs in " .. lines[1]:match("^m%.?(%S+)"),
    entries = { entry },
  }
end

local function describe_rules(model)
  if not model.fits then
    return describe_unknown(
      "the rules",
      "They depend on how views change, which no run has shown. With rules, probes can find missing checks",
      "rules = pbft {}"
    )
  end
  if not model.rules then return questions.ask_family(model) end
  local text = families.write(model.rules)
  return {
    basis = model.rules_evidence and "seen" or "guess",
    label = "rules",
    summary = text,
    entries = { "rules = " .. text },
    evidence = (model.steps and "your adapter names it, and " or "only this preset fits, and ")
      .. (model.rules_evidence or "no run was checked against it"),
  }
end

local function describe_additions(model)
  local additions = families.write_additions(model)
  return additions
    and describe_unknown(
      "whether your rules should have " .. additions,
      "The traffic suggests it, but init does not change your line"
    )
end

-- Makes a part give way to a person's entry.
local function unless_stated(key, label, describe)
  return function(model)
    if model.project.facts.entries[key] then return describe_stated(model, key, label) end
    return describe(model)
  end
end

---@param model Model
---@param folder string in which the file will be; absolute
---@return Section[]
function sections.list(model, folder)
  local parts = { describe_decisions, describe_pace, describe_stack, describe_messages, describe_roles, describe_types }
  if model.proposal and model.steps then
    parts = {
      describe_messages,
      standard.describe_steps,
      describe_gossip,
      unless_stated("first_round", "rounds", describe_first_round),
      unless_stated("leader", "leader", describe_leader),
      describe_decisions,
      describe_pace,
      unless_stated("loss", "catch-up", describe_loss),
      standard.describe_signatures,
      unless_stated("second", "forgery", standard.describe_second),
      unless_stated("rules", "rules", describe_rules),
      describe_additions,
    }
  elseif model.proposal then
    parts = {
      describe_messages,
      describe_rows,
      describe_gossip,
      describe_value,
      describe_changes,
      describe_unseen,
      describe_unmatched,
      describe_slow_path,
      unless_stated("first_round", "rounds", describe_first_round),
      unless_stated("leader", "leader", describe_leader),
      describe_decisions,
      describe_pace,
      unless_stated("loss", "catch-up", describe_loss),
      unless_stated("sign", "signatures", describe_signatures),
      describe_unverified,
      describe_carried_signatures,
      describe_inner,
      unless_stated("second", "forgery", describe_second),
      unless_stated("rules", "rules", describe_rules),
      describe_additions,
    }
  end
  return lists.join {
    lists.map(parts, function(describe) return describe(model, folder) end),
    model.doubts,
  }
end

return sections
