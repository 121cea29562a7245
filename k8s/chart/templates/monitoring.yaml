{{- /* Both objects are derived from copies of the files in deploy/prometheus: Flux omits symbolic links. */}}
{{- $monitor := .Values.serviceMonitor }}
{{- if $monitor.enabled }}
{{- $configuration := include "weir.file" (dict "root" . "path" "files/prometheus.yml") | fromYaml }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: weir
  {{- with $monitor.labels }}
  labels: {{ toJson . }}
  {{- end }}
spec:
  selector:
    matchLabels: {{ include "weir.labels" (include "weir.apiRole" .) }}
  endpoints:
    {{- range $job := $configuration.scrape_configs }}
    {{- if or (eq $.Values.mode "cluster") (ne $job.job_name "weir-cluster") }}
    {{- range $job.static_configs | default (list dict) }}
    {{- $isEdge := eq (dig "labels" "aggregation" "" .) "edge" }}
    {{- $parameters := deepCopy ($job.params | default dict) }}
    {{- if $isEdge }}
      {{- $_ := set $parameters "aggMode" (list "edge") }}
      {{- $_ := set $parameters "metric" (first $parameters.metric | replace "weir_flow_" "weir_edge_" | list) }}
    {{- end }}
    - port: http
      path: {{ quote $job.metrics_path }}
      params: {{ toJson $parameters }}
      interval: {{ $job.scrape_interval | default $configuration.global.scrape_interval }}
      {{- /* Weir's own namespace and pod labels describe the traffic, and must not be renamed. */}}
      honorLabels: true
      {{- if $.Values.secrets.tls }}
      scheme: https
      tlsConfig: {{ merge dict $monitor.tlsConfig (dict "serverName" (printf "weir.%s.svc" $.Release.Namespace)) | toJson }}
      {{- end }}
      authorization:
        {{- if or $.Values.secrets.users $monitor.tokenSecret }}
        credentials: { name: {{ required "with secrets.users, set serviceMonitor.tokenSecret" $monitor.tokenSecret | quote }}, key: token }
        {{- else }}
        credentials: { name: weir-credentials, key: read-token }
        {{- end }}
      relabelings:
        - { action: replace, targetLabel: job, replacement: {{ $job.job_name }} }
        {{- if $isEdge }}
        - { action: replace, targetLabel: aggregation, replacement: edge }
        {{- end }}
        {{- /* Except for BGP sessions, every coordinator responds for the whole cluster. Prometheus merges identical targets. */}}
        {{- if or (eq $.Values.mode "single") (ne $job.job_name "weir-bgp") }}
        - { action: replace, targetLabel: __address__, replacement: "weir.{{ $.Release.Namespace }}.svc:8008" }
        - { action: labeldrop, regex: pod|__tmp_hash }
        {{- end }}
    {{- end }}
    {{- end }}
    {{- end }}
{{- end }}
{{- if .Values.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: weir
  {{- with .Values.prometheusRule.labels }}
  labels: {{ toJson . }}
  {{- end }}
spec: {{- include "weir.file" (dict "root" . "path" "files/rules.yml") | nindent 2 }}
{{- end }}
