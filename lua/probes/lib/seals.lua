-- Messages of the traitor that are validly signed, but have a false inner signature, such as the seal in a commit of
-- IBFT.
local heard, trial = probe.use "heard", probe.use "trial"

local seals = {}

local function spoil(how)
  return function(m, name) return m:spoil(name, how) end
end

-- `find` gives the message whose signature is taken.
local function take_from(find, why)
  return function(m, name, counted)
    local source = trial.make(find, m, counted)
    local bytes = source and source:signature(name)
    if not bytes then return nil, why end
    return m:with_signature(name, bytes)
  end
end

local function sign_for_next_view(m) return m:has("view") and m:with { view = m.view + 1 }:sign(m.signer) end

-- In a text, %s is the name of the signature. `in_quorum`: only for messages that are counted.
seals.doubts = {
  { name = "wrong", text = "a wrong %s", make = spoil "garbled" },
  { name = "stranger", text = "a non-member's %s", make = spoil "stranger" },
  {
    name = "copied",
    text = "another replica's %s",
    in_quorum = true,
    make = take_from(function(_, counted) return counted end, "the replica has no such message of another replica"),
  },
  {
    name = "replayed",
    text = "the %s of an earlier slot",
    make = take_from(heard.find_first, "the traitor has sent no earlier one"),
  },
  {
    name = "other-view",
    text = "the %s of another view",
    make = take_from(sign_for_next_view, "no field of the message holds its view"),
  },
  { name = "truncated", text = "a truncated %s", make = spoil "short" },
  { name = "missing", text = "no %s", make = spoil "empty" },
}

---The message with a false inner signature.
---@param doubt table one of seals.doubts
---@param m Message the traitor's
---@param name string of the signature
---@param counted? Message one of another replica that says the same
---@return Message? m
---@return string? why
function seals.falsify(doubt, m, name, counted)
  if not m:signature(name) then return nil, "the message has no " .. name end
  if not m:verify(name) then
    return nil, ("the replica's own %s does not verify: check `inner` in the protocol file"):format(name)
  end
  local changed, why = doubt.make(m, name, counted)
  local is_valid = changed and (changed:signature(name) or "") ~= "" and changed:verify(name)
  if is_valid then return nil, ("that %s is valid for this message, too"):format(name) end
  return changed, why
end

return seals
