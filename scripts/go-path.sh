# shellcheck shell=bash
# Finds the Go that builds Firesteel. The other scripts source this file, and call need_go or find_go.

go_checkout=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

# go_mod_version go|toolchain prints the version in that line of go.mod, such as 1.26.0.
go_mod_version() { sed -nE "s/^$1 (go)?([0-9a-z.]+).*/\2/p" "$go_checkout/go.mod"; }

# version_at_least VERSION MINIMUM
version_at_least() { printf '%s\n' "$2" "$1" | sort -CV; }

# go_wanted prints the version that scripts/setup fetches: the one in GOTOOLCHAIN, or else go.mod's toolchain. With a
# suffix such as +auto, GOTOOLCHAIN only sets a minimum (https://go.dev/doc/toolchain).
go_wanted() {
  local version
  version=$(go_mod_version toolchain)
  if [[ ${GOTOOLCHAIN:-} =~ ^go(1[0-9a-z.]*)(\+.*)?$ ]]; then
    if [ -z "${BASH_REMATCH[2]}" ] || version_at_least "${BASH_REMATCH[1]}" "$version"; then version=${BASH_REMATCH[1]}; fi
  fi
  echo "$version"
}

# go_fetched prints the directory in which scripts/setup keeps that version.
go_fetched() { echo "${FIRESTEEL_CACHE:-${XDG_CACHE_HOME:-${HOME:-}/.cache}/firesteel}/go-$(go_wanted)"; }

# go_commands prints the go commands of this host, of any version, the preferred one first.
go_commands() {
  local go
  for go in "$(command -v go)" "$(go_fetched)/bin/go" /usr/local/go/bin/go /usr/lib/go/bin/go; do
    if [ -x "$go" ]; then realpath -s "$go"; fi
  done
}

# use_modules overrides settings for other projects, with which the checkout does not build.
use_modules() {
  local flags
  export GO111MODULE=on
  unset GOWORK # the checkout's own go.work selects security fixes
  flags=$(go env GOFLAGS)
  [[ $flags != *-mod=vendor* || -d $go_checkout/vendor ]] || export GOFLAGS="$flags -mod=readonly"
}

# find_go puts a Go that can build Firesteel first on PATH and sets go_version, or fails if the host has none. Go 1.21
# and later switch to go.mod's toolchain, but only inside the checkout, so PATH gets the toolchain itself.
find_go() {
  local go root answer pattern=$'go(1[0-9.]*)[^\n]*\n(.*)'
  while read -r go; do
    answer=$(cd "$go_checkout" && env -u GOROOT GO111MODULE=on GOWORK=off "$go" env GOVERSION GOROOT 2>/dev/null) || continue
    [[ $answer =~ $pattern ]] || continue
    go_version=${BASH_REMATCH[1]} root=${BASH_REMATCH[2]}
    version_at_least "$go_version" "$(go_mod_version go)" || continue
    [ "$(command -v go)" -ef "$root/bin/go" ] || PATH="$root/bin:$PATH"
    unset GOROOT # it may be that of another Go
    use_modules
    return 0
  done <<<"$(go_commands)"
  return 1
}

# need_go is find_go, but fetches Go if the host has none, and exits if that fails.
need_go() {
  find_go && return
  "$go_checkout/scripts/setup" --go >&2 && find_go || exit 1
}

# need_patched_go is need_go for programs that are shipped, which must have the security fixes of go.mod's toolchain.
need_patched_go() {
  local toolchain
  need_go
  toolchain=$(go_mod_version toolchain)
  version_at_least "$go_version" "$toolchain" && return
  echo "${0##*/}: outdated Go $go_version: packages are built with Go $toolchain or newer. Install it, or set" \
    "GOTOOLCHAIN=auto to let Go fetch it" >&2
  exit 1
}
