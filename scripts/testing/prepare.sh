# shellcheck shell=bash
# Installs and builds what the tests of scripts/test need.

setup_flags=()
spark_versions=(3.5.9 4.3.0)

phase_setup() { # install the tools and Spark versions that are missing
  ./scripts/setup --tests "${setup_flags[@]}" "${spark_versions[@]}"
}

phase_build() { # build clusterd and clusterctl for all tests
  compiler build "${build_flags[@]}" -ldflags "$link_flags" -o "$logs/bin/" ./cmd/clusterd ./cmd/clusterctl
}

# prepare runs the set-up and the build together. Nothing else can run if one fails.
prepare() {
  export FIRESTEEL_BIN_DIR="$logs/bin"
  [ -z "$coverage" ] || enable_coverage
  background run setup
  local homes="" jars version
  run build
  await_background
  if grep -qE '^(setup|build) +FAILED' "$logs/results"; then summary; fi

  # For the unit tests that read the jars of real Spark versions.
  for version in "${spark_versions[@]}"; do
    homes+=$(printf '%s:' "$cache/spark-$version"/lib/python3*/site-packages/pyspark)
  done
  jars=${homes//://jars:}
  export FIRESTEEL_SPARK_HOMES="${FIRESTEEL_SPARK_HOMES:-${homes%:}}" FIRESTEEL_SPARK_JARS="${FIRESTEEL_SPARK_JARS:-${jars%:}}"
}
