-- A traitor names a very late view in its new-view messages.
return attack "far-view" {
  summary = "The traitor's new-view messages name a very late view.",
  kinds = { "new_view", "view_change" },
  traitors = function() return { 3 } end,
  expect = { safety = true },
  on_message = function(c, m)
    if m.type == "new-view" and c:is_traitor(m.from) then
      return replace(m:with { view = math.maxinteger }:sign(m.from))
    end
  end,
}
