{{/* The templates mirror the kustomize manifests, whose comments explain the choices. A test compares the two. */}}

{{- define "weir.labels" -}}
{ app.kubernetes.io/name: weir, app.kubernetes.io/component: {{ . }} }
{{- end }}

{{/* The role that serves the API. */}}
{{- define "weir.apiRole" -}}
{{ ternary "server" "coordinator" (eq .Values.mode "single") }}
{{- end }}

{{/* A value for env or args, in which Kubernetes expands $$ and $(NAME). Without toJson, a million would become 1e+06. */}}
{{- define "weir.literal" -}}
{{- include "weir.rejectRounded" . -}}
{{ ternary . (toJson .) (kindIs "string" .) | replace "$" "$$" }}
{{- end }}

{{/* A size such as 10G or 12Gi, in MiB. */}}
{{- define "weir.mebibytes" -}}
{{ mul (regexFind "[0-9]+" .) (get (dict "M" 1 "G" 1024 "T" 1048576) (regexFind "[MGT]" .)) }}
{{- end }}

{{- define "weir.claim" -}}
{{- if ge (add (include "weir.mebibytes" .historyLimit) 1024) (int64 (include "weir.mebibytes" .size)) }}
  {{- fail "persistence.size must exceed persistence.historyLimit by more than 1 GiB" }}
{{- end -}}
accessModes: [ReadWriteOnce]
resources:
  requests: { storage: {{ .size }} }
{{- with .storageClass }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* A Service whose type is configurable. Takes name, role, port, values and optionally defaultFamilyPolicy. */}}
{{- define "weir.service" -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ .name }}
  labels: {{ include "weir.labels" .role }}
  {{- with .values.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .values.type }}
  {{- with .values.ipFamilyPolicy | default .defaultFamilyPolicy }}
  ipFamilyPolicy: {{ . }}
  {{- end }}
  selector: {{ include "weir.labels" .role }}
  {{- if ne .values.type "ClusterIP" }}
  externalTrafficPolicy: {{ .values.externalTrafficPolicy }}
  {{- end }}
  {{- if and (eq .values.type "LoadBalancer") .values.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson .values.loadBalancerSourceRanges }}
  {{- end }}
  ports:
    - {{ merge .port (ternary (pick .values "nodePort") dict (eq .values.type "NodePort")) | toJson }}
{{- end }}

{{- define "weir.disruptionBudget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: weir-{{ . }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "weir.labels" . }}
{{- end }}

{{/* A file of the chart. Takes root and path. Helm itself would treat a missing file as empty. */}}
{{- define "weir.file" -}}
{{ .root.Files.Get .path | required (print "the chart is incomplete: " .path " is missing") }}
{{- end }}

{{/* How users and switches reach Weir: for each setting, the value or the source of its environment variable. */}}
{{- define "weir.externalSettings" -}}
{{- if and .ingress.enabled (not (hasPrefix "*" .ingress.host)) }}
http.external.url: { value: "http{{ if or .ingress.tlsSecret .secrets.tls }}s{{ end }}://{{ .ingress.host }}" }
{{- end }}
{{- if not .sflow.hostNetwork }}
{{- $service := .sflow.service }}
{{- $isNodePort := eq $service.type "NodePort" }}
{{- /* With the policy Local, only nodes with an ingest pod do. */}}
{{- $ownNodeReceives := or (eq .mode "single") (eq $service.externalTrafficPolicy "Cluster") }}
sflow.external.port: { value: {{ ternary (int $service.nodePort) 6343 $isNodePort | quote }} }
{{- if and $isNodePort $ownNodeReceives }}
sflow.external.address: { valueFrom: { fieldRef: { fieldPath: status.hostIP } } }
{{- end }}
{{- end }}
{{- end }}

{{/* The name of the service account with access to the bucket, or nothing. */}}
{{- define "weir.bucketAccount" -}}
{{- $account := (.Values.bucket).serviceAccount | default dict }}
{{- if or $account.enabled $account.annotations }}weir-{{ ternary "server" "worker" (eq .Values.mode "single") }}{{ end }}
{{- end }}
