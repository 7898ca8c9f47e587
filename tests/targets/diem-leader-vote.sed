# Makes a proposal of the model of DiemBFT carry its leader's vote, which is then not sent alone.
s/proposal = \{ block = "block",/& vote = "vote",/
s/e.proposal = r:broadcast\("proposal", \{/local function with_vote(m)\
  m.vote = r:sign("vote", { epoch = e.number, round = e.round, block = r:digest("block", m.block) })\
  return m\
end\
e.proposal = r:broadcast("proposal", with_vote {/
s/r:send\(leader_of\(block.round \+ 1, id\), "vote".*/if m.from ~= r.id then & end\
if leader_of(block.round + 1, id) == r.id then on.vote(m.vote, peer) end/
# Its replicas also refuse a rival of a decided block.
s/e.accepted = block.round/if e.heights[block.parent] < e.height then return end &/
s/justify = "block.qc", //
s/epoch_length = 5, spare = 1/epoch_length = 10000, spare = 0/
