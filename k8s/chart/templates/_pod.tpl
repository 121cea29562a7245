{{/*
The selector and the pod template of a workload. Takes root, role and args; for an ingest pod in the host network also set and
clusterPort.
*/}}
{{- define "weir.pods" -}}
{{- $values := .root.Values }}
{{- $role := get $values .role }}
{{- $isServer := eq .role "server" }}
{{- $hasAPI := eq .role (include "weir.apiRole" .root) }}
{{- $isPersistent := and $values.persistence.enabled (has .role (list "server" "worker")) }}
{{- $labels := include "weir.labels" .role | fromYaml }}
{{- with .set }}{{ $_ := set $labels "weir/set" . }}{{ end }}
{{- $annotations := deepCopy ($role.podAnnotations | default dict) }}

{{- /* Each feature contributes settings and a volume. */}}
{{- $settings := dict }}
{{- $volumes := $role.volumes | default list }}
{{- $mounts := $role.volumeMounts | default list }}
{{- if $isPersistent }}
  {{- if $isServer }}
    {{- $volumes = append $volumes (dict "name" "data" "persistentVolumeClaim" (dict "claimName" "weir-data")) }}
  {{- else }}
    {{- $_ := set $settings "data.dir" "/data" }}
  {{- end }}
{{- else if $isServer }}
  {{- $volumes = append $volumes (dict "name" "data" "emptyDir" (dict "sizeLimit" "64Mi")) }}
{{- else if eq .role "worker" }}
  {{- $_ := set $settings "data.dir" "/dev/null" }}
{{- end }}
{{- if or $isPersistent $isServer }}
  {{- $mounts = append $mounts (dict "name" "data" "mountPath" "/data") }}
{{- end }}
{{- range list
  (dict "key" "cluster" "volume" "cluster-secret" "applies" (not $isServer) "files" (dict "cluster.secret.file" "secret"))
  (dict "key" "users" "volume" "users" "applies" $hasAPI "files" (dict "users.file" "users"))
  (dict "key" "tls" "volume" "tls" "applies" $hasAPI "files" (dict "http.tls.cert" "tls.crt" "http.tls.key" "tls.key")) }}
  {{- if and .applies (get $values.secrets .key) }}
    {{- $directory := print "/etc/weir/" .key }}
    {{- range $setting, $file := .files }}{{ $_ := set $settings $setting (print $directory "/" $file) }}{{ end }}
    {{- $volumes = append $volumes (dict "name" .volume "secret" (dict "secretName" (get $values.secrets .key))) }}
    {{- $mounts = append $mounts (dict "name" .volume "mountPath" $directory "readOnly" true) }}
  {{- end }}
{{- end }}
{{- if not (or $isServer $values.secrets.cluster) }}
  {{- if $hasAPI }}
    {{- $volumes = append $volumes (dict "name" "cluster-secret-mirror" "emptyDir" (dict "medium" "Memory" "sizeLimit" "1Mi")) }}
    {{- $mounts = append $mounts (dict "name" "cluster-secret-mirror" "mountPath" "/run/weir") }}
  {{- else }}
    {{- $_ := set $settings "cluster.secret.file" "/etc/weir/cluster/secret" }}
    {{- $source := dict "secretName" "weir-cluster" "items" (list (dict "key" "secret" "path" "secret")) }}
    {{- $volumes = append $volumes (dict "name" "cluster-secret" "secret" $source) }}
    {{- $mounts = append $mounts (dict "name" "cluster-secret" "mountPath" "/etc/weir/cluster" "readOnly" true) }}
  {{- end }}
{{- end }}
{{- if and ($values.bucket).url (has .role (list "server" "worker")) }}
  {{- if not $isPersistent }}{{ fail "bucket.url requires persistence.enabled: the history is uploaded from the volume" }}{{ end }}
  {{- $_ := set $settings "history.bucket" $values.bucket.url }}
  {{- with $values.bucket.region }}{{ $_ := set $settings "history.bucket.region" . }}{{ end }}
  {{- with $values.bucket.secret }}
    {{- $_ := set $settings "history.bucket.credentials.file" "/etc/weir/bucket/credentials" }}
    {{- $volumes = append $volumes (dict "name" "bucket" "secret" (dict "secretName" .)) }}
    {{- $mounts = append $mounts (dict "name" "bucket" "mountPath" "/etc/weir/bucket" "readOnly" true) }}
  {{- end }}
{{- end }}
{{- $bucketAccount := and (has .role (list "server" "worker")) (include "weir.bucketAccount" .root) }}
{{- /* A pod receives its IAM role when it is created, so another role needs new pods. */}}
{{- if $bucketAccount }}
  {{- $_ := set $annotations "checksum/service-account" (toJson $values.bucket.serviceAccount | sha256sum) }}
{{- end }}
{{- if and $hasAPI ($values.netbox).url }}
  {{- $_ := set $settings "netbox" $values.netbox.url }}
  {{- with $values.netbox.secret }}
    {{- $_ := set $settings "netbox.token.file" "/etc/weir/netbox/token" }}
    {{- $volumes = append $volumes (dict "name" "netbox" "secret" (dict "secretName" .)) }}
    {{- $mounts = append $mounts (dict "name" "netbox" "mountPath" "/etc/weir/netbox" "readOnly" true) }}
  {{- end }}
{{- end }}
{{- if and $hasAPI $values.definitions }}
  {{- $_ := set $settings "define" "/etc/weir/definitions/definitions.json" }}
  {{- $_ := set $annotations "checksum/definitions" (toJson $values.definitions | sha256sum) }}
  {{- $volumes = append $volumes (dict "name" "definitions" "configMap" (dict "name" "weir-definitions")) }}
  {{- $mounts = append $mounts (dict "name" "definitions" "mountPath" "/etc/weir/definitions" "readOnly" true) }}
{{- end }}
{{- if and $hasAPI $values.workloads.enabled }}
  {{- $_ := set $settings "workloads.kubernetes" true }}
  {{- with $values.workloads.labels }}{{ $_ := set $settings "workloads.kubernetes.labels" (join "," .) }}{{ end }}
{{- end }}
{{- if and (eq .role "ingest") (not .set) }}{{ $_ := set $settings "shutdown.delay" 15 }}{{ end }}
{{- range list $values.settings $role.settings }}
  {{- range $name, $value := . }}{{ $_ := set $settings (replace "-" "." $name) $value }}{{ end }}
{{- end }}
{{- /* A history that outgrows the emptyDir gets the pod evicted, which deletes the definitions. */}}
{{- if and (or $isPersistent $isServer) (get $settings "history.disk.max") (not (hasKey $settings "history.dir")) }}
  {{- fail "history.disk.max could overflow the volume: use persistence.enabled and persistence.historyLimit instead" }}
{{- else if and $isPersistent (not (hasKey $settings "history.disk.max")) }}
  {{- $_ := set $settings "history.disk.max" $values.persistence.historyLimit }}
{{- end }}
{{- range .args }}
  {{- $name := regexFind "^--[^=]+" . | trimPrefix "--" | replace "-" "." }}
  {{- if hasKey $settings $name }}{{ fail (printf "the chart sets %s itself: remove it from settings" $name) }}{{ end }}
{{- end }}
{{- $gracePeriod := 20 }}
{{- if $isPersistent }}
  {{- $gracePeriod = 60 }}
{{- else if eq .role "worker" }}
  {{- $gracePeriod = 40 }}
{{- else if and (eq .role "ingest") (hasKey $settings "shutdown.delay") }}
  {{- $delay := get $settings "shutdown.delay" | toString | nospace }}
  {{- $number := "[0-9]*[.]?[0-9]+" }}
  {{- if not (regexMatch (printf "^(%s|(%s(ms|s|min|m|h))+)$" $number $number) $delay) }}
    {{- fail "shutdown.delay of ingest pods must be a duration, such as 30s or 1m" }}
  {{- end }}
  {{- $factors := dict "" 1 "ms" 0.001 "s" 1 "m" 60 "min" 60 "h" 3600 }}
  {{- $seconds := 0 }}
  {{- range regexFindAll (print $number "[a-z]*") $delay -1 }}
    {{- $seconds = addf $seconds (mulf (regexFind $number .) (get $factors (regexFind "[a-z]+" .))) }}
  {{- end }}
  {{- $gracePeriod = add (ceil $seconds) 15 }}
{{- end }}
{{- $env := $role.env | default list }}
{{- if $hasAPI }}
  {{- range $name, $source := include "weir.externalSettings" $values | fromYaml }}
    {{- $variable := print "WEIR_" (upper $name | replace "." "_") }}
    {{- $isOverridden := hasKey $settings $name }}
    {{- range $role.env }}{{ if eq .name $variable }}{{ $isOverridden = true }}{{ end }}{{ end }}
    {{- if not $isOverridden }}{{ $env = append $env (set $source "name" $variable) }}{{ end }}
  {{- end }}
{{- end }}
{{- $args := .args }}
{{- if $hasAPI }}
  {{- range $name, $_ := $values.properties }}
    {{- if has $name (list "true" "false") }}{{ fail (print "a name in properties was read as " $name ": quote it") }}{{ end }}
  {{- end }}
  {{- range $name, $value := $values.properties }}{{ $args = append $args (print "-D" $name "=" (include "weir.literal" $value)) }}{{ end }}
{{- end }}

{{- /* Zones are not a spread constraint, because the scheduler does not spread at all over nodes that lack the label of any. */}}
{{- $affinity := deepCopy ($role.affinity | default dict) }}
{{- if not (or .set $isServer (hasKey $affinity "podAntiAffinity")) }}
  {{- $term := dict "topologyKey" "topology.kubernetes.io/zone" "labelSelector" (dict "matchLabels" $labels) }}
  {{- $preference := dict "weight" 100 "podAffinityTerm" $term }}
  {{- $_ := set $affinity "podAntiAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" (list $preference)) }}
{{- end }}

{{- $live := dict "path" "/healthz" "port" (.clusterPort | default "cluster") }}
{{- $ready := dict "path" "/readyz" "port" $live.port }}
{{- if $isServer }}
  {{- $live = dict "path" "/version" "port" "http" "scheme" "HTTPS" }}
  {{- $ready = $live }}
{{- end -}}

selector:
  matchLabels: {{ toJson $labels }}
template:
  metadata:
    labels: {{ merge dict $labels ($role.podLabels | default dict) | toJson }}
    {{- with $annotations }}
    annotations: {{ toJson . }}
    {{- end }}
  spec:
    {{- if $bucketAccount }}
    serviceAccountName: {{ $bucketAccount }}
    {{- else }}
    serviceAccountName: weir-{{ ternary .role "member" $hasAPI }}
    {{- end }}
    automountServiceAccountToken: {{ $hasAPI }}
    terminationGracePeriodSeconds: {{ $gracePeriod }}
    enableServiceLinks: false
    securityContext: {{ merge dict ($values.podSecurityContext | default dict) (ternary (dict "fsGroupChangePolicy" "OnRootMismatch") dict $isPersistent) | toJson }}
    {{- with pick $role "nodeSelector" "tolerations" "priorityClassName" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- with $affinity }}
    affinity: {{ toJson . }}
    {{- end }}
    {{- with $values.image.pullSecrets }}
    imagePullSecrets:
      {{- range . }}
      - name: {{ quote . }}
      {{- end }}
    {{- end }}
    {{- if .set }}
    hostNetwork: true
    dnsPolicy: ClusterFirstWithHostNet
    {{- else if not $isServer }}
    topologySpreadConstraints:
      - topologyKey: kubernetes.io/hostname
        maxSkew: 1
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {{ toJson $labels }}
        {{- if ne .role "worker" }}
        matchLabelKeys: [pod-template-hash]
        {{- end }}
    {{- end }}
    {{- with $volumes }}
    volumes: {{- toYaml . | nindent 6 }}
    {{- end }}
    containers:
      - name: weir
        image: {{ print ($role.imageRepository | default $values.image.repository) ":" ($values.image.tag | default .root.Chart.AppVersion) | quote }}
        imagePullPolicy: {{ $values.image.pullPolicy }}
        args: {{- toYaml $args | nindent 10 }}
        {{- if or (not $isServer) $settings $env }}
        env:
          {{- if not $isServer }}
          - name: POD_NAME
            valueFrom: { fieldRef: { fieldPath: metadata.name } }
          {{- end }}
          {{- if not (or $isServer (hasKey $settings "node.machine")) }}
          - name: WEIR_NODE_MACHINE
            valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
          {{- end }}
          {{- if and (eq .role "worker") (not (hasKey $settings "node.zone")) }}
          - name: WEIR_NODE_ZONE
            valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
          {{- end }}
          {{- if eq .role "coordinator" }}
          - name: POD_IP
            valueFrom: { fieldRef: { fieldPath: status.podIP } }
          {{- else if and (eq .role "worker") (not (hasKey $settings "executors")) }}
          - name: WEIR_EXECUTORS
            valueFrom: { resourceFieldRef: { resource: requests.cpu, divisor: "1" } }
          {{- else if .set }}
          - { name: CLUSTER_PORT, value: {{ quote .clusterPort }} }
          {{- end }}
          {{- range $name, $value := $settings }}
          - name: {{ print "WEIR_" (upper $name | replace "." "_") | quote }}
            value: {{ include "weir.literal" $value | quote }}
          {{- end }}
          {{- with $env }}
          {{- toYaml . | nindent 10 }}
          {{- end }}
        {{- end }}
        {{- if not .set }}
        ports:
          {{- if has .role (list "server" "ingest") }}
          - { name: sflow, containerPort: 6343, protocol: UDP }
          {{- end }}
          {{- if $hasAPI }}
          - { name: http, containerPort: 8008 }
          {{- end }}
          {{- if not $isServer }}
          - { name: cluster, containerPort: 7343 }
          {{- end }}
        {{- end }}
        {{- if $isPersistent }}
        startupProbe:
          httpGet: {{ toJson $live }}
          periodSeconds: 2
          failureThreshold: 150
        {{- end }}
        {{- if eq (toString .set) "b" }}
        startupProbe:
          httpGet: { path: /readyz, port: 7344 }
          initialDelaySeconds: 10
          periodSeconds: 2
          failureThreshold: 43200
        {{- else }}
        livenessProbe:
          httpGet: {{ toJson $live }}
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        readinessProbe:
          httpGet: {{ toJson $ready }}
          periodSeconds: 2
          {{- if not $isServer }}
          failureThreshold: 2
          {{- end }}
        {{- end }}
        resources: {{ toJson $role.resources }}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
        {{- with $mounts }}
        volumeMounts: {{- toYaml . | nindent 10 }}
        {{- end }}
{{- end }}
