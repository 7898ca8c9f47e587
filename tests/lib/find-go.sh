# shellcheck shell=bash

# find_go: prints the Go on PATH, if it is 1.27 or later.
find_go() {
  local version
  version=$(go env GOVERSION 2>/dev/null) && printf '%s\n' go1.27 "$version" | sort -CV && command -v go
}
