#!/bin/sh
# The provider "ec2": each worker is an instance, whose user data runs the worker and then shuts it down.

ec2() {
  for option in region:region profile:profile endpoint:endpoint-url; do
    given=$(get "option.${option%:*}")
    [ -z "$given" ] || set -- "$@" "--${option#*:}=$given"
  done
  AWS_PAGER="" aws ec2 "$@" --output=text
}

# describe TAG VALUE QUERY prints the instances with a tag that have not been terminated.
describe() {
  ec2 describe-instances --query="Reservations[].Instances[].$3" --filters "Name=tag:$1,Values=$2" \
    Name=instance-state-name,Values=pending,running,shutting-down,stopping,stopped
}

# member KEY OPTION prints a member of a JSON object if the option is set.
member() {
  given=$(get "option.$2")
  [ -z "$given" ] || printf '"%s": %s, ' "$1" "$(json "$given")"
}

# await_notice prints commands that return when a spot instance has its interruption notice.
await_notice() {
  printf 'metadata=%s\n' "$(quote "$(get option.metadataUrl http://169.254.169.254)")"
  cat <<'END'
until
  session=$(curl -fs -m 2 -X PUT -H "X-aws-ec2-metadata-token-ttl-seconds: 60" "$metadata/latest/api/token") &&
    curl -fs -m 2 -H "X-aws-ec2-metadata-token: $session" "$metadata/latest/meta-data/spot/instance-action"
do sleep 5; done
END
}

# service_command NAME prints the end of the script that firesteel-worker.service runs. The variables are those of
# /etc/firesteel/worker.conf, whose default Spark home need not exist if the pool has no Spark.
# shellcheck disable=SC2016 # the instance expands these
service_command() {
  echo 'dir=$FIRESTEEL_POOL_DIR; unset FIRESTEEL_POOL_DIR'
  [ -z "$(get spark)" ] || [ -n "$(get option.sparkHome)" ] || echo 'homes=${SPARK_HOME:-${SPARK_HOMES:-}}'
  worker_command "$1" '${WORKER_FLAGS:-} ${homes:+--spark-home "$homes"}'
}

# service_script NAME prints commands that start a worker as firesteel-worker.service, with the variables that were
# exported since $inherited. The package's unit gets the capabilities of docs/operations/security.md. An image without
# it gets a unit that runs as root. The instance shuts down when the service ends, and the console retains the cause.
service_script() {
  printf 'command=%s\n' "$(quote "$(service_command "$1")")"
  cat <<'END'
unit=/run/systemd/system/firesteel-worker.service
mkdir -p $unit.d
if [ "$(systemctl show --property=LoadState firesteel-worker)" = LoadState=loaded ]; then
  systemctl stop firesteel-worker
  privileges='CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_KILL CAP_SETGID CAP_SETUID CAP_SYS_PTRACE'
  privileges="AmbientCapabilities=$privileges CAP_SYS_ADMIN CAP_SYS_CHROOT"
else
  printf '%s\n' '[Service]' Delegate=yes KillMode=mixed OOMPolicy=continue TasksMax=infinity LimitNOFILE=65536 >$unit
  privileges=
fi
cat >$unit.d/10-pool.conf <<UNIT
[Unit]
SuccessAction=poweroff
FailureAction=poweroff
[Service]
ExecStart=
ExecStart=/bin/sh /run/firesteel-pool-worker
ExecStopPost=-+/bin/sh -c 'journalctl --unit=firesteel-worker --lines=30 --no-pager >/dev/console'
Restart=no
$privileges
UNIT
systemctl daemon-reload
account=$(systemctl show --property=User firesteel-worker | sed 's/^User=//')
export FIRESTEEL_POOL_DIR="$dir"
install -m 600 /dev/null /run/firesteel-pool-worker &&
  { export -p | grep -vxF -e "$inherited"; printf '%s\n' "$command"; } >/run/firesteel-pool-worker &&
  chown -R "${account:-root}:" "$dir" /run/firesteel-pool-worker && systemctl start firesteel-worker || exit 1
END
  [ "$(get option.spot)" != true ] ||
    printf 'printf %%s %s >/run/firesteel-spot-notice\n%s\n' \
      "$(quote "$(await_notice; echo 'systemctl kill --kill-who=main --signal=SIGPWR firesteel-worker')")" \
      'systemd-run --unit=firesteel-spot-notice /bin/sh /run/firesteel-spot-notice || exit 1'
}

# user_data NAME prints the script that cloud-init runs. Without systemd, the worker is a child of it.
# shellcheck disable=SC2016 # the instance expands these
user_data() {
  watch=:
  [ "$(get option.spot)" != true ] || watch=$(await_notice; echo 'kill -30 $worker')
  # The trap comes first, so that an instance whose setup fails shuts down too.
  printf '%s\n' '#!/bin/sh' 'trap "shutdown -h now" EXIT' 'inherited=$(export -p)'
  prepare_script
  echo 'if [ ! -d /run/systemd/system ]; then'
  run_script "$1" "$watch"
  printf '%s\n' 'exit $status' 'fi'
  service_script "$1"
  echo 'trap - EXIT'
}

request() {
  printf '{'
  member ImageId image
  member InstanceType instanceType
  member SubnetId subnet
  given=$(get option.launchTemplate)
  [ -z "$given" ] || printf '"LaunchTemplate": {"LaunchTemplateName": %s}, ' "$(json "$given")"
  given=$(get option.securityGroups)
  [ -z "$given" ] || printf '"SecurityGroupIds": [%s], ' "$(json "$given" | sed 's/ *, */", "/g')"
  [ "$(get option.spot)" != true ] || printf '"InstanceMarketOptions": {"MarketType": "spot"}, '
  printf '"MinCount": 1, "MaxCount": 1, "ClientToken": "%s", "InstanceInitiatedShutdownBehavior": "terminate",
    "TagSpecifications": [{"ResourceType": "instance", "Tags": [{"Key": "Name", "Value": "%s"},
      {"Key": "firesteel-pool", "Value": "%s"}]}], "UserData": %s}' \
    "$1" "$1" "$(get pool)" "$(json "$(user_data "$1")")"
}

start() {
  id=$(describe Name "$1" InstanceId)
  if [ -z "$id" ]; then
    # The request has the join token. Version 2 of the AWS CLI reads its input twice, so a pipe would not do.
    file=$(mktemp)
    trap 'rm -f "$file" "$file.error"' EXIT
    request "$1" >"$file"
    id=$(ec2 run-instances --cli-input-json "file://$file" --query='Instances[0].InstanceId' 2>"$file.error") || {
      cat "$file.error" >&2
      ! grep -qi 'InvalidParameterCombination.*network interface' "$file.error" ||
        echo "If the launch template has a network interface, set the subnet and the security groups there," \
          "and remove the options subnet and securityGroups." >&2
      return 1
    }
  fi
  echo "id=${id%%[[:space:]]*}"
}

list() {
  all=$(describe firesteel-pool "$(get pool)" "[State.Name, Tags[?Key=='Name'].Value | [0]]")
  printf '%s\n' "$all" | awk 'NF == 2 {
    if ($1 == "pending" || $1 == "running") print $2, "running"
    else print $2, "exited", "its instance is " $1
  }'
}

# A search by tag can miss a new instance for minutes, so the ID comes first.
stop() {
  ids=$(get id)
  [ -n "$ids" ] || ids=$(describe Name "$1" InstanceId)
  [ -n "$ids" ] || return 0
  # shellcheck disable=SC2086 # one word for each ID
  error=$(ec2 terminate-instances --instance-ids $ids 2>&1 >/dev/null) || case $error in
    *InvalidInstanceID.NotFound*) ;;
    *) printf '%s\n' "$error" >&2 && return 1 ;;
  esac
}

"$@"
