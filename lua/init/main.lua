-- turncoat init: runs the cluster, tests what a person has stated, learns the rest, and keeps the files up to date.
local check, idle, learn, lists = host.use "check", host.use "idle", host.use "learn", require "lists"
local output, start, stated, survey = host.use "output", host.use "start", host.use "stated", host.use "survey"
local stock, trials, writer = host.use "stock", host.use "trials", host.use "writer"
local protection = require "init.protection"

local EXIT_UNREACHABLE, EXIT_UNAVAILABLE = 69, 77
local LEARNING_SHARE = 0.92 -- of the budget; the rest is for stopping the runs and writing the files

local function join_words(words)
  return #words < 2 and words[1] or table.concat(words, ", ", 1, #words - 1) .. " and " .. words[#words]
end

local function print_cluster(setup, model)
  local cluster = model.project.cluster
  local others = #setup.idle
  local sides = #lists.join(lists.map(cluster, "sides"))
  local parts = lists.join {
    { ("%d replicas"):format(model.n - #setup.idle) },
    { sides > 0 and (sides == model.n - others and "a service beside each" or sides .. " side services") or nil },
    { others > 0 and (others == 1 and "a node that does not vote" or others .. " nodes that do not vote") or nil },
    { cluster.has_load and "a client" or nil },
  }
  local evidence = "guess: no votes were read"
  if model.proposal or model.stock then
    evidence = "seen: who dials whom, and who votes"
  elseif not model.is_silent then
    evidence = "seen: who dials whom, but not who votes"
  end
  writer.print_line("cluster", ("%s, from %s"):format(join_words(parts), setup.origin), evidence)
  local is_answered = cluster.has_question and (model.proposal or model.stock)
  local notes = is_answered and lists.first(cluster.notes, #cluster.notes - 1) or cluster.notes
  for _, note in ipairs(notes) do
    writer.print_line("note", note)
  end
  if setup.change then
    writer.print_line("port", setup.change.port, "seen: the replicas connect to each other there")
  end
end

-- Returns an exit code if the command ends here.
local function study(setup)
  local model = survey.make(setup)
  local calm = not model.stock and model.runs[1]
  print_cluster(setup, model)
  if calm and not model.proposal then
    local has_begun = calm.is_overdue and not model.is_silent
    if calm.error and not has_begun then host.refuse(calm.error, calm.is_overdue and EXIT_UNREACHABLE or calm.exit) end
    if
      not setup.is_check
      and not lists.find(model.lines or {}, "pattern")
      and not model.decided
      and idle.is_idle(model)
    then
      idle.explain(model, calm)
      if setup.world == "virtual" and not model.is_silent then
        writer.print_line("note", "if the cluster decides when you start it yourself, try --world live")
      end
      return EXIT_UNREACHABLE
    end
  end
  stated.check_fields(model)
  setup.keep(model)
  if model.proposal then model = trials.disturb(setup, model) end
  if setup.is_check then return check(setup, model) end
  if not model.proposal then
    learn.complete(model)
    trials.operate(setup, model)
  end
  setup.model = model.stock and model or trials.test(setup, model)
  trials.test_memory(setup, setup.model)
end

local function offer_standard_form(setup)
  if setup.facts.is_standard then return end
  writer.print_line("hint", "your own code can say what a message means, so that nothing is guessed. Run")
  writer.print_line("", "'turncoat new adapter NAME.go' or NAME.rs, and see adapters.md in the manual")
end

local function print_question(section, cluster)
  writer.print_line("question", section.question)
  if section.conflict then writer.print_line("evidence", section.conflict.evidence) end
  writer.print_samples("", section.samples, cluster)
  for i, candidate in ipairs(section.weighed) do
    writer.print_line(i == 1 and "weighed" or "", candidate)
  end
  if section.conflict then writer.print_line("answer", section.conflict.answer) end
end

-- Asks about one gap, since its answer may close the others, and about every conflict. The line of a decision comes
-- first, since every test needs it. Returns the section of the first question.
local function ask_questions(setup, sections)
  local gaps = lists.filter(sections, function(section) return section.question and not section.conflict end)
  local gap = lists.find(gaps, function(section) return section.label == "decisions" end) or gaps[1]
  local asked = lists.join { { gap }, lists.filter(sections, "conflict") }
  for _, section in ipairs(asked) do
    print_question(section, setup.model.project.cluster)
  end
  if lists.find(sections, "needs_code") then offer_standard_form(setup) end
  return asked[1]
end

local function report(options, setup, written, is_done)
  writer.print_summary(written.sections)
  for _, file in ipairs(lists.keys(written.gaps)) do
    writer.print_line(file, written.gaps[file])
  end
  local has_table = is_done and protection.print_table(setup, options.out .. "/cluster.lua", setup.model.stock)
  local gap = is_done and ask_questions(setup, written.sections)
  local _, mistake = host.cluster(options.out .. "/cluster.lua")
  if mistake then host.refuse(mistake) end
  local doubts = lists.filter(setup.model.doubts, function(doubt) return doubt.basis ~= "guess" end)
  local is_cut = not is_done
    or lists.find(lists.keys(setup.is_overdue), function(name) return setup.is_overdue[name] end)
  local is_complete = setup.model.is_judged and has_table and not gap and not is_cut
  local exit = host.verdict(1, #doubts + (is_complete and 0 or 1), #lists.filter(doubts, "is_violation"))
  if exit == 0 then
    if lists.find(written.sections, "needs_code") then
      host.print "The suites leave out the cases that need what is unknown. Fill that in, and run turncoat init again."
    end
    host.print(("Wrote %s/%s."):format(options.out, table.concat(written.names, ", ")))
    host.print("Next: turncoat gate " .. options.quoted_out .. "/suite.lua")
    return exit
  end
  local again = "turncoat init" .. (options.out == "turncoat" and "" or " --out " .. options.quoted_out)
  host.print(("Wrote %s/. Its suite already tests %s."):format(options.out, join_words(written.subjects)))
  if gap then
    host.print(("%s (%s), and run %s again."):format(gap.purpose, gap.place, again))
  elseif doubts[1] and not is_cut then
    host.print(("Not settled: %s. %s."):format(doubts[1].summary, host.named(doubts[1].evidence)))
  elseif is_cut or not setup.model.is_judged then
    local budget = math.max(120, 4 * options.budget)
    host.print(("The runs did not end in time. To learn the rest, run %s --budget %.0fs."):format(again, budget))
  else
    host.print("Not settled: the run for the table `protection`, as shown above.")
  end
  return exit
end

---@param obstacle Obstacle
local function ask_for_help(options, setup, obstacle)
  local written = not options.check and output.write(setup, obstacle.model, options.suite, 0)
  writer.print_summary(written and written.sections or {})
  for _, label in ipairs { "question", "evidence", "answer" } do
    writer.print_line(label, obstacle[label])
  end
  if written then
    host.print(("Wrote %s/ with what is known. After your answer, run turncoat init again."):format(options.out))
  end
  return host.verdict(0, 1, 0)
end

-- --check writes no suite, and so cannot record another world.
local function choose_world(options)
  if options.world then return options.world end
  if (host.read(options.out .. "/suite.lua") or ""):find('\n%s*world%s*= "live"') then return "live" end
  if not options.no_virtual_time then return "virtual" end
  if options.check then host.refuse(options.no_virtual_time, EXIT_UNAVAILABLE) end
  writer.print_line("world", options.no_virtual_time)
  writer.print_line("", 'so init writes `world = "live"` into the suites. Live runs take minutes')
  return "live"
end

---@param options table the command line, as proxy/commands/cli/init.c passes it
---@return integer exit_code
return function(options)
  if not options.check and (select(2, host.stat(options.out)) or "directory") ~= "directory" then
    host.refuse(options.out .. " is not a directory. Name a directory with --out")
  end
  if options.verbose then writer.print_line("runs", "are kept in " .. host.directory) end
  local setup =
    { world = choose_world(options), budget = options.check and math.huge or options.budget, is_check = options.check }
  start.prepare(setup, options)
  if setup.facts.note then writer.print_line("note", setup.facts.note) end
  local first = learn.begin(survey.load(setup))
  if not first.project.cluster.has_commands then
    host.refuse(setup.origin .. ": expected `start` for each replica, since each run needs a fresh cluster")
  end
  local least = output.read_level(setup.facts) -- an unfinished init replaces only files that know less
  least = least > 0 and least + 1 or 0
  function setup.keep(model)
    setup.model = model
    if not options.check then output.write(setup, model, options.suite, least) end
  end
  first.stock = setup.facts.whole and stock.name_stated(setup.facts)
  setup.keep(first)

  local has_run, is_done, exit = pcall(host.within, LEARNING_SHARE * setup.budget, study, setup)
  if not has_run then
    local contradiction = type(is_done) == "table" and is_done or error(is_done, 0)
    if contradiction.question then return ask_for_help(options, setup, contradiction) end
    host.print(
      ("%s: `%s` does not fit: %s"):format(contradiction.place, contradiction.key, host.named(contradiction.reason))
    )
    writer.print_samples("", contradiction.samples, first.project.cluster)
    if contradiction.key == "rules" then offer_standard_form(setup) end
    if contradiction.model then output.write(setup, contradiction.model, options.suite, 0) end
    return host.verdict(0, 0, 1)
  end
  if is_done and exit then return exit end
  local written = output.write(setup, setup.model, options.suite, is_done and 0 or least)
  if written then return report(options, setup, written, is_done) end
  host.print("The runs did not end in time, so the files stay as they were. Give a larger --budget.")
  return host.verdict(0, 1, 0)
end
