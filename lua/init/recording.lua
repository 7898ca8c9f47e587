-- Reads what a run has recorded: the bytes of its links and the replicas' output. Times are seconds since the run
-- began.
local lists = require "lists"
local recording = {}

local SEGMENT, NO_NODE = "=I8I4I2I2I2I2I2I2I4s4", 0xffff -- struct head of proxy/commands/init/streams.c
local CLOSING_MAX = 0.1 -- seconds
local LINES_MAX, LINE_MAX = 40000, 4000 -- of one replica; bytes

---@class Side one direction of a connection
---@field from integer? the replica that wrote it; nil: a client
---@field to integer?
---@field is_dialler boolean
---@field is_http boolean the bytes are frames of proxy/wire/http/call.h
---@field is_datagram boolean?
---@field is_left_open boolean? its sender did not close it right after its last bytes
---@field bytes string
---@field pieces { last: integer, time: number }[] when the bytes up to `last` were written

---@class Line
---@field text string
---@field node integer
---@field time number?

---@class Recording
---@field name string of the experiment; "calm": a run without faults
---@field sides Side[]
---@field dials { to: integer, port: integer }[] the ports of replicas to which other replicas connected
---@field lines Line[]
---@field latency number? of its links; nil: not known
---@field relay_delay number? without a latency: bytes that a node sends this long after it received them are relayed
---@field report table what the experiment has reported

local function add_sizes(sides) return lists.sum(lists.filter(sides, recording.is_between_replicas), "size") end

---If the replicas use both TCP and UDP, only the one that carries more bytes counts.
---@param segments string from host.trace or host.watch
---@param start_ns integer since 1970
---@return Side[] sides with `size`, the bytes between replicas
---@return table[] dials
function recording.read_sides(segments, start_ns)
  local sides, by_key, dials, at = {}, {}, {}, 1
  while at <= #segments do
    local time_ns, stream, from, to, is_dialler, is_http, port, is_datagram, is_end, bytes, after =
      SEGMENT:unpack(segments, at)
    local key = 2 * stream + is_dialler
    from, to, at = from ~= NO_NODE and from or nil, to ~= NO_NODE and to or nil, after
    local time = (time_ns - start_ns) / 1e9
    if is_end == 1 then
      local side = by_key[key]
      if side then side.is_left_open = time > side.pieces[#side.pieces].time + CLOSING_MAX end
    elseif bytes == "" then
      dials[#dials + 1] = { from = from, to = to, port = port }
    elseif not by_key[key] then
      if is_dialler == 0 then
        from, to = to, from
      end
      by_key[key] = {
        from = from,
        to = to,
        is_dialler = is_dialler == 1,
        is_http = is_http == 1,
        is_datagram = is_datagram == 1,
        is_left_open = true,
        pieces = {},
        size = 0,
      }
      sides[#sides + 1] = by_key[key]
    end
    if bytes ~= "" then
      local side = by_key[key]
      side.size = side.size + #bytes
      side.pieces[#side.pieces + 1] = { bytes = bytes, last = side.size, time = time }
    end
  end
  sides = lists.best(lists.group(sides, "is_datagram"), add_sizes) or {}
  for _, side in ipairs(sides) do
    side.bytes = table.concat(lists.map(side.pieces, "bytes"))
  end
  sides.size = add_sizes(sides)
  return sides, lists.filter(dials, recording.is_between_replicas)
end

---@param text string the output of one replica
---@param node integer
---@param times table<integer, number> by the offset of a line; lines without one have that of the line before
---@return Line[]
function recording.read_lines(text, node, times)
  local lines, at, time = {}, 1, nil
  while #lines < LINES_MAX do
    local last = text:find("\n", at, true)
    if not last then break end
    time = times[at - 1] or time
    local line = text:sub(at, math.min(last - 1, at + LINE_MAX)):gsub("\27%[[%d;]*%a", ""):gsub("\r$", "")
    lines[#lines + 1] = { text = line, node = node, time = time }
    at = last + 1
  end
  return lines
end

---@param directory string of a run
---@param n integer
---@return Line[]
function recording.read_logs(directory, n)
  local times, logs = {}, {}
  for time_ns, node, offset in (host.read(directory .. "/logs/times.tsv") or ""):gmatch("(%d+)\t(%d+)\t(%d+)\n") do
    times[node] = times[node] or {}
    times[node][tonumber(offset)] = tonumber(time_ns) / 1e9
  end
  for node = 0, n - 1 do
    local text = host.read(("%s/logs/node-%d.log"):format(directory, node)) or ""
    logs[node + 1] = recording.read_lines(text, node, times[tostring(node)] or {})
  end
  return lists.join(logs)
end

---Whether a side, frame or message goes from one replica to another.
---@param item { from: integer?, to: integer? }
---@return boolean
function recording.is_between_replicas(item) return item.from ~= nil and item.to ~= nil and item.from ~= item.to end

return recording
