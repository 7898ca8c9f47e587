-- Every entry of a container. tests/steps/images puts the image or the build in place of the mark.
local shared, both = { volume = "shared", target = "/shared" }, { source = "both", target = "/both" }
return cluster {
  --[[IMAGE]]
  protocol = "tcp", n = 4, decision_timeout = 0,
  address = function(id) return "node" .. id .. ":7000" end,
  names = function(id) return { "host" .. id, "alias" .. id } end,
  environment = function(id) return { ID = id } end,
  healthy = function(id) return { command = { "bash", "-c", "[ -e /shared/ready" .. id .. " ]" }, interval = 0.2 } end,
  after = function(id) return id == 0 and { 1 } or {} end,
  setup = { { --[[IMAGE]] start = { "setup" }, mounts = { shared, both } } },
  mounts = function(id)
    return {
      shared, both,
      { source = "both/made", target = "/made", read_only = true },
      { source = "keys", target = "/etc/deep/keys", read_only = true },
      { content = "word", target = "/run/secrets/word" },
      { volume = "state" .. id, target = "/state" },
      { target = "/scratch" },
    }
  end,
}
