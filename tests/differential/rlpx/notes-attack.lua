return attack "notes" {
  summary  = "Does to each note what its text says.",
  kinds    = { "sync" },
  traitors = function() return { 0 } end,

  on_message = function(_, m)
    local text = m.fields.text
    if text == "drop" then return drop() end
    if text == "duplicate" then return duplicate() end
    if text == "delay" then return delay(33) end
    if text == "change" then return replace(m:with { text = "a longer text" }) end
  end,
}
