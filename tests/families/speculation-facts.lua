-- Reports facts as a program's log might: abbreviated, as texts, and late. Its replicas decide by the clock, and send
-- nothing.
local function value_at(sequence) return sha256("value " .. sequence) end

local function replica(r)
  local sequence = 0
  local other = hex(sha256("other"))

  local function step()
    sequence = sequence + 1
    local value = value_at(sequence)
    r:report("tentative", { sequence = sequence, view = r.bugs["executes-later"] and 2 or 1, value = other })
    r:report("undone", { sequence = sequence })
    r:decide { sequence = sequence, value = r.bugs["decides-otherwise"] and from_hex(other) or value }
    local text = not r.bugs["omits-sequence"] and tostring(sequence) or nil
    local digits = r.bugs["not-hex"] and "q83v+w=="
      or r.bugs.decimal and tostring(tonumber(hex(value):sub(1, 8), 16))
      or "0x" .. hex(value):sub(1, 8):upper()
    r:report(
      "completed",
      { sequence = text, view = 1, value = digits, fast = r.bugs["fast-text"] and "fast" or sequence % 2 == 0 }
    )
    r:timer("step", 0.01, step)
  end

  return { start = function() r:timer("step", 0.01, step) end }
end

return model "speculation-facts" {
  summary = "facts for the tests of the family speculation",
  messages = { unused = { number = "number" } },
  judged = { speculation = { keep = 8 } },
  bugs = {
    ["executes-later"] = { "another value is executed in a later view, before the completion is read" },
    ["decides-otherwise"] = { "all replicas decide another value than the client completed" },
    ["omits-sequence"] = { "completions have no sequence number" },
    ["not-hex"] = { "completions have their value in base64" },
    decimal = { "completions have their value in decimal digits" },
    ["fast-text"] = { "completions have a text as `fast`" },
  },
  replica = replica,
}
