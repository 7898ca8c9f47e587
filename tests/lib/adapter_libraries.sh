# shellcheck shell=bash
# Runs Go and Cargo for the libraries in reference/adapters. Source it after step.sh.
. tests/lib/find-go.sh

# With -trimpath, packages are shared with the builds of tests/targets.
use_go() {
  local go
  go=$(find_go) || missing "no Go 1.27 or later"
  PATH=$("$go" env GOROOT)/bin:$PATH
  export GOFLAGS='-trimpath -buildvcs=false'
}

use_cargo() {
  export PATH=$PATH:$HOME/.cargo/bin CARGO_TARGET_DIR=${XDG_CACHE_HOME:-$HOME/.cache}/turncoat/cargo
  need_programs cargo
  printf '%s\n' 1.100 "$(cargo --version | cut -d ' ' -f 2)" | sort -CV || missing "no Cargo 1.100 or later"
}

# Rows have no network, so these two are their needs.
fetch_for_go() {
  use_go
  go -C reference/adapters/go mod download
}

fetch_for_rust() {
  use_cargo
  { cargo clippy --version && cargo fmt --version; } || rustup component add clippy rustfmt || missing "no clippy or rustfmt"
  cargo fetch --quiet --locked --manifest-path reference/adapters/rust/Cargo.toml
}
