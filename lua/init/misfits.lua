-- Compares a description with what honest replicas did in runs with it, by the counts of experiment.lua.
local identities, lists, runs = host.use "identities", require "lists", host.use "runs"
local misfits = {}

---@class Misfit
---@field key "run"|"says"|"decided"|"sign"|"leader"|"rules" the entry that is most likely wrong
---@field text string
---@field is_missing boolean? nothing was read, as opposed to something wrong
---@field rule string? that was broken
---@field finding { oracle: string, rule: string?, text: string, run: Run }? if an oracle has reported it

---@param made Run[]
---@param name string of a count in their reports
---@return integer
function misfits.add_up(made, name)
  return lists.sum(made, function(run) return run.report[name] end)
end

-- A run ends at the first signature that does not verify with a key that it has. Where messages name their signer by
-- its key, a wrong one shows only in the audit of the description.
local function has_wrong_signature(run)
  return run.result.error_cause == "signature" or (run.error or ""):find "the signatures of .* are wrong" ~= nil
end

---What speaks against the entries `says`, `sign` and `decided`.
---@param made Run[]
---@return Misfit[]
function misfits.list(made)
  local list, failed = {}, lists.find(made, "error")
  if failed then return { { key = has_wrong_signature(failed) and "sign" or "run", text = failed.error } } end
  local function count(name) return misfits.add_up(made, name) end
  local function add(key, text, is_missing) list[#list + 1] = { key = key, text = text, is_missing = is_missing } end
  local proposals, votes, decisions = count("proposals"), count("votes"), count("decisions")
  if proposals == 0 or (votes == 0 and made[1].report.kinds.vote) then
    add(
      "says",
      ("%d proposals and %d votes were read: check `frame`, `type` and `says`"):format(proposals, votes),
      true
    )
  elseif count("values") > 0 and count("unmatched") > votes / 2 then
    add("says", "most votes name a value that no proposal has: check `value` in their entries of `says`")
  end
  if count("unverified") > 0 then
    add("sign", "the signatures of correct replicas do not verify: check `sign` and the keys")
  end
  if decisions == 0 then
    add("decided", "no decision was read: check `decided`, and `log` if the replicas log to files", true)
  elseif count("values") > 0 and count("strange") > decisions / 2 then
    add("decided", "most decisions have a value that no proposal has: check `decided`, or return it as `state`")
  end
  return list
end

---Watches a run without faults. If it lacks keys, it is repeated with those of the project, and `key_files` of the
---model is set to the ones that verify its signatures.
---@param setup Setup
---@param model Model
---@return Run
function misfits.watch_with_keys(setup, model)
  local function watch()
    local order = { name = "watch", cluster = runs.draft(setup, model), tests_protection = model.stock ~= nil }
    return runs.make(setup, { order })[1]
  end
  local function lacks_keys(run)
    if not run.start_ns or has_wrong_signature(run) then return true end
    return (run.report.unverified or 0) > 0
  end
  local first = watch()
  for _, files in
    ipairs(lacks_keys(first) and not setup.has_keys and identities.list_key_sets(setup, model.project) or {})
  do
    model.key_files = files
    local run = watch()
    if not lacks_keys(run) then return run end
  end
  model.key_files, model.lacks_keys = nil, lacks_keys(first) and not setup.has_keys
  return first
end

return misfits
