-- turncoat init --check: makes the experiments with a description that a person wrote, and compares it with what can be
-- learned.
local lists, rows, runs, trials, writer =
  require "lists", host.use "rows", host.use "runs", host.use "trials", host.use "writer"
local misfits = host.use "misfits"
local protection = require "init.protection"
local confirmation, facts = require "init.confirmation", require "init.facts"

local LABELS = {
  view_change = "view change",
  new_view = "new view",
  sync = "catch-up",
  propose = "proposal",
  certificate = "certificate",
}

local add_up = misfits.add_up

local function check_reading(made, say)
  local proposals, votes, decisions = add_up(made, "proposals"), add_up(made, "votes"), add_up(made, "decisions")
  local open = lists.find(made, function(run) return run.open.safety end)
  if open then say("missing", "safety", open.open.safety[1].text) end
  local _, by_key = lists.group(misfits.list(made), "key")
  local read = ("%d proposals and %d votes were read"):format(proposals, votes)
  say((by_key.says or votes == 0) and "wrong" or "fits", "messages", by_key.says and by_key.says[1].text or read)
  if by_key.decided then
    say(by_key.decided[1].is_missing and "missing" or "wrong", "decisions", by_key.decided[1].text)
  else
    say("fits", "decisions", ("%d were read"):format(decisions))
  end
  local misled = add_up(made, "misled")
  if proposals > 0 then
    say(
      misled > 0 and "wrong" or "fits",
      "leader",
      ("%d of %d proposals came from the leader"):format(proposals - misled, proposals)
    )
  end
end

local function check_lies(setup, cluster, honest, model, say)
  local signs = honest[1].report.signs
  local second, sign = table.unpack(trials.make(setup, cluster, { "second", signs and "resign" or nil }, false))
  if not sign then
    local is_signed = lists.find(model.votes or {}, "signature")
    say(
      is_signed and "missing" or "fits",
      "signatures",
      is_signed and "votes are signed, but the protocol file has no `sign`"
        or "the protocol file has no `sign`, and votes seem unsigned"
    )
  elseif add_up(honest, "unverified") > 0 then
    say("wrong", "signatures", "the signatures of correct replicas do not verify: check `sign` and the keys")
  elseif sign.error then
    say("missing", "signatures", sign.error)
  elseif sign.report.is_undecided then
    say("fits", "signatures", "genuine signatures verify. A re-signed vote was not tested, since no quorum needed it")
  elseif sign.report.accepts_wrong then
    say("wrong", "signatures", "the program accepted a vote with a wrong signature")
  else
    say(
      sign.report.is_accepted and "fits" or "missing",
      "signatures",
      sign.report.is_accepted and "a re-signed vote was accepted, a corrupt vote was not"
        or "no re-signed vote was seen to be accepted"
    )
  end
  local why = second.error or second.report.why
  if second.report.is_accepted then
    say("fits", "second", "the second proposal got a vote")
  else
    say(why and "missing" or "wrong", "second", why or "the second proposal got no vote: check `second`")
  end
end

-- The model with the file's rows in place of the learned ones. It has none unless both decode messages in the same way.
-- A schema's fields are checked when the file is loaded.
local function adopt_rows(cluster, model)
  local found = facts.make_empty()
  found.out = cluster:match("^(.*)/")
  facts.complete(found, cluster)
  local entries, stated = found.values, facts.list_rows(found)
  local is_alike = not (model.schema or model.layer or entries.layers or entries.decode)
    and type(entries.schema) == "table"
    and entries.schema.made == (model.wire or {}).encoding
  local adopted = lists.map(
    is_alike and model.rows or {},
    function(row) return stated[row.key] and setmetatable({ stated = stated[row.key] }, { __index = row }) end
  )
  return setmetatable({ rows = adopted }, { __index = model })
end

local function check_roles(setup, cluster, honest, model, say)
  local certificates = lists.join(lists.map(honest, function(run) return lists.keys(run.report.certificates or {}) end))
  setup.is_leader_replaced = honest[1].report.replaced_at ~= nil
  local report = confirmation.stage(setup, cluster, lists.distinct(certificates))
  local disputes = confirmation.list_disputes(adopt_rows(cluster, model), report)
  local shown = confirmation.summarise(report)
  for _, dispute in ipairs(disputes) do
    say("wrong", "roles", ("the %s of %s: %s"):format(dispute.item, dispute.subject, dispute.evidence))
  end
  if #disputes == 0 then
    say(shown and "fits" or "not tested", "roles", shown or report.error or "not all votes could be withheld")
  end
end

-- What the runs show, and the description lacks.
local function check_gaps(report, model, say)
  if not report.gossips and lists.find(model.rows, rows.is_gossiped) then
    say("missing", "gossip", "replicas relay each other's proposals or votes: add gossips = true")
  end
  for _, row in ipairs(model.rows) do
    local has_carried = lists.find(lists.keys(report.carried), function(pair) return pair:match("%S+") == row.kind end)
    local is_known = report.kinds[row.kind] or (row.is_transfer and report.kinds.sync)
    if LABELS[row.kind] and (not is_known or (#row.carries > 0 and not has_carried and not row.is_transfer)) then
      say(
        "missing",
        LABELS[row.kind],
        ("%s %s. This entry of `says` fits the runs:"):format(
          row.name,
          is_known and "contains signed messages" or "is not described"
        )
      )
      host.print((("\n" .. rows.write_one(model, row)):gsub("\n", "\n" .. (" "):rep(18)):sub(2)))
    end
  end
end

---@param setup Setup
---@param model Model as far as it could be learned
---@return integer exit_code
return function(setup, model)
  local cluster, counts = runs.draft(setup, nil, {}), { fits = 0, missing = 0, ["not tested"] = 0, wrong = 0 }
  local function say(outcome, label, text)
    writer.print_line(label, outcome .. ": " .. text)
    counts[outcome] = counts[outcome] + 1
  end
  local honest = trials.make(setup, cluster, { "silent", "prepared", "deaf" }, true)
  local failed, findings = lists.find(honest, "error"), runs.list_findings(honest)
  if failed then
    say(failed.is_overdue and "not tested" or "wrong", "run", failed.error)
  else
    check_reading(honest, say)
  end
  for _, finding in ipairs(findings) do
    say(
      "wrong",
      finding.oracle == "justification" and "rules" or "oracles",
      ("without forged messages, %s. Either the program or the protocol file is wrong (%s)"):format(
        finding.text:match("^[^;]*"),
        finding.because
      )
    )
  end
  local report = honest[1].report
  if report.has_begun and report.proposals > 0 then
    if report.changes_views and report.silent_at and not report.replaced_at then
      say("not tested", "view change", "the replicas did not replace a silent leader")
    end
    if report.must_catch_up and honest[3].report.has_caught_up == false then
      say("wrong", "catch-up", 'a replica that had lost messages did not catch up, and `loss` is not "final"')
    end
    check_roles(setup, cluster, honest, model, say)
    check_lies(setup, cluster, honest, model, say)
    if report.proposal_votes and model.rules and model.rules.entries.proposal_votes == "false" then
      say("wrong", "rules", "the leader also votes for its proposal: add proposal_votes = false")
    elseif not lists.find(findings, function(finding) return finding.oracle == "justification" end) then
      say(
        report.has_rules and "fits" or "missing",
        "rules",
        report.has_rules and "the replicas followed " .. "the rules" or "probes need `rules`"
      )
    end
    if model.steps then say("fits", "adapter", model.tested.steps) end
    if model.proposal and not model.steps then check_gaps(report, model, say) end
  elseif counts.wrong + counts.missing == 0 then
    say("missing", "experiments", "the cluster made too few proposals")
  end
  local open = counts.missing + counts["not tested"] + (protection.print_table(setup, cluster) and 0 or 1)
  local exit = host.verdict(counts.fits, open, counts.wrong)
  host.print(({
    [0] = "  The protocol file fits.",
    "  The protocol file and the program disagree.",
    [3] = "  The protocol file is incomplete, or not all of it could be tested.",
  })[exit])
  return exit
end
