{{- if and (eq .Values.mode "cluster") .Values.networkPolicy.enabled }}
{{- /* With Cilium no ipBlock matches a node, so only a rule without `from` admits every address. */}}
{{- $nodeNetworks := .Values.networkPolicy.nodeNetworks }}
{{- $admitsAnySource := and (has "0.0.0.0/0" $nodeNetworks) (has "::/0" $nodeNetworks) }}
{{- range concat (list "coordinator" "worker") (ternary list (list "ingest") .Values.sflow.hostNetwork) }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: weir-{{ . }}
spec:
  podSelector:
    matchLabels: {{ include "weir.labels" . }}
  policyTypes: [Ingress]
  ingress:
    {{- if eq . "coordinator" }}
    - ports: [{ port: http }]
    {{- end }}
    {{- if eq . "ingest" }}
    - ports: [{ port: 6343, protocol: UDP }]
    {{- else }}
    - ports: [{ port: cluster }]
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: weir }
    {{- end }}
    {{- if $.Values.sflow.hostNetwork }}
    - ports: [{ port: cluster }]
      {{- if not $admitsAnySource }}
      from:
        {{- range $nodeNetworks }}
        - ipBlock: { cidr: {{ quote . }} }
        {{- end }}
      {{- end }}
    {{- end }}
{{- end }}
{{- end }}
