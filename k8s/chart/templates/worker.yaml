{{- if eq .Values.mode "cluster" }}
{{- if gt (int .Values.worker.minReplicas) (int .Values.worker.maxReplicas) }}{{ fail "worker.minReplicas exceeds worker.maxReplicas" }}{{ end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: weir-worker
  labels: {{ include "weir.labels" "worker" }}
spec:
  serviceName: weir-worker
  podManagementPolicy: Parallel
  {{- $args := list "worker" "--coordinator=weir-coordinator:7343" "--name=$(POD_NAME)" "--cluster-port=7343" }}
  {{- include "weir.pods" (dict "root" . "role" "worker" "args" $args) | nindent 2 }}
  {{- if .Values.persistence.enabled }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec: {{- include "weir.claim" .Values.persistence | nindent 8 }}
  {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: weir-worker
  labels: {{ include "weir.labels" "worker" }}
spec:
  clusterIP: None
  selector: {{ include "weir.labels" "worker" }}
  ports:
    - { name: cluster, port: 7343, targetPort: cluster }
---
{{ include "weir.disruptionBudget" "worker" }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: weir-worker
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: StatefulSet, name: weir-worker }
  minReplicas: {{ .Values.worker.minReplicas }}
  maxReplicas: {{ .Values.worker.maxReplicas }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: { type: Utilization, averageUtilization: 60 }
  behavior:
    scaleUp:
      stabilizationWindowSeconds: 30
      policies:
        - { type: Percent, value: 100, periodSeconds: 60 }
    scaleDown:
      stabilizationWindowSeconds: 600
      policies:
        - { type: Pods, value: 1, periodSeconds: 120 }
      {{- $historyMemory := "" }}
      {{- range list .Values.settings .Values.worker.settings }}
        {{- range $name, $value := . }}
          {{- if eq (replace "-" "." $name) "history.memory" }}{{ $historyMemory = toString $value }}{{ end }}
        {{- end }}
      {{- end }}
      {{- range .Values.worker.env }}
        {{- if eq .name "WEIR_HISTORY_MEMORY" }}{{ $historyMemory = toString .value }}{{ end }}
      {{- end }}
      {{- if and (ne $historyMemory "0") (not (.Values.bucket).url) }}
      selectPolicy: Disabled
      {{- end }}
{{- end }}
