{{- with .Values.definitions }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: weir-definitions
data:
  definitions.json: {{ include "weir.definitions" . | quote }}
{{- end }}
