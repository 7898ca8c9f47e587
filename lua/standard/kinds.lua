-- The kinds and members of steps, as reference/manual/adapters.md lists them.

---@class StepKind
---@field entry string the word of its entry in `says`
---@field phase? string
---@field counts? string the kind of the steps of which it holds a quorum
---@field ends_view? boolean its `view` is the one before the view that it asks for

---@class StepKinds
local kinds = {}

---@type table<string, StepKind>
local KINDS = {
  propose = { entry = "propose" },
  view_change = { entry = "view_change" },
  timeout = { entry = "view_change", ends_view = true },
  new_view = { entry = "new_view", counts = "view_change" },
  timeout_certificate = { entry = "new_view", counts = "timeout", ends_view = true },
  request = { entry = "request" },
  checkpoint = { entry = "checkpoint" },
  sync = { entry = "sync" },
  fetch = { entry = "other" },
  hello = { entry = "other" },
  other = { entry = "other" },
}
for _, phase in ipairs { "prepare", "commit", "prevote", "precommit" } do
  KINDS[phase] = { entry = "vote", phase = phase }
  KINDS[phase .. "_certificate"] = { entry = "certificate", phase = phase, counts = phase }
end

---The words of an entry of `steps`, beside "carries.NAME". All but the first three are members of the step.
kinds.WORDS = {
  "carried", -- it occurs only inside other steps
  "recovered", -- its signer follows from its signature
  "unaliased", -- it holds the `value` of its proposal, although that has an alias
  "view",
  "sequence",
  "epoch",
  "value",
  "alias",
  "parent",
  "parent_view",
  "valid_round",
  "signer",
  "signature",
  "seal",
  "aggregate",
  "votes.signer",
  "votes.signature",
  "votes.seal",
}

---@param name unknown a kind, which a colon and a variant may follow
---@return StepKind?
function kinds.find(name)
  if type(name) ~= "string" then return nil end
  return KINDS[name:match("^([%l_]+):[%w_]+$") or name]
end

return kinds
