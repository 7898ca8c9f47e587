-- For new files: tests/steps/lint, which adds turncoat's own globals.
std = "lua54"
max_line_length = 140
unused_args = false -- handlers get (c, m, a) whether they need them or not
ignore = { "432" }  -- a timer's function gets the context again, by the same name
