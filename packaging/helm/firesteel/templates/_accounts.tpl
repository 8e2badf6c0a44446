{{- /* The workers' spark.firesteel.worker.isolateUsers; empty if it is not set. */}}
{{- define "firesteel.isolateUsers" -}}
{{- $key := "spark.firesteel.worker.isolateUsers" }}
{{- $value := "" }}
{{- range list .Values.properties .Values.workers.properties }}
{{- if hasKey (. | default dict) $key }}{{ $value = get . $key | toString | lower }}{{ end }}
{{- end }}
{{- $value }}
{{- end }}

{{- /* "true" if the workers switch accounts: unless isolation is off, or the values choose the pods' user. */}}
{{- define "firesteel.switchesAccounts" -}}
{{- $choosesUser := regexMatch "\"runAs(User\":[1-9]|NonRoot\":true)" (toJson (list .Values.podSecurityContext .Values.workers.patch)) }}
{{- $isOff := eq (include "firesteel.isolateUsers" .) "false" }}
{{- not (or $choosesUser $isOff) }}
{{- end }}

{{- /* What a worker needs to switch accounts. The baseline Pod Security Standard allows it. */}}
{{- define "firesteel.workerSecurity" -}}
{runAsUser: 0, runAsNonRoot: false, capabilities: {drop: [ALL], add: [CHOWN, DAC_OVERRIDE, FOWNER, KILL, SETGID, SETUID]}}
{{- end }}

{{- /* Fails if workers that switch accounts could not start, or might lock users out of their saved files. */}}
{{- define "firesteel.checkAccounts" -}}
{{- if eq (include "firesteel.switchesAccounts" .) "true" }}
{{- $alternatives := "To serve only one user, set podSecurityContext.runAsNonRoot=true. To let all users share an account, and read each other's files and secrets, set spark.firesteel.worker.isolateUsers to false in properties." }}
{{- $namespace := lookup "v1" "Namespace" "" .Release.Namespace }}
{{- if eq (dig "metadata" "labels" "pod-security.kubernetes.io/enforce" "" $namespace) "restricted" }}
{{- fail (printf "workers cannot isolate users in namespace %s, which enforces the restricted Pod Security Standard: change it to baseline. %s" .Release.Namespace $alternatives) }}
{{- end }}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace (print .Release.Name "-worker") }}
{{- $hadOneAccount := and $installed (ne (dig "metadata" "annotations" "firesteel/switches-accounts" "" $installed) "true") }}
{{- if and $hadOneAccount (include "firesteel.sharedClaim" .) (not (include "firesteel.isolateUsers" .)) }}
{{- fail (printf "the files in sharedStorage belong to one account, and will be handed over to their users' accounts, which needs a volume that allows chown (see docs/operations/kubernetes.md): to continue, set spark.firesteel.worker.isolateUsers to true in properties. %s" $alternatives) }}
{{- end }}
{{- end }}
{{- end }}
