{{- $name := include "kepler.name" . }}
{{- with .Values.monitoring }}
{{- if .enabled }}
# It finds each pod once, although two Services lead to it.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  {{- include "kepler.namespace" $ }}
  labels: {{ toJson .labels }}
spec:
  selector: { matchLabels: { app: {{ $name }} } }
  podMetricsEndpoints:
    - port: http
      path: /metrics
      relabelings: # The alerts take the instance for the node, and the address of a pod changes.
        - { action: replace, sourceLabels: [ __meta_kubernetes_pod_name ], targetLabel: instance }
      {{- if .accessKey.name }}
      authorization: { credentials: {{ toJson .accessKey }} }
      {{- end }}
      {{- if $.Values.tls.secretName }}
      scheme: https
      tlsConfig: {{ toJson .tlsConfig }}
      {{- end }}
{{- if .rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  {{- include "kepler.namespace" $ }}
  labels: {{ toJson .labels }}
spec: {{- fromYaml .rules | toYaml | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}
