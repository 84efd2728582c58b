{{- $name := include "kepler.name" . }}
{{- with .Values.ingress }}
{{- if or .host .s3Host }}
{{- $nginx := dict "proxy-body-size" "0" "proxy-request-buffering" "off" "proxy-buffer-size" "32k" "proxy-next-upstream" "off" "backend-protocol" (empty $.Values.tls.secretName | ternary "HTTP" "HTTPS") }}
{{- $annotations := deepCopy .annotations }}
{{- range $key, $value := $nginx }}
  {{- $annotations = merge $annotations (dict (print "nginx.ingress.kubernetes.io/" $key) $value) }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  {{- include "kepler.namespace" $ }}
  annotations: {{- toYaml $annotations | nindent 4 }}
spec:
  {{- with .className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- if .tlsSecretName }}
  tls: [ { secretName: {{ quote .tlsSecretName }}, hosts: {{ list .host .s3Host | compact | toJson }} } ]
  {{- end }}
  rules:
    {{- range $port, $host := dict "http" .host "s3" .s3Host }}
    {{- if $host }}
    - host: {{ quote $host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: {{ $name }}-clients, port: { name: {{ $port }} } } }
    {{- end }}
    {{- end }}
{{- end }}
{{- end }}
