-- The modules of this folder run in the sandbox of this protocol file. Naming `rules` loads their presets, which the
-- entries of a person may use.
return protocol "init" { rules = nil }
