-- Committees that are drawn anew for each epoch (`members` and `epochs` of the protocol file). A committee of which a
-- third or more are traitors is captured. The family measures how often that happens, and computes how often it should.
--
-- The family reads no facts. capture_probability is the tail of the hypergeometric distribution for the run's groups
-- and traitors. For example, it is 0.286 for 4 seats and 2 traitors among 7 replicas. The settings ask for other
-- numbers, as in tests/families/capture.lua. With 500 traitors among 2,000 replicas, it is 0.10 for 40 seats and 0.024
-- for 100 seats.

---The hypergeometric tail: the probability that a committee drawn without replacement has more traitors than it
---tolerates.
---@param population integer
---@param traitors integer in the population
---@param size integer of the committee
---@return number
local function compute_capture(population, traitors, size)
  -- in proportion to the probabilities: of so many drawn traitors, of too many, of any number
  local term, tail, all = 1.0, 0.0, 0.0
  for drawn = math.max(0, size - population + traitors), math.min(size, traitors) do
    tail, all = tail + (3 * drawn >= size and term or 0), all + term
    term = term * (traitors - drawn) * (size - drawn) / ((drawn + 1) * (population - traitors - size + drawn + 1))
    term, tail, all = term / all, tail / all, 1.0
  end
  return tail
end

local function judge(o, words)
  local group_of, decided, sizes = {}, {}, {} -- by group: its highest sequence number; the size of its committee there
  local seen, captured = 0, 0
  for group, members in ipairs(o.groups) do
    for _, id in ipairs(members) do
      group_of[id] = group
    end
  end

  local on = {}

  function on.decided(d)
    local group, size, total, faulty = group_of[d.node], 0, 0, 0
    if not group or not o:is_correct(d.node) or d.sequence <= (decided[group] or -1) then return end
    for _, id in ipairs(o.groups[group]) do
      local power = o:power(id, d.sequence)
      if not power then return end
      size, total, faulty = size + (power > 0 and 1 or 0), total + power, faulty + (o:is_correct(id) and 0 or power)
    end
    decided[group], sizes[group] = d.sequence, size
    seen, captured = seen + 1, captured + (3 * faulty >= total and 1 or 0)
  end

  function on.finish()
    local worst
    for group, size in pairs(sizes) do
      local traitors = 0
      for _, id in ipairs(o.groups[group]) do
        traitors = traitors + (o:is_correct(id) and 0 or 1)
      end
      local population = words.population or #o.groups[group]
      traitors, size = words.traitors or traitors, words.size or size
      if traitors > population or size > population then
        error(("`population` is %s, but `traitors` is %s and `size` is %s"):format(population, traitors, size), 0)
      end
      worst = math.max(worst or 0, compute_capture(population, traitors, size))
    end
    if worst then o:measure("capture_probability", worst) end
    if seen > 0 then o:measure("captured_share", captured / seen) end
  end

  return on
end

return {
  summary = "Committees that rotate by epoch: how often one has more traitors than it tolerates.",
  words = {
    population = {
      "for capture_probability: the replicas from which a committee is drawn; those of the group if not given",
      type = "number",
    },
    traitors = { "the traitors among them; those of the run if not given", type = "number" },
    size = { "the members of a committee; those of the latest one if not given", type = "number" },
  },
  oracles = {},
  measures = {
    capture_probability = "the probability that a committee drawn by lot, with equal votes, is captured; "
      .. "in the worst group",
    captured_share = "the share of decisions that captured committees made, 0 to 1",
  },
  judge = judge,
}
