# shellcheck shell=bash
# A hunt on correct replicas exits with 3 if one of its runs has no verdict, for example because the attack let nothing be
# decided. That is no false alarm, but a hunt with many such runs shows little.

# has_few_open_runs CODE OUTPUT: true if runs without a verdict are the only reason for that code, and at most a tenth of all.
has_few_open_runs() {
  [ "$1" = 3 ] && grep -q '^Inconclusive: some runs ended without a verdict' "$2" &&
    awk '/^  note +there is no verdict for / { gsub(",", ""); few = 10 * $7 <= $9 + 0 } END { exit !few }' "$2"
}
