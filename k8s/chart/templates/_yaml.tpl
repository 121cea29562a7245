{{/*
Helm reads values as YAML 1.1: a bare y, n, yes, no, on or off is a boolean, even as a key, and every number is a float.
These templates restore what is unambiguous and reject the rest.
*/}}

{{/* The definitions as JSON. */}}
{{- define "weir.definitions" -}}
{{- if kindIs "string" . }}
  {{- . }}
{{- else }}
  {{- $definitions := deepCopy . }}
  {{- range $flow := $definitions.flows }}
    {{- /* Of a flow's members, only n is read as false. A literal n, as from --set, takes precedence. */}}
    {{- if and (kindIs "map" $flow) (hasKey $flow "false") }}
      {{- $_ := set $flow "n" (dig "n" (get $flow "false") $flow) }}
      {{- $_ := unset $flow "false" }}
    {{- end }}
  {{- end }}
  {{- include "weir.rejectMisread" (dict "path" "definitions" "value" $definitions) }}
  {{- toJson $definitions }}
{{- end }}
{{- end }}

{{/* Fails for a name or list element that has become a boolean, such as the country NO. Takes path and value. */}}
{{- define "weir.rejectMisread" -}}
{{- $advice := "quote y, n, yes, no, on and off, or pass JSON with --set-file definitions=FILE" }}
{{- if kindIs "map" .value }}
  {{- range $name, $member := .value }}
    {{- if has $name (list "true" "false") }}
      {{- fail (printf "a name in %s was read as %s: %s" $.path $name $advice) }}
    {{- end }}
    {{- include "weir.rejectMisread" (dict "path" (print $.path "." $name) "value" $member) }}
  {{- end }}
{{- else if kindIs "slice" .value }}
  {{- range .value }}
    {{- if kindIs "bool" . }}
      {{- fail (printf "an element of %s was read as %t: %s" $.path . $advice) }}
    {{- end }}
    {{- include "weir.rejectRounded" . }}
    {{- include "weir.rejectMisread" (dict "path" $.path "value" .) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* From 2^53 on, a float loses the last digits of an integer. */}}
{{- define "weir.rejectRounded" -}}
{{- if and (kindIs "float64" .) (ge . 9007199254740992.0) }}
  {{- fail (printf "the number %s may have been rounded: quote it" (toJson .)) }}
{{- end }}
{{- end }}
