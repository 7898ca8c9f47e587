-- Recognises encrypted links by their first bytes, and writes the entry `link` for them.
local code, lists = host.use "code", require "lists"
local stacks = {}

local BEGINNINGS = { -- patterns of what the dialler sends first
  { "^\19/multistream/1%.0%.0\n", "libp2p", "libp2p" },
  { "^\34\10\32", "secret-connection", "SecretConnection" }, -- a key of 32 bytes in protobuf
  { "^\22\3", "tls", "TLS" },
}
local PREAMBLE_MAX, POINT_BYTES, OLD_AUTH_BYTES = 16, 65, 307
local PIECE, IS_MESSAGE = ">I4BI4I2I4", 8 -- proxy/wire/link/piece.h

---@class Stack
---@field maker "rlpx"|"libp2p"|"secret-connection"|"tls"
---@field title string for people
---@field preamble integer bytes
---@field identities table<integer, string>? the file of each replica's key, once they are known
---@field obstacle string? why its connections could not be opened

local function has_point(bytes, at)
  local point = bytes:sub(at, at + POINT_BYTES - 1)
  return #point == POINT_BYTES and point:byte() == 4 and select(2, host.key(hex(point), nil, nil, true)) == false
end

-- The packet has its size and then a point of a curve. Before EIP-8 it had a fixed size, which was not written.
local function begins_with_auth(side, preamble)
  local function ends_after(size)
    return lists.find(side.pieces, function(piece) return piece.last == preamble + size end)
  end
  if has_point(side.bytes, preamble + 1) then return ends_after(OLD_AUTH_BYTES) end
  local size = has_point(side.bytes, preamble + 3) and 2 + (">I2"):unpack(side.bytes, preamble + 1)
  return size and size > 4 * POINT_BYTES and ends_after(size)
end

---@param sides Side[] between replicas, as they were on the wire
---@return Stack?
function stacks.recognise(sides)
  local dialled =
    lists.sample(lists.filter(sides, function(side) return side.is_dialler and side.size > PREAMBLE_MAX end), 12)
  for _, beginning in ipairs(BEGINNINGS) do
    local pattern, maker, title = table.unpack(beginning)
    if lists.share(dialled, function(side) return side.bytes:find(pattern) end) > 0.5 then
      return { maker = maker, title = title, preamble = 0 }
    end
  end
  for preamble = 0, PREAMBLE_MAX do
    if lists.share(dialled, function(side) return begins_with_auth(side, preamble) end) > 0.5 then
      return { maker = "rlpx", title = "RLPx", preamble = preamble }
    end
  end
end

---Cuts a frame off the recording of an opened connection. Nothing if none begins there.
---@param bytes string
---@param at integer
---@return integer? first of the payload, which is left empty unless it is a whole message
---@return integer? last
---@return integer? after
---@return string? name
function stacks.cut_piece(bytes, at)
  if at + PIECE:packsize() - 1 > #bytes then return nil end
  local length, flags, _, name_size, envelope_size, name_at = PIECE:unpack(bytes, at)
  local first, after = name_at + name_size + envelope_size, at + 4 + length
  if first > after or after > #bytes + 1 then return nil end
  return flags & IS_MESSAGE ~= 0 and first or after, after - 1, after, bytes:sub(name_at, name_at + name_size - 1)
end

---@param stack Stack
---@param options? string[] further entries
---@return string
function stacks.write(stack, options)
  if stack.maker == "secret-connection" then
    return "link = stack " .. code.table(lists.join { { '"secret-connection"' }, options })
  end
  local preamble = stack.preamble > 0 and "preamble = " .. stack.preamble or nil
  return ("link = %s %s"):format(stack.maker, code.table(lists.join { { preamble }, options }))
end

return stacks
