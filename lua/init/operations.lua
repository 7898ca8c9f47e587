-- Chooses the cases of the library's suite operations that fit the cluster, for the suite that init writes.

local REASONS = {
  virtual = "it needs virtual time",
  disk = "no replica was seen to store data",
  catch_up = "a replica that had missed decisions was not seen to catch up",
  upgrade = "it needs `upgrade` in the cluster file",
  load = "it needs `load` in the cluster file",
  time = "it needs a `time` from `decided` in the protocol file",
}
local CASES = { -- each with what it needs
  { "power-loss", "virtual", "disk" },
  { "lost-fsync", "virtual", "disk" },
  { "blackout", "virtual", "disk" },
  { "damaged-disk", "disk", "catch_up" },
  { "late-join", "catch_up" },
  { "rolling-upgrade", "upgrade" },
  { "mixed-versions", "upgrade" },
  { "planned-upgrade", "upgrade" },
  { "long-outage", "virtual" },
  { "request-burst", "load" },
  { "flood" },
  { "wrong-time", "virtual", "time" },
}

---@param suite string the text of the template
---@param has table<string, boolean> by the keys of REASONS
---@return string suite in which each case that does not fit is a comment with the reason
return function(suite, has)
  local fitting, others = {}, {}
  for _, case in ipairs(CASES) do
    local reason
    for i = 2, #case do
      reason = reason or not has[case[i]] and REASONS[case[i]]
    end
    local entry = ("%q,"):format(case[1])
    table.insert(
      reason and others or fitting,
      reason and ("    -- %-18s -- %s\n"):format(entry, reason) or "    " .. entry .. "\n"
    )
  end
  local at = assert(suite:find("    -- The probe sends", 1, true))
  return suite:sub(1, at - 1)
    .. "    -- Incidents of operation. 'turncoat help operations' explains them.\n"
    .. table.concat(fitting)
    .. table.concat(others)
    .. "\n"
    .. suite:sub(at)
end
