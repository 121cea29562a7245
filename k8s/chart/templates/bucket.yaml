{{- with include "weir.bucketAccount" . }}
{{- if $.Values.bucket.secret }}{{ fail "bucket.secret would override bucket.serviceAccount: set only one of them" }}{{ end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ . }}
  {{- with $.Values.bucket.serviceAccount.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
