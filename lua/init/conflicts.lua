-- Where a run contradicts the description, either the program or the description is wrong. init cannot tell which, so
-- it keeps the check and asks the owner.

---@class Conflicts
local conflicts = {}

---@class Conflict all texts but the question are without a full stop
---@field summary string what happened, such as "a replica broke the rule `lock`"
---@field evidence string what the run showed
---@field question string? by default, whether that is a bug
---@field answer string sentences that say what the owner writes if the program is right
---@field samples string[]? messages or lines of the program; only for the terminal
---@field needs_code boolean? a role or a field may be wrong, which the standard form would rule out
---@field is_violation boolean? no other reading of the messages could explain it

---Records a conflict. init then writes it into the protocol file as a comment, and ends with its question.
---@param model Model
---@param conflict Conflict
function conflicts.add(model, conflict)
  table.insert(model.doubts, {
    basis = "possible bug",
    summary = conflict.summary,
    evidence = ("%s. %s"):format(conflict.evidence, conflict.answer),
    question = conflict.question or "Is this a bug of your program, or does your protocol allow it?",
    samples = conflict.samples or {},
    weighed = {},
    conflict = conflict,
    needs_code = conflict.needs_code,
    is_violation = conflict.is_violation,
    purpose = "The checks stay on. Fix your program or correct the description",
  })
end

return conflicts
