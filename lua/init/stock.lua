-- Finds a protocol file of the library that fits a cluster whose RLPx or libp2p was opened.
local code, identities, lists, project = host.use "code", host.use "identities", host.use "lists", host.use "project"
local runs, trials, writer = host.use "runs", host.use "trials", host.use "writer"
local stock = {}

-- The protocols that have this kind of link, and a schema for one of the names that were seen.
local function list_candidates(model)
  local folder, found = host.library .. "/protocols/", {}
  for name in host.list(folder):gmatch("([^\0]+)%.lua\0") do
    local link = (host.read(folder .. name .. ".lua") or ""):match(
      "%f[%w]" .. model.project.stack.maker .. "[%s(]*(%b{})"
    )
    if link and lists.find(model.names, function(seen) return link:find(code.quote(seen), 1, true) end) then
      found[#found + 1] = name
    end
  end
  table.sort(found)
  return found
end

-- The signing keys of RLPx nodes are usually their identities, and those of libp2p nodes are not.
local function list_key_sets(setup, found)
  local sets =
    identities.list_sets(project.list_keys(found, host.identity), found.cluster, "key", { "validator", "consensus" })
  if setup.stack.maker == "rlpx" and not setup.has_keys then table.insert(sets, 1, setup.stack.identities) end
  return sets
end

-- Why the run speaks against the protocol, and whether other keys might change that.
local function find_misfit(run)
  local report = run.report
  if not report.has_begun or report.verified == 0 or report.unverified > 0 then
    return run.error or "no proposals and votes were read whose signatures the project's keys verify", true
  end
  if report.unmatched > report.votes / 2 then return "the votes do not name the blocks as it expects" end
  if report.decisions == 0 then
    return "it reads the messages, but no decisions. If the replicas log to files, give `log`"
  end
  if report.strange > report.decisions / 2 then return "the logs do not name the blocks as it expects" end
end

---@class Stock
---@field name string
---@field keys table<integer, string>
---@field evidence string

---Tries the candidates in runs without faults, and prints why one does not fit.
---@param setup Setup with `stack`
---@param model Model
---@return Stock?
function stock.find(setup, model)
  setup.pace = model.pace
  for _, name in ipairs(list_candidates(model)) do
    local why, may_be_keys = "the project's files have no signing key for each replica", true
    for _, keys in ipairs(list_key_sets(setup, model.project)) do
      if not may_be_keys then break end
      local entries = { "protocol = " .. code.quote(name), (writer.write_paths("key", keys, model.n, "/")) }
      local run = trials.make(setup, runs.draft(setup, nil, entries), { "watch" }, false)[1]
      why, may_be_keys = find_misfit(run)
      if not why then
        return {
          name = name,
          keys = keys,
          evidence = ("it read %d decisions, and verified %d signatures"):format(
            run.report.decisions,
            run.report.verified
          ),
        }
      end
    end
    writer.print_line("note", ("the built-in protocol %s does not fit: %s"):format(name, why))
  end
end

return stock
