# Reads a result.json, and prints a complaint for each argument that is no fact of it. `shows` in expect.sh describes facts.
# $wording is the text of tests/golden/wording/patterns.tsv.

# What a fact can be about. Each entry has the words by which a fact names it, in `status` and `name`.
def entries:
  (.oracles[]? | del(.findings) + (.findings[]? // {})),
  (.claims[]? | .status = .outcome),
  (.thresholds[]? | .status = (if .met then "met" elif .met == false then "missed" else "not judged" end) | .name = .metric),
  (. as $run | .first | objects | . as $first
   | ($run.oracles[] | select(.name == $first.oracle) | .findings[0]) + . + {status: "first", name: .oracle}),
  ([.note_kinds // [], .notes // []] | transpose[] | {status: "note", name: .[0], text: .[1]}),
  (.status = "verdict" | .name = .verdict);

def matches($pattern):
  (if type == "array" then map(tostring) | join(",") else tostring end) | test("^(" + $pattern + ")$");

def find_pattern($name):
  first($wording | split("\n")[] | split("\t") | select(.[0] == $name) | .[1]) // error("patterns.tsv has no line " + $name);

def meets($condition):
  ($condition | capture("^(?<field>[a-z0-9_.]+)=(?<value>.*)$") // error("expected FIELD=VALUE, found " + .)) as {$field, $value}
  | if $field == "wording" then any(.text, .because, .reason, .sentence | strings; test(find_pattern($value)))
    else getpath($field | split(".")) | . != null and matches($value)
    end;

[entries] as $entries
| $ARGS.positional[] as $fact
| ($fact | split(" ")) as $words
| ($entries | map(select(.name | matches($words[1])))) as $named
| select(any($named[]; . as $entry | (.status | matches($words[0] | sub("-"; " "))) and all($words[2:][]; . as $word | $entry | meets($word))) | not)
| "expected '\($fact)', found \($named[:3] | map(del(.evidence, .summary) | tojson[:900]) | join("\n") | select(. != "") // "no such name")"
