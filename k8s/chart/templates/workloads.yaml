{{- if .Values.workloads.enabled }}
{{- $account := print "weir-" (include "weir.apiRole" .) }}
{{- /* These objects have no namespace, so their names include any other than that of the manifests. */}}
{{- $name := ternary "weir-workloads" (print "weir-workloads-" .Release.Namespace) (eq .Release.Namespace "weir") }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }} }
subjects:
  - { kind: ServiceAccount, name: {{ $account }}, namespace: {{ quote .Release.Namespace }} }
{{- end }}
