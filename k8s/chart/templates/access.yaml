{{- $isCluster := eq .Values.mode "cluster" }}
{{- $account := print "weir-" (include "weir.apiRole" .) }}
{{- $secrets := list "weir-credentials" }}
{{- if and $isCluster (not .Values.secrets.cluster) }}{{ $secrets = append $secrets "weir-cluster" }}{{ end }}
{{- if $isCluster }}{{ $secrets = append $secrets "weir-weir-encryption-key" }}{{ end }}
{{- /* Weir fills them. Without `data`, no upgrade or sync resets them, even if it renders the chart without the cluster. */}}
{{- range $secrets }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ . }}
  # The store and the volumes also outlive the release.
  annotations: { helm.sh/resource-policy: keep }
{{- end }}
{{- if ne $account (include "weir.bucketAccount" .) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
automountServiceAccountToken: false
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $account }}
rules:
  {{- if $isCluster }}
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [list, watch, create, update, delete]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [list, create, update]
  {{- end }}
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: {{ toJson $secrets }}
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $account }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $account }}
subjects:
  - kind: ServiceAccount
    name: {{ $account }}
    namespace: {{ quote .Release.Namespace }}
{{- if $isCluster }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: weir-member
automountServiceAccountToken: false
{{- end }}
