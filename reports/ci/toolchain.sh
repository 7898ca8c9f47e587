# shellcheck shell=bash
# Source this file in bash before you call cmake. CI runners and Debian's images come with a GCC older than 16 and a CMake older than
# 4.4. On such a machine it installs clang from apt and CMake from PyPI, and sets CC, LDFLAGS and PATH. Elsewhere it changes nothing.

# is_at_least VERSION COMMAND…: the first version that the command prints is this one or later.
is_at_least() {
  local found
  found=$("${@:2}" 2>/dev/null | grep -oE -m 1 '[0-9][0-9.]*') && printf '%s\n' "$1" "$found" | sort -CV
}

use_toolchain() {
  local install=${BASH_SOURCE[0]%reports/ci/*}tests/lib/install cmake=${XDG_CACHE_HOME:-$HOME/.cache}/turncoat/cmake-4.4
  if [ -z "${CC:-}" ] && ! is_at_least 16 cc -dumpversion; then
    bash "$install" clang || return
    CC=$(printf '%s\n' /usr/bin/clang-[0-9]* | sort -V | tail -n 1)
    export CC LDFLAGS="${LDFLAGS:-} -fuse-ld=lld"
  fi
  if ! is_at_least 4.4 cmake --version; then
    bash "$install" pip || return
    [ -d "$cmake/cmake" ] || /usr/bin/python3 -m pip install --quiet --target "$cmake" 'cmake==4.4.*' || return
    PATH=$cmake/cmake/data/bin:$PATH
  fi
}

use_toolchain
