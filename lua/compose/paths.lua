-- Paths as texts. The folder "." stands for the one that the other paths are relative to.
local paths = {}

---@param path string
---@return string
function paths.folder(path) return path:match("^(.+)/") or path:match("^/") or "." end

--- `path` as seen from outside `folder`. ".." is kept, since the part before it may be a link.
---@param folder string
---@param path string
---@return string
function paths.join(folder, path)
  if path:sub(1, 1) == "/" or folder == "." then return path end
  if path == "." then return folder end
  return folder:gsub("/$", "") .. "/" .. path:gsub("^%./", "")
end

--- Without ".", "..", and repeated or final slashes, as Compose writes paths.
---@param path string
---@return string
function paths.clean(path)
  local parts = {}
  for part in path:gmatch("[^/]+") do
    if part == ".." and #parts > 0 and parts[#parts] ~= ".." then
      parts[#parts] = nil
    elseif part ~= "." then
      parts[#parts + 1] = part
    end
  end
  local cleaned = path:match("^/?") .. table.concat(parts, "/")
  return cleaned == "" and "." or cleaned
end

return paths
