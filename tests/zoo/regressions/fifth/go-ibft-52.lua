local function prepare_two_blocks(c, sequence)
  local leader = c:leader(2, sequence)
  c:drop { "prepare", sequence = sequence, view = 0, to = c:others(leader) }
  c:drop { "view_change", sequence = sequence, view = 1, by = leader }
  c:drop { "prepare", sequence = sequence, view = 1, to = leader }
  c:drop { "commit", sequence = sequence, view = 1 }
  local changes = c:hold { "view_change", sequence = sequence, view = 2, to = leader }
  c:given { "commit", sequence = sequence, view = 0, by = leader }
  local later = c:given { "commit", sequence = sequence, view = 1 }
  c:given { "view_change", sequence = sequence, view = 2, by = c.replicas }
  c:await(0.1)
  c:heal(changes)
  c:must({ "propose", sequence = sequence, view = 2 }, { value = later.value })
end

return attack "two-prepared-blocks" {
  summary = "The leader of round 2 has prepared one block in round 0, and the others another in round 1. "
    .. "It must propose the later one.",
  run = function(c)
    -- The order of a Go map chooses the block. It most often begins with the round change that was stored first.
    for sequence = 0, 8, 4 do
      prepare_two_blocks(c, sequence)
    end
  end,
}
