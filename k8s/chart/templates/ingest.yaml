{{- if eq .Values.mode "cluster" }}
{{- $args := list "ingest" "--coordinator=weir-coordinator:7343" "--name=$(POD_NAME)" }}
{{- if .Values.sflow.hostNetwork }}
{{- $args = concat $args (list "--cluster-port=$(CLUSTER_PORT)" "--sflow-port=6343" "--sflow-port-shared") }}
{{- range $set, $port := dict "a" 7344 "b" 0 }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: weir-ingest-{{ $set }}
  labels: {{ set (include "weir.labels" "ingest" | fromYaml) "weir/set" $set | toJson }}
spec:
  {{- if eq $set "a" }}
  updateStrategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 1 } }
  {{- else }}
  updateStrategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } }
  minReadySeconds: 10
  {{- end }}
  {{- include "weir.pods" (dict "root" $ "role" "ingest" "args" $args "set" $set "clusterPort" $port) | nindent 2 }}
{{- end }}
{{- else }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: weir-ingest
  labels: {{ include "weir.labels" "ingest" }}
spec:
  replicas: {{ .Values.ingest.replicas }}
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  {{- $args = concat $args (list "--cluster-port=7343" "--sflow-port=6343") }}
  {{- include "weir.pods" (dict "root" . "role" "ingest" "args" $args) | nindent 2 }}
---
{{ include "weir.disruptionBudget" "ingest" }}
{{- end }}
{{- end }}
