{{- /* Refuses values that cannot work, and creates no object. values.schema.json has checked their names and types. */}}
{{- $name := include "kepler.name" . }}
{{- $nodes := int .Values.nodes }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" $name) }}
  {{- fail (printf "%s cannot name Services and pods, which takes a letter first, no dot, and at most 52 characters. Choose another release name" $name) }}
{{- end }}
{{- if lt $nodes 3 }}
  {{- fail (printf "nodes is %d. Set at least 3, or calls fail whenever a pod restarts" $nodes) }}
{{- end }}
{{- $size := include "kepler.bytes" .Values.storage.size }}
{{- if lt (int64 $size) 2000000000 }}
  {{- fail (printf "storage.size is %s. Set at least 2Gi, because a node keeps up to 1Gi free" .Values.storage.size) }}
{{- end }}
{{- with (.Values.resources.limits).memory }}
  {{- $limit := include "kepler.bytes" . | int64 }}
  {{- if lt $limit 512000000 }}
    {{- fail (printf "resources.limits.memory is %v. Set at least 512Mi" .) }}
  {{- else if lt $limit (include "kepler.bytes" (($.Values.resources.requests).memory | default 0) | int64) }}
    {{- fail (printf "resources.requests.memory is above the limit of %v. Set both" .) }}
  {{- end }}
{{- end }}

{{- $replaced := dict "CLUSTER_SECRET" "clusterSecret" "S3_PORT" "s3.port" "HTTP_TLS_CERT" "tls.secretName" "HTTP_TLS_KEY" "tls.secretName" "EXPECTED_NODES" "nodes" }}
{{- $fixed := list "NODE_ID" "ADVERTISE_HOST" "BIND_HOST" "SEEDS" "DATA_DIR" "STOP_DELAY_S" "HTTP_PORT" "GOSSIP_PORT" "TRANSFER_PORT" "OWNS_DATA" }}
{{- $seen := list }}
{{- range keys .Values.settings .Values.secretSettings .Values.secretFiles }}
  {{- $variable := trimSuffix "_FILE" . }}
  {{- if hasKey $replaced $variable }}
    {{- fail (printf "the chart sets %s. Use the value %s instead" $variable (get $replaced $variable)) }}
  {{- else if has $variable $fixed }}
    {{- fail (printf "the chart depends on its own %s. Remove that setting" $variable) }}
  {{- else if has $variable $seen }}
    {{- fail (printf "%s is set twice. Keep it in one of settings, secretSettings and secretFiles" .) }}
  {{- end }}
  {{- $seen = append $seen $variable }}
{{- end }}
{{- range keys .Values.secretFiles }}
  {{- if regexMatch "^(INITIAL_KEY_(ID|SECRET)|KEPLER_KEY|AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN))$" . }}
    {{- fail (printf "%s names no file, so secretFiles would make a path its value. Move it to secretSettings. If a key was created with this value, remove that key" .) }}
  {{- end }}
{{- end }}
{{- if and (.Values.zones).podLabel (has "ZONE" $seen) }}
  {{- fail "both ZONE and zones.podLabel are set. Keep one" }}
{{- end }}
{{- if hasKey (.Values.podLabels | default dict) "app" }}
  {{- fail "the chart finds its pods by the label app. Remove it from podLabels" }}
{{- end }}
{{- if ne (has "INITIAL_KEY_ID" $seen) (has "INITIAL_KEY_SECRET" $seen) }}
  {{- fail "only one of INITIAL_KEY_ID and INITIAL_KEY_SECRET is set. Set both" }}
{{- end }}
{{- $replicas := dig "REPLICATION_FACTOR" 3 .Values.settings | int }}
{{- if or (lt $replicas 3) (gt $replicas (min $nodes 7)) }}
  {{- fail (printf "REPLICATION_FACTOR is %d. Set 3 to 7, and no more than nodes, because a pod stops only when the cluster is redundant" $replicas) }}
{{- end }}

{{- if has (int .Values.s3.port) (list 3000 4000 5000) }}
  {{- fail (printf "s3.port is %v, but a node already uses 3000, 4000 and 5000. Choose another port" .Values.s3.port) }}
{{- end }}
{{- with .Values.ingress }}
  {{- if and .s3Host (not $.Values.s3.enabled) }}
    {{- fail "ingress.s3Host is set, but the S3 port is off. Set s3.enabled" }}
  {{- else if and .host (eq .host .s3Host) }}
    {{- fail (printf "ingress.host and ingress.s3Host are both %s. Give each port its own host" .host) }}
  {{- else if and (or .className .tlsSecretName .annotations) (not (or .host .s3Host)) }}
    {{- fail "the ingress has no host. Set ingress.host or ingress.s3Host" }}
  {{- end }}
{{- end }}
{{- with .Values.monitoring }}
  {{- if and .enabled (not .accessKey.name) (ne (toString $.Values.settings.PUBLIC_METRICS) "true") }}
    {{- fail "the nodes would refuse Prometheus. Set monitoring.accessKey.name, or settings.PUBLIC_METRICS=true" }}
  {{- else if and .enabled $.Values.tls.secretName (not .tlsConfig) }}
    {{- fail "Prometheus calls the pods by address, and would refuse their certificate. Set monitoring.tlsConfig.serverName" }}
  {{- else if and .rules (not (fromYaml .rules).groups) }}
    {{- fail "monitoring.rules has no groups of rules. Pass the file with --set-file" }}
  {{- else if and .rules (not .enabled) }}
    {{- fail "monitoring.rules is set, but monitoring is off. Set monitoring.enabled" }}
  {{- end }}
{{- end }}

{{- /* "helm template" sees no cluster, so it skips these checks. */}}
{{- with (lookup "apps/v1" "StatefulSet" .Release.Namespace $name).spec }}
  {{- $last := sub .replicas 1 }}
  {{- if lt $nodes $last }}
    {{- fail (printf "going from %v to %d nodes stops several at once. Run 'kepler drain %s-%d --wait', and set nodes=%d first" .replicas $nodes $name $last $last) }}
  {{- end }}
  {{- $claim := (first .volumeClaimTemplates).spec }}
  {{- $class := $claim.storageClassName | default "" }}
  {{- if or (ne $size (include "kepler.bytes" $claim.resources.requests.storage)) (ne $class $.Values.storage.className) }}
    {{- fail (printf "a StatefulSet cannot change its storage, which has the size %s and the className %q. Keep these values, and enlarge each PersistentVolumeClaim instead" $claim.resources.requests.storage $class) }}
  {{- end }}
{{- end }}
