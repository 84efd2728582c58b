{{- $name := include "kepler.name" . }}
{{- $tls := .Values.tls.secretName }}
{{- $scheme := empty $tls | ternary "" ", scheme: HTTPS" }}
# This value is outside the pod template, so that a change of the number of nodes restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-founding
  {{- include "kepler.namespace" $ }}
data:
  expected-nodes: "{{ div .Values.nodes 2 | add1 | max 3 }}" # At least a majority, so that only one cluster can form.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  {{- include "kepler.namespace" $ }}
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: {{ $name }} } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- include "kepler.namespace" $ }}
spec:
  replicas: {{ .Values.nodes }}
  serviceName: {{ $name }}
  podManagementPolicy: Parallel # A new cluster needs several pods at once.
  updateStrategy: { type: RollingUpdate }
  selector: { matchLabels: { app: {{ $name }} } }
  template:
    metadata:
      labels: {{- merge (dict "app" $name) (.Values.podLabels | default dict) | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- range $field, $value := pick .Values "nodeSelector" "tolerations" "affinity" }}
      {{- if $value }}
      {{ $field }}: {{- toYaml $value | nindent 8 }}
      {{- end }}
      {{- end }}
      {{- range $field, $value := pick .Values "priorityClassName" "serviceAccountName" }}
      {{- if $value }}
      {{ $field }}: {{ quote $value }}
      {{- end }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - { name: {{ quote . }} }
        {{- end }}
      {{- end }}
      terminationGracePeriodSeconds: 600
      enableServiceLinks: false
      automountServiceAccountToken: false
      {{- /* Without OnRootMismatch, every start waits for a walk over all files. */}}
      {{- $security := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- if not .Values.platformAssignsUser }}
        {{- $security = merge $security (dict "runAsUser" 10001 "runAsGroup" 10001 "fsGroup" 10001) }}
      {{- end }}
      {{- range $field, $value := .Values.podSecurityContext }}
        {{- $security = set $security $field $value }}
      {{- end }}
      securityContext: {{- toYaml $security | nindent 8 }}
      topologySpreadConstraints: # Two pods on one machine fail together.
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: {{ $name }} } }
        {{- if (.Values.zones).spread }}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector: { matchLabels: { app: {{ $name }} } }
        {{- end }}
      containers:
        - name: kepler
          image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
          env:
            - { name: NODE_ID, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: ADVERTISE_HOST, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: BIND_HOST, value: 0.0.0.0 }
            - { name: SEEDS, value: "{{ $name }}:4000" }
            - { name: EXPECTED_NODES, valueFrom: { configMapKeyRef: { name: {{ $name }}-founding, key: expected-nodes } } }
            {{- with (.Values.zones).podLabel }}
            - { name: ZONE, valueFrom: { fieldRef: { fieldPath: "metadata.labels['{{ . }}']" } } }
            {{- end }}
            - { name: CLUSTER_SECRET, valueFrom: { secretKeyRef: { name: {{ .Values.clusterSecret.name | default $name | quote }}, key: {{ quote .Values.clusterSecret.key }} } } }
            - { name: DATA_DIR, value: /data/kepler }
            - { name: STOP_DELAY_S, value: "5" }
            {{- if not (or (hasKey (.Values.settings | default dict) "DISKS") (hasKey (.Values.settings | default dict) "AUTOPILOT")) }}
            - { name: DISKS, value: lasting }
            {{- if not (hasKey (.Values.settings | default dict) "ON_SHUTDOWN") }}
            - { name: ON_SHUTDOWN, value: leave } # A restart moves no data.
            {{- end }}
            {{- end }}
            {{- if .Values.s3.enabled }}
            - { name: S3_PORT, value: "{{ .Values.s3.port }}" }
            {{- end }}
            {{- if $tls }}
            - { name: HTTP_TLS_CERT, value: /secrets/tls/tls.crt }
            - { name: HTTP_TLS_KEY, value: /secrets/tls/tls.key }
            {{- end }}
            {{- range $variable, $value := .Values.settings }}
            - { name: {{ quote $variable }}, value: {{ include "kepler.text" $value | quote }} }
            {{- end }}
            {{- range $variable, $secret := .Values.secretSettings }}
            - { name: {{ quote $variable }}, valueFrom: { secretKeyRef: {{ toJson $secret }} } }
            {{- end }}
            {{- range $variable, $secret := .Values.secretFiles }}
            - { name: {{ quote $variable }}, value: "/secrets/{{ $variable }}/{{ $secret.key }}" }
            {{- end }}
          ports:
            - { name: http, containerPort: 3000 }
            - { name: gossip-udp, containerPort: 4000, protocol: UDP }
            - { name: gossip, containerPort: 4000 }
            - { name: transfer, containerPort: 5000 }
            {{- if .Values.s3.enabled }}
            - { name: s3, containerPort: {{ .Values.s3.port }} }
            {{- end }}
          startupProbe:
            httpGet: { path: /health/live, port: http{{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 150
            terminationGracePeriodSeconds: 30
          livenessProbe:
            httpGet: { path: /health/live, port: http{{ $scheme }} }
            timeoutSeconds: 5
            terminationGracePeriodSeconds: 30 # A frozen JVM would hold up its restart for the grace period of the pod.
          readinessProbe:
            httpGet: { path: /health/ready, port: http{{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 5
          lifecycle:
            # A pod stops when the others can do without it.
            preStop: { exec: { command: [ java, -jar, /kepler.jar, status, --await-redundant, "3" ] } }
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ ALL ] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp } # SQLite unpacks its library there.
            {{- if $tls }}
            - { name: tls, mountPath: /secrets/tls, readOnly: true }
            {{- end }}
            {{- range $variable, $secret := .Values.secretFiles }}
            - { name: {{ include "kepler.volume" $variable }}, mountPath: /secrets/{{ $variable }}, readOnly: true }
            {{- end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        {{- /* The mode 288 is 440 in octal. A node refuses a secret file that everyone can read. */}}
        {{- if $tls }}
        - { name: tls, secret: { secretName: {{ quote $tls }}, defaultMode: 288 } }
        {{- end }}
        {{- range $variable, $secret := .Values.secretFiles }}
        - { name: {{ include "kepler.volume" $variable }}, secret: { secretName: {{ quote $secret.name }}, defaultMode: 288 } }
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ ReadWriteOnce ]
        resources: { requests: { storage: {{ .Values.storage.size }} } }
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
