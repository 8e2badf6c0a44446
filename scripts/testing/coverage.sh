# shellcheck shell=bash
# Measures statement coverage for scripts/test: of the unit tests, and of the clusterd and clusterctl that cluster tests run.

counters=""    # the directory of the counter files, if coverage is measured
build_flags=() # for the programs
link_flags=-w
cover_flags=() # for unit tests; these must be the last arguments of go test

# profile DIRECTORIES FILE writes a coverage profile of the packages of both programs, without generated code.
profile() {
  go tool covdata textfmt -i "$1" -o "$2" \
    -pkg "$(go list -deps ./cmd/clusterd ./cmd/clusterctl | grep "^$(go list -m)/" | grep -v 'pb$' | paste -sd ,)"
}

enable_coverage() {
  # The hosts of the reference deployment share the cache but not /tmp, and their programs run under other accounts.
  mkdir -p "$cache"
  counters=$(mktemp -d "$(realpath "$cache")/coverage-XXXXXX")
  chmod 711 "$counters"
  mkdir -m 777 "$counters"/{unit,programs}
  local instrument=(-cover -covermode=atomic -coverpkg=./...)
  build_flags=("${instrument[@]}" -tags coverage)
  link_flags+=" -X $(go list -m)/cmd/internal/coverage.dir=$counters/programs"
  # The variable is for tests that run their own binary as a child process.
  cover_flags=("${instrument[@]}" -exec "env GOCOVERDIR=$counters/unit" -args "-test.gocoverdir=$counters/unit")
}

phase_coverage() { # report the coverage, and write it to dist/coverage
  local out=dist/coverage
  [ -n "$counters" ] || die "the phase coverage requires --coverage"
  mkdir -p "$out"
  profile "$counters/unit" "$out/unit.out"
  profile "$counters/programs" "$out/programs.out"
  profile "$counters/unit,$counters/programs" "$out/all.out"
  awk -v module="$(go list -m)/" -f scripts/testing/coverage.awk "$out"/{unit,programs,all}.out | tee "$out/summary.txt"
  go tool cover -html "$out/all.out" -o "$out/index.html"
  echo "each line of the source: $out/index.html"
}
