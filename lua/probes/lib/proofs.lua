-- Certificates that fall just short of a quorum. The view changes in a new view count as a certificate here.
local lists = require "lists"
local ballots, names, traffic = probe.use "ballots", probe.use "names", probe.use "traffic"

local proofs = {}

---Finds a message's certificate.
---@param c table
---@param m Message
---@param of string a phase, or "view_change"
---@return table? certificate as m:certificates gives it
---@return integer|string which its index, or why there is none
function proofs.find(c, m, of)
  for which, found in ipairs(m:certificates()) do
    local name = found.kind == "view_change" and found.kind or found.phase ~= "" and found.phase or c.rules.phases[1]
    if name == of and #found.signers > 0 then return found, which end
  end
  return nil, "it carries no certificate whose signers the description names (`carries`, `signers`)"
end

-- A sender may leave its own entry out, since its message stands for that: it counts where the others need it for a
-- quorum.
local function list_implied(c, m, of, signers)
  local author = traffic.author(m)
  return not c:is_quorum(signers, of) and c:is_quorum(ballots.join(signers, { author }), of) and { author } or {}
end

---In what a question's message differs from the genuine one. If the sender's own certificate is no quorum, that is
---doubtful as it is.
---@param c table
---@param q Question
---@param genuine Message
---@return Respect[]
function proofs.choose_respects(c, q, genuine)
  local found = q.is_short and proofs.find(c, genuine, q.of)
  local is_short = found and not c:is_quorum(ballots.join(found.signers, { traffic.author(genuine) }), q.of)
  return is_short and { "moment", "certificates" } or q.differs
end

---The message with other signers in its certificate.
---@param c table
---@param m Message
---@param of string
---@param fill fun(c: table, short: integer[], all: integer[]): integer[]? gets the most signers that are no quorum, and
---  all
---@param which? integer its place in m:certificates(); the first that is made of `of` if not given
---@param known? integer[] replicas whose votes the receiver has anyway, and might add to those of the certificate
---@return Message? m signed again if it is a traitor's
---@return string? why
function proofs.change(c, m, of, fill, which, known)
  local found = which and m:certificates()[which]
  if not found then
    found, which = proofs.find(c, m, of)
  end
  if not found then return nil, which end
  local short = ballots.fall_short(
    c,
    function(nodes) return c:is_quorum(nodes, of) end,
    ballots.join(list_implied(c, m, of, found.signers), known or {}),
    found.signers
  )
  if not short then return nil, "the replica has a quorum without the certificate" end
  local signers = fill(c, short, found.signers)
  if not signers then return nil, "all replicas have signed" end
  local changed, why = m:with_signers(signers, which)
  if not changed or #signers <= #short then return changed, why end
  return proofs.complete_name(c, changed, m, found.signers, signers[#signers])
end

---The same as a question's `doubt`.
---@param of string
---@param fill function
---@return fun(c: turncoat.Context, o: Offer, which?: integer): Message?, string?
function proofs.with_signers(of, fill)
  return function(c, o, which) return proofs.change(c, o.genuine, of, fill, which, o.known) end
end

---Gives an entry that m:with_signers has added its name in all fields.
---@param c table
---@param changed Message
---@param m Message the genuine one
---@param signers integer[] of the genuine certificate
---@param node integer the name
---@return Message m signed again if it is a traitor's
function proofs.complete_name(c, changed, m, signers, node)
  local renamed = names.rename_entry(changed, m, signers, node, c.traitors[1])
  if not renamed then return changed end
  return m:has("signer") and c:is_traitor(m.signer) and renamed:sign(m.signer) or renamed
end

local function add_absent(c, short, all)
  local has = lists.set(all)
  for _, node in ipairs(c.replicas) do
    if not has[node] and c:is_quorum(ballots.join(short, { node })) then return ballots.join(short, { node }) end
  end
end

---As many replicas as a quorum can do without. A certificate that lacks them has the votes of all others.
---@param c table
---@param needed integer[] replicas that are not spare
---@return table<integer, boolean> spare
function proofs.find_spare(c, needed)
  local spare = {}
  for _, node in ipairs(c.replicas) do
    spare[node] = c:is_quorum(needed)
    if not spare[node] then needed = ballots.join(needed, { node }) end
  end
  for _, node in ipairs(needed) do
    spare[node] = false
  end
  return spare
end

---All signers, as they are.
function proofs.keep(_, _, all) return all end

-- In a text, %s is what the certificate is made of.
proofs.doubts = {
  { name = "short", text = "one %s too few", fill = function(_, short) return short end },
  { name = "empty", text = "no %s at all", fill = function() return {} end },
  {
    name = "padded",
    text = "one %s twice",
    fill = function(_, short) return ballots.join(short, { short[#short] }) end,
  },
  {
    name = "non-member",
    text = "a %s of a non-member",
    fill = function(c, short) return ballots.join(short, { c.n }) end,
  },
  { name = "other-name", text = "a %s in another replica's name", fill = add_absent },
}

return proofs
