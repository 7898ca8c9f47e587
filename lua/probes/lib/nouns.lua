-- The names of message types in sentences. proxy/base/noun.h does the same for the oracles.

---@class Nouns
local nouns = {}

---A message of this type, with its article: "an echo", or "a type-1 message" if the type is a number.
---@param type string
---@return string
function nouns.of_type(type)
  if type:find "^%d" then return ("a type-%s message"):format(type) end
  return (type:find "^[aeiou]" and "an " or "a ") .. type
end

return nouns
