apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-master
data:
  spark-defaults.conf: {{ include "firesteel.masterProperties" . | quote }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-worker
  {{- include "firesteel.checkAccounts" . }}
  annotations:
    firesteel/switches-accounts: {{ include "firesteel.switchesAccounts" . | quote }}
data:
  spark-defaults.conf: {{ include "firesteel.workerProperties" . | quote }}
