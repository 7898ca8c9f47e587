-- The table with which init ends: what misbehaviour the finished files would show. One more run is made with them, and
-- oracles/protection judges edited copies of its recording.
local lists, runs, writer = require "lists", require "init.runs", require "init.writer"

---@class Protection
local protection = {}

---@class ProtectionRow a row of protection.json
---@field name string of the misbehaviour
---@field seen boolean an oracle reported it in an edited recording
---@field text string that oracle or rule, or why there is none
---@field gap string? that hides it, at least in part. The other fields are about this gap
---@field file string
---@field part string of the file; "": its outermost table
---@field line string

---@param row ProtectionRow
---@return string
local function describe_row(row)
  if not row.gap then return (row.seen and "would be seen: " or "not shown: ") .. row.text end
  local place = row.part == "" and row.file:match("[^/]*$") or "`" .. row.part .. "`"
  return ("missing in %s: %s"):format(place, row.line)
end

---@param run Run
---@return ProtectionRow[]?
local function read_rows(run)
  local file = not run.error and host.json(host.read(run.directory .. "/protection.json") or "")
  return file and file.rows or nil
end

-- Whether a run with a view change could show more.
---@param row ProtectionRow
---@return boolean
local function is_open(row) return not row.seen and not row.gap and row.name ~= "diverging state" end

---@param setup Setup
---@param cluster string
---@return Run? run nil if no time was left
local function test_files(setup, cluster)
  local attack = host.library .. "/init/stall.lua"
  local order = {
    name = "protection",
    cluster = cluster,
    options = { "--attack", attack, "--during", "600s", "--arg", ("pace=%.3f"):format(setup.pace or 1) },
    tests_protection = true,
    is_judged = true,
  }
  local is_done, made = host.within(setup.budget - host.spent(), runs.make, setup, { order })
  return is_done and made[1] or nil
end

---Prints the table, and what the oracles found in its run.
---@param setup Setup
---@param cluster string the path of the cluster file
---@param stock Stock? the protocol that it names, if a run has already tested that
---@return boolean has_held the run gave a table, and no finding
function protection.print_table(setup, cluster, stock)
  local run = stock and stock.run
  local rows = run and read_rows(run)
  if not rows or lists.find(rows, is_open) then
    run = test_files(setup, cluster)
    rows = run and read_rows(run)
  end
  local why = run and (run.error or "the run left no result") or "no time was left. Give a larger --budget"
  if not rows then writer.print_line("protection", "not shown: " .. why) end
  for i, row in ipairs(rows or {}) do
    writer.print_line(i == 1 and "protection" or "", ("%-28s %s"):format(row.name, describe_row(row)))
  end
  local finding = runs.list_findings({ run })[1]
  if finding then writer.print_line("possible bug", "without forged messages, " .. finding.text:match("^[^;]*")) end
  return rows ~= nil and not finding
end

return protection
