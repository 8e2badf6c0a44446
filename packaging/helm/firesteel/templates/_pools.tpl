{{- /* What the values add to the provider's pod. */}}
{{- define "firesteel.workerPod" -}}
{{- $w := .Values.workers }}
{{- $shared := include "firesteel.sharedClaim" . }}
{{- $switchesAccounts := eq (include "firesteel.switchesAccounts" .) "true" }}
metadata:
  labels: {{ merge (include "firesteel.labels" (list . "worker") | fromJson) ($w.podLabels | default dict) | toJson }}
  # A changed pod makes the pool replace its workers, which read their properties only at the start.
  annotations: {{ merge (dict "checksum/properties" (include "firesteel.workerProperties" . | sha256sum)) ($w.podAnnotations | default dict) | toJson }}
spec:
  {{- range $key, $value := include "firesteel.placement" (list . $w) | fromJson }}
  {{ $key }}: {{ toJson $value }}
  {{- end }}
  {{- with $w.serviceAccountName }}
  serviceAccountName: {{ quote . }}
  {{- end }}
  {{- if hasKey $w "terminationGracePeriodSeconds" }}
  terminationGracePeriodSeconds: {{ toJson $w.terminationGracePeriodSeconds }}
  {{- end }}
  {{- $keys := keys (.Values.podSecurityContext | default dict) }}
  {{- /* A patch may need root, or choose a user. */}}
  {{- if not (regexMatch "\"(runAs[A-Za-z]+|initContainers)\":" (toJson $w.patch)) }}{{ $keys = concat $keys (list "runAsNonRoot" "runAsUser") }}{{ end }}
  {{- /* fsGroup changes the group and mode of all files in all volumes, so it is set only if none has files of other accounts. */}}
  {{- $foreign := or $switchesAccounts (.Values.sharedStorage | default dict).existingClaim $w.volumes (($w.patch | default dict).spec | default dict).volumes }}
  {{- if and (or $shared $w.cacheClaim $w.scratch) (not $foreign) }}{{ $keys = concat $keys (list "fsGroup" "fsGroupChangePolicy") }}{{ end }}
  {{- with $keys }}
  {{- $context := include "firesteel.podSecurity" $ | fromJson }}
  securityContext:
    {{- range uniq . }}
    {{ . }}: {{ get $context . | toJson }}
    {{- end }}
  {{- end }}
  volumes:
    - {name: firesteel-conf, configMap: {name: {{ .Release.Name }}-worker}}
    {{- with $shared }}
    - {name: firesteel-shared, persistentVolumeClaim: {claimName: {{ quote . }}}}
    {{- end }}
    {{- with $w.cacheClaim }}
    - {name: firesteel-cache, persistentVolumeClaim: {claimName: {{ quote . }}}}
    {{- end }}
    {{- with $w.scratch }}
    - {{ merge (dict "name" "firesteel-scratch") . | toJson }}
    {{- end }}
    {{- range $w.volumes }}
    - {{ toJson . }}
    {{- end }}
  containers:
    - name: worker
      {{- if $switchesAccounts }}
      securityContext: {{ include "firesteel.workerSecurity" . }}
      {{- end }}
      {{- with .Values.imagePullPolicy }}
      imagePullPolicy: {{ . }}
      {{- end }}
      {{- with $w.resources }}
      resources: {{ toJson . }}
      {{- end }}
      {{- with $w.envFrom }}
      envFrom: {{ toJson . }}
      {{- end }}
      env:
        - {name: FIRESTEEL_CONF_DIR, value: /etc/firesteel/conf}
        {{- with .Values.libraries }}
        - {name: FIRESTEEL_LIBRARIES, value: {{ join " " . | quote }}}
        {{- end }}
        {{- if $w.cacheClaim }}
        - {name: FIRESTEEL_WORKER_CACHE_DIR, value: /var/cache/firesteel/caches}
        {{- end }}
        {{- if $w.scratch }}
        - {name: SPARK_LOCAL_DIRS, value: /var/lib/firesteel/scratch}
        {{- end }}
        {{- range $w.env }}
        - {{ toJson . }}
        {{- end }}
      volumeMounts:
        - {name: firesteel-conf, mountPath: /etc/firesteel/conf, readOnly: true}
        {{- if $shared }}
        - {name: firesteel-shared, mountPath: {{ include "firesteel.sharedPath" . | quote }}}
        {{- end }}
        {{- if $w.cacheClaim }}
        - {name: firesteel-cache, mountPath: /var/cache/firesteel}
        {{- end }}
        {{- if $w.scratch }}
        - {name: firesteel-scratch, mountPath: /var/lib/firesteel}
        {{- end }}
        {{- range $w.volumeMounts }}
        - {{ toJson . }}
        {{- end }}
{{- end }}

{{- /*
The provider's patch, as JSON: firesteel.workerPod, followed by workers.patch. Helm's merge would replace a list,
so the lists that both have are joined, and kubectl merges their entries by name.
*/}}
{{- define "firesteel.workerPatch" -}}
{{- $pod := include "firesteel.workerPod" . | fromYaml }}
{{- with $pod.Error }}{{ fail . }}{{ end }}
{{- $patch := .Values.workers.patch | default dict | deepCopy }}
{{- range $key := list "containers" "volumes" "imagePullSecrets" "tolerations" }}
{{- with get ($patch.spec | default dict) $key }}
{{- $_ := set $patch.spec $key (concat (get $pod.spec $key | default list) .) }}
{{- end }}
{{- end }}
{{- mergeOverwrite $pod $patch | toJson }}
{{- end }}

{{- /* The pool file, as JSON. */}}
{{- define "firesteel.pools" -}}
{{- $w := .Values.workers }}
{{- if gt (int $w.min) (int $w.max) }}{{ fail "workers.min is above workers.max" }}{{ end }}
{{- /* The owner makes helm uninstall delete the workers. */}}
{{- $options := dict "image" (include "firesteel.image" .) "owner" (printf "serviceaccount/%s-master" .Release.Name) "patch" (include "firesteel.workerPatch" .) }}
{{- with $w.hostMemory }}{{ $_ := set $options "hostMemory" . }}{{ end }}
{{- $worker := dict "cores" $w.cores "memory" $w.memory "spark" (list .Values.sparkVersion) }}
{{- range $key, $value := pick $w "gpus" "labels" }}{{ if $value }}{{ $_ := set $worker $key $value }}{{ end }}{{ end }}
{{- $pool := dict "name" "workers" "provider" "kubernetes" "min" $w.min "max" $w.max "worker" $worker "options" $options }}
{{- range $key, $value := pick $w "idleAfter" "dataAfter" "startTimeout" "queueTimeout" }}{{ if $value }}{{ $_ := set $pool $key $value }}{{ end }}{{ end }}
{{- dict "pools" (prepend (.Values.extraPools | default list) $pool) | toJson }}
{{- end }}
