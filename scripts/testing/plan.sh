# shellcheck shell=bash
# Runs the gate and the suites of plan.txt for scripts/test.

testplan() { "$logs/testplan" "$@"; }

first_lane=gate/notebook # stands for the whole gate

selected=() # suites, in the order in which they run; a lane of the gate is gate/LANE
declare -A steps_of=() # by suite
declare -A variables_of=() command_of=() rerun_of=() # by step

# select_steps NAME... fills the variables above, and adds to the arguments of the set-up.
select_steps() {
  local suite step needs variables command rerun options
  testplan steps "$@" >"$logs/steps"
  while IFS=';' read -r suite step needs variables command rerun; do
    case "$step" in setup | build) continue ;; esac # these two always run
    [ -n "${steps_of[$suite]:-}" ] || selected+=("$suite")
    steps_of[$suite]+=" $step" variables_of[$step]=$variables command_of[$step]=$command rerun_of[$step]=$rerun
    read -ra options <<<"$needs"
    setup_flags+=("${options[@]}")
  done <"$logs/steps"
  report_replaced_variables
}

# report_replaced_variables warns of each variable of the caller to which a step gives another value.
report_replaced_variables() {
  local step assignment name
  for step in "${!variables_of[@]}"; do
    for assignment in ${variables_of[$step]}; do
      name=${assignment%%=*}
      [[ -v $name && " ${variables_of[$step]} " != *" $name=${!name} "* ]] || continue
      echo "test: the plan replaces your $name with ${assignment#*=}; to override the plan, run: scripts/test $name=${!name} NAME"
    done
  done | sort -u >&2
}

print_steps() {
  local suite step
  for suite in "${selected[@]}"; do
    [ "$suite" != "$first_lane" ] || echo "gate: ${quick_checks[*]} ${slow_checks[*]} failover daemons unit interfaces, and these steps:"
    for step in ${steps_of[$suite]}; do
      echo "$step: ${variables_of[$step]:+${variables_of[$step]} }${command_of[$step]}"
    done
  done
}

run_step() { # run_step NAME: a selected step, or else a phase
  local exported words
  read -ra exported <<<"${variables_of[$1]:-}"
  read -ra words <<<"${command_of[$1]:-phase_$1}"
  if [ ${#exported[@]} -gt 0 ]; then
    echo "with ${exported[*]}"
    export "${exported[@]}"
  fi
  "${words[@]}"
}

# shellcheck disable=SC2086 # a list of steps
run_suite() { run ${steps_of[$1]}; }

run_selected() {
  local suite began
  for suite in "${selected[@]}"; do
    began=$SECONDS
    case "$suite" in
      "$first_lane") run_gate ;;
      gate/*) continue ;;
      *) run_suite "$suite" ;;
    esac
    say "${suite%/*} took $(((SECONDS - began + 59) / 60)) min"
  done
}

# run_default_tests runs the tests of scripts/test without arguments. The tests of daemons mostly wait, so the caller starts the
# compiler and the linters in the background first.
run_default_tests() {
  background run failover
  run daemons
  await_background
  run unit # its in-process masters would lose their leases beside daemons
}

# The lanes often wait, so they start first. The linters and the compiler use the CPU time that they leave.
run_gate() {
  local suite linters
  background at_low_priority "${quick_checks[@]}" compile-unit "${slow_checks[@]}"
  linters=$lane lanes=()
  for suite in "${selected[@]}"; do
    [[ $suite != gate/* ]] || background run_suite "$suite"
  done
  await_background
  lanes=("$linters")
  run_default_tests
  run interfaces
}

in_part() { # filters lines by FIRESTEEL_PART, as testtool.Part does
  local part=${FIRESTEEL_PART:-1/1}
  awk -v part="${part%/*}" -v parts="${part#*/}" '(NR - 1) % parts == part - 1'
}
