# Reads a result.json, and prints a complaint for each argument that is no fact of it. `shows` in expect.sh describes facts.
# $wording is the text of tests/golden/wording/patterns.tsv.

# What a fact can be about. Each entry has the words by which a fact names it, in `status` and `name`.
def list_run_entries:
  (.oracles[]? | del(.findings) + (.findings[]? // {})),
  (.claims[]? | .status = .outcome),
  (.excuses[]? | .status = .state | .name = .kind),
  (.thresholds[]? | .status = (if .met then "met" elif .met == false then "missed" else "not judged" end) | .name = .metric),
  (.first | objects | .status = "first" | .name = .oracle),
  ([.note_kinds // [], .notes // []] | transpose[] | {status: "note", name: .[0], text: .[1]}),
  (.status = "verdict" | .name = .verdict);

def list_hunt_entries:
  (.violations[] | .status = "found" | .name = .oracle),
  (.oracles[] | .status = "broke");

def matches($pattern):
  (if type == "array" then map(tostring) | join(",") else tostring end) | test("^(" + $pattern + ")$");

def find_pattern($name):
  first($wording | split("\n")[] | split("\t") | select(.[0] == $name) | .[1]) // error("patterns.tsv has no line " + $name);

def meets($condition):
  ($condition | capture("^(?<field>[a-z0-9_.]+)=(?<value>.*)$") // error("expected FIELD=VALUE, found " + .)) as {$field, $value}
  | if $field == "wording" then any(.text, .because, .reason, .sentence, .error, .failure | strings; test(find_pattern($value)))
    else getpath($field | split(".")) | . != null and matches($value)
    end;

def meets_all($conditions):
  . as $entry | all($conditions[]; . as $condition | $entry | meets($condition));

def describe:
  if . == [] then "no such name" else .[:3] | map(del(.evidence, .summary) | tojson[:900]) | join("\n") end;

[if .hunt then list_hunt_entries else list_run_entries end] as $entries
| $ARGS.positional[] as $fact
| ($fact | split(" ")) as $words
| if $words[0] | contains("=") then
    select(meets_all($words) | not) | [.]
  else
    $entries
    | map(select(.name | matches($words[1])))
    | select(map(select(.status | matches($words[0] | sub("-"; " ")))) | any(meets_all($words[2:])) | not)
  end
| "expected '\($fact)', found \(describe)"
