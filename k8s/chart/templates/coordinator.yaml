{{- if eq .Values.mode "cluster" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: weir-coordinator
  labels: {{ include "weir.labels" "coordinator" }}
spec:
  replicas: {{ .Values.coordinator.replicas }}
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  {{- $args := list "coordinator" "--store=kubernetes" "--name=$(POD_NAME)" "--cluster-address=$(POD_IP)" "--cluster-port=7343"
    "--http-port=8008" "--min-workers=2" "--prometheus-type" "--shutdown-delay=5" "--data-dir=/dev/null"
    "--credentials-kubernetes=weir-credentials" }}
  {{- if not .Values.secrets.cluster }}
    {{- $args = concat $args (list "--cluster-secret-kubernetes=weir-cluster" "--cluster-secret-file=/run/weir/secret") }}
  {{- end }}
  {{- include "weir.pods" (dict "root" . "role" "coordinator" "args" $args) | nindent 2 }}
---
apiVersion: v1
kind: Service
metadata:
  name: weir-coordinator
  labels: {{ include "weir.labels" "coordinator" }}
spec:
  publishNotReadyAddresses: true
  selector: {{ include "weir.labels" "coordinator" }}
  ports:
    - { name: cluster, port: 7343, targetPort: cluster }
---
{{ include "weir.disruptionBudget" "coordinator" }}
{{- end }}
