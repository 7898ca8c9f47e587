return attack "fork-upper-level" {
  summary   = "Traitors represent their groups on the upper level of a hierarchy. They announce two different values "
    .. "for one checkpoint.",
  source    = "Amir et al., Steward, DSN'06 (a site acts as one member of the level above)",
  tags      = { "safety", "equivocation", "groups" },
  protocols = { "hierarchy" },
  kinds     = { "other" },
  args      = {
    placement = { "", "the number of traitors in each group, such as 2+2 (empty: `count` traitors are placed "
      .. "at random)" },
    count     = { 3, "the number of traitors if `placement` is empty", min = 1 },
  },
  expect    = { safety = true, liveness = true },
  verdict   = "holds  upper-agreement  the level above withstands one captured group of four",

  traitors = function(c, a)
    local traitors, next_count, free = {}, tostring(a.placement):gmatch("%d+"), c.replicas
    for _, members in ipairs(c.groups) do
      table.move(members, 1, math.min(tonumber(next_count() or 0), #members), #traitors + 1, traitors)
    end
    for i = 1, a.placement == "" and math.min(a.count, c.n) or 0 do traitors[i] = table.remove(free, c:random("traitor " .. i, #free)) end
    return traitors
  end,

  run = function(c)
    local group_of, counts, origin = {}, {}, 1
    for group, members in ipairs(c.groups) do
      counts[group] = 0
      for _, id in ipairs(members) do group_of[id], counts[group] = group, counts[group] + (c:is_traitor(id) and 1 or 0) end
      if counts[group] > counts[origin] then origin = group end
    end
    c:note("traitors by group: " .. table.concat(counts, "+"))
    premise_open(c, "group %d announced no checkpoint to another group", origin)

    local function find_announced(m)
      for _, step in ipairs(m.type == "report" and group_of[m.from] == origin and m.fields.steps or {}) do
        if step.name == "init" then return step.number end
      end
    end
    local announcement = c:await { kind = "other", where = find_announced }
    local number = find_announced(announcement) + 1
    local function forge(name, value)
      local report = announcement:copy()
      report.fields.steps = { report.fields.steps[1] }
      local step = report.fields.steps[1]
      step.name, step.origin, step.number, step.value = name, origin, number, value
      return report
    end

    -- The groups with the fewest traitors get the two values in turn.
    local targets = {}
    for group in ipairs(c.groups) do table.insert(targets, group) end
    table.sort(targets, function(a, b) return counts[a] < counts[b] end)
    for _, traitor in ipairs(c.traitors) do
      for place, group in ipairs(targets) do
        for _, name in ipairs(group ~= group_of[traitor] and { "init", "echo", "ready" } or {}) do
          c:send(forge(name, (place % 2 == 0 and "\xaa" or "\xbb"):rep(32)):sign(traitor), { from = traitor, to = c.groups[group] })
        end
      end
      c:await(0.0001) -- a call may send only so much
    end
    premise_shown(c, "the traitors (%s by group) announced two values for checkpoint %d of group %d", table.concat(counts, "+"), number,
                  origin)
  end,
}
