-- Explains a cluster in which no slot was seen: the likely cause, and the last output of its nodes.
local lists, names, recording, writer = require "lists", host.use "names", host.use "recording", host.use "writer"
local idle = {}

local LINES = 4
-- types that a stuck cluster goes on sending
local WAITING = { routine = 1, request = 1, view_change = 1, new_view = 1, transfer = 1 }

local function find_cause(model, calm)
  local crash = lists.find(calm.exits, function(exit) return exit.status ~= 0 and not exit.asked end)
  local is_asked = lists.find(calm.sides, function(side) return not side.from end)
  if crash then
    return ("%s ended with status %d"):format(
      crash.node < model.n and "replica " .. crash.node or "the client",
      crash.status
    )
  elseif not model.project.cluster.has_load then
    return "no client sends requests. Add one: a service of the Compose file, `load` in the cluster file, "
      .. "or --load COMMAND"
  elseif model.is_silent then
    return "the replicas sent each other nothing on the ports of their addresses. Check the addresses, and each "
      .. "replica's list of peers"
  elseif not is_asked then
    return "no request of the client reached the replicas' addresses. Check where it sends them"
  end
  return "the replicas refuse the requests or each other's messages, or the client stops too early: "
    .. "it must send requests continuously"
end

local function print_tail(label, lines, cluster)
  writer.print_samples(
    label,
    lists.map(table.move(lines, math.max(1, #lines - LINES + 1), #lines, 1, {}), "text"),
    cluster
  )
  if #lines == 0 then writer.print_line(label, "printed nothing") end
end

---Whether the cluster seems to do no work, as opposed to work that turncoat does not understand.
---@param model Model without a proposal
---@return boolean
function idle.is_idle(model)
  if not model.wire then return model.is_silent end
  local busy = lists.filter(
    model.rows,
    function(row) return #row.calm >= 3 * model.n and names.weigh(row.name, WAITING) == 0 end
  )
  return #busy < 2 and (model.typing ~= nil or model.message_count < 10 * model.n)
end

---@param model Model
---@param calm Run
function idle.explain(model, calm)
  local _, by_node = lists.group(calm.lines, "node")
  writer.print_line(
    "no decisions",
    ("no proposals with votes were seen in %.0f s"):format((calm.result.duration_ns or 0) / 1e9)
  )
  writer.print_line("likely cause", find_cause(model, calm))
  for _, claim in ipairs(calm.result.claims or {}) do
    if claim.name == "links" and claim.outcome == "open" then writer.print_line("", claim.text) end
  end
  for id = 0, math.min(model.n, 4) - 1 do
    print_tail("replica " .. id, by_node[id] or {}, model.project.cluster)
  end
  local output = host.read(calm.directory .. "/logs/node-c0.log")
  if output then print_tail("client", recording.read_lines(output, -1, {}), model.project.cluster) end
end

return idle
