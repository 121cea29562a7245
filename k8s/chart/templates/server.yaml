{{- if eq .Values.mode "single" }}
{{- if .Values.sflow.hostNetwork }}{{ fail "sflow.hostNetwork requires mode: cluster" }}{{ end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: weir
  labels: {{ include "weir.labels" "server" }}
spec:
  replicas: 1
  strategy:
    type: Recreate
  {{- $args := list "serve" "--sflow-port=6343" "--http-port=8008" "--data-dir=/data" "--prometheus-type"
    "--credentials-kubernetes=weir-credentials" }}
  {{- include "weir.pods" (dict "root" . "role" "server" "args" $args) | nindent 2 }}
{{- if .Values.persistence.enabled }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: weir-data
  labels: {{ include "weir.labels" "server" }}
  annotations: { helm.sh/resource-policy: keep }
spec: {{- include "weir.claim" .Values.persistence | nindent 2 }}
{{- end }}
{{- end }}
