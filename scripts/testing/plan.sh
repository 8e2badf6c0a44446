# shellcheck shell=bash
# Runs the gate and the slices of plan.txt for scripts/test.

testplan() { go run ./chaos/internal/testplan "$@"; }

# By the name of a lane or the number of a slice: its phases and its title. By phase: its arguments of scripts/setup.
declare -A steps=() titles=() needs=()
gate_lanes=() ci_slice="" ci_seed=""

load_plan() { # fills the variables above, and defines the phases
  local definitions
  definitions=$(testplan phases)
  eval "$definitions"
}

# shellcheck disable=SC2206 # lists of words
need_phases() { # need_phases PHASE...: adds to the arguments of the set-up
  local name
  for name; do setup_flags+=(${needs[$name]:-}); done
}

# shellcheck disable=SC2086 # a list of phases
need_sections() { # need_sections LANE-OR-SLICE...
  local section
  for section; do need_phases ${steps[$section]}; done
}

# shellcheck disable=SC2086 # a list of phases
run_section() { run ${steps[$1]}; }

# The tests with real Spark often wait, so they start first. Compilers and linters use the CPU time that they leave.
run_gate() {
  local lane_name compilers
  run "${quick_checks[@]}"
  background at_low_priority compile "${slow_checks[@]}" compile-race
  compilers=$lane lanes=()
  run_section archives
  for lane_name in "${gate_lanes[@]}"; do
    case "$lane_name" in archives | unit) ;; *) background run_section "$lane_name" ;; esac
  done
  await_background
  run daemons
  lanes=("$compilers")
  await_background
  # These have in-process masters, which would lose their leases beside daemons.
  run interfaces unit race-core
  run_section unit
}

run_slice() { # run_slice NUMBER
  local began=$SECONDS
  local -x FIRESTEEL_SEED="${FIRESTEEL_SEED:-$ci_seed}"
  say "slice $1 with seed $FIRESTEEL_SEED: ${titles[$1]}"
  run_section "$1"
  say "slice $1 took $((SECONDS - began)) s. To repeat it: FIRESTEEL_SEED=$FIRESTEEL_SEED scripts/test --slice $1"
}

in_part() { # filters lines by FIRESTEEL_PART, as testtool.Part does
  local part=${FIRESTEEL_PART:-1/1}
  awk -v part="${part%/*}" -v parts="${part#*/}" '(NR - 1) % parts == part - 1'
}
