-- What the peers of rlpx_differential.py send. Only one code is decoded.
return protocol "notes" {
  link   = rlpx { capabilities = { ["alpha/2"] = 5 }, types = { ["beta/7"] = "Note" } },
  schema = layout("rlp", "struct Note { text: String }"),
  says   = { ["beta/7"] = sync {} },
}
