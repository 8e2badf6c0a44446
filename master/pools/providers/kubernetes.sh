#!/bin/sh
# The provider "kubernetes": each worker is a pod, which owns a Secret with its join token.

data_dir=/var/lib/firesteel/worker

k() {
  for option in namespace kubeconfig context; do
    given=$(get "option.$option")
    [ -z "$given" ] || set -- "--$option=$given" "$@"
  done
  kubectl "$@"
}

# reference ARGUMENT... runs kubectl, and prints an owner reference to the object that it returns. kubectl drain
# refuses to evict a pod without a controller, but a real controller of pods would release one that it does not select.
reference() {
  found=$(k --output='jsonpath={.apiVersion} {.kind} {.metadata.name} {.metadata.uid}' "$@") || return
  case $found in
    *" StatefulSet "* | *" ReplicaSet "* | *" DaemonSet "* | *" Job "* | *" ReplicationController "*) controller=false ;;
    *) controller=true ;;
  esac
  # shellcheck disable=SC2086 # four words
  printf '{"apiVersion": "%s", "kind": "%s", "name": "%s", "uid": "%s", "controller": %s}' $found $controller
}

# pod NAME OWNERS prints a pod. It runs as the image's user, and meets the restricted Pod Security Standard if the
# patch sets runAsNonRoot, as the chart's does.
#
# The Secret can only follow the pod that owns it. The kubelet fails a container whose variable has no Secret, but
# waits for a volume, so the pod has both.
#
# Before Kubernetes stops the pod, the worker is drained until it deletes the file "busy". pgrep is for images of
# earlier versions, which do not write that file.
pod() {
  memory=$(json "$(get option.hostMemory "$(host_memory_mb)Mi")")
  gpus=""
  [ "$(get gpus)" = 0 ] || gpus=", \"nvidia.com/gpu\": $(get gpus)"
  cat <<EOF
{"apiVersion": "v1", "kind": "Pod",
 "metadata": {"name": "$1", "labels": {"firesteel-pool": "$(get pool)"}, "ownerReferences": [$2]},
 "spec": {"restartPolicy": "Never", "automountServiceAccountToken": false, "enableServiceLinks": false,
  "terminationGracePeriodSeconds": 120,
  "securityContext": {"seccompProfile": {"type": "RuntimeDefault"}},
  "volumes": [{"name": "firesteel-token", "secret": {"secretName": "$1", "defaultMode": 0}}],
  "containers": [{"name": "worker", "image": $(json "$(get option.image)"),
   "args": ["worker", "--ephemeral", "--id", "$1", "--cores", "$(get cores)", "--memory", "$(get memoryMb)m",
    "--labels", "$(get labels)", "--data-dir", "$data_dir", $(json "$(get masterUrl)")],
   "env": [{"name": "FIRESTEEL_TOKEN", "valueFrom": {"secretKeyRef": {"name": "$1", "key": "token"}}},
    {"name": "FIRESTEEL_PRIVATE_VOLUMES", "value": "true"}],
   "volumeMounts": [{"name": "firesteel-token", "mountPath": "/run/firesteel/worker", "readOnly": true}],
   "resources": {"requests": {"cpu": $(get cores), "memory": $memory}, "limits": {"memory": $memory$gpus}},
   "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
   "terminationMessagePolicy": "FallbackToLogsOnError",
   "lifecycle": {"preStop": {"exec": {"command": ["sh", "-c",
    "kill -30 1; while [ -e $data_dir/busy ] || pgrep -f '[C]oarseGrainedExecutorBackend'; do sleep 1; done"]}}}}]}}
EOF
}

start() {
  existing=$(k get pod "$1" --ignore-not-found --output=name)
  [ -z "$existing" ] || return 0
  owner=$(get option.owner)
  [ -z "$owner" ] || owner=$(reference get -- "$owner")
  manifest=$(pod "$1" "$owner")
  patch=$(get option.patch)
  [ -z "$patch" ] ||
    manifest=$(printf '%s' "$manifest" | k patch --local --filename=- --patch="$patch" --output=json)
  owner=$(printf '%s' "$manifest" | reference create --validate=false --filename=-)
  printf '{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "%s", "ownerReferences": [%s]},
    "stringData": {"token": %s}}' "$1" "$owner" "$(json "$(get token)")" |
    k create --validate=false --filename=- >/dev/null
}

# A pod counts as running once it has a node, so that startTimeout covers an image that cannot be pulled.
list() {
  # One line for each pod: name, phase, node, and pairs of a reason and a quoted message, the most specific first.
  why='{{if .reason}}{{"\t"}}{{.reason}}{{"\t"}}{{printf "%q" (or .message "")}}{{end}}'
  state="{{with .state.waiting}}$why{{end}}{{with .state.terminated}}{{if .exitCode}}$why{{end}}{{end}}"
  template='{{range .items}}{{.metadata.name}}{{"\t"}}{{.status.phase}}{{"\t"}}{{or .spec.nodeName ""}}'"
    {{- with .status}}$why{{range .initContainerStatuses}}$state{{end}}{{range .containerStatuses}}$state{{end}}
    {{- range .conditions}}{{if eq .type \"PodScheduled\"}}$why{{end}}{{end}}{{end}}"'{{"\n"}}{{end}}'
  all=$(k get pods --selector="firesteel-pool=$(get pool)" --output=go-template --template="$template")
  printf '%s\n' "$all" | awk -F'\t' 'NF >= 3 {
    message = substr($5, 2, length($5) - 2)
    gsub(/\\[nt]/, " ", message)
    gsub(/\\"/, "\"", message)
    # The master shows 200 bytes. The message of an error is a log, whose end has the cause.
    message = substr(message, $4 == "Error" && length(message) > 170 ? length(message) - 169 : 1, 170)
    reason = $4 (message == "" ? "" : ": " message)
    if ($2 == "Succeeded" || $2 == "Failed") print $1, "exited", reason == "" ? "its pod is in phase " $2 : reason
    else if ($4 == "InvalidImageName" || $4 == "ErrImageNeverPull") print $1, "failed", reason
    else print $1, $3 == "" ? "queued" : "running", reason
  }'
}

stop() { k delete pod "$1" --ignore-not-found --wait=false >/dev/null; }

"$@"
