{{- $name := include "kepler.name" . }}
{{- $protocol := empty .Values.tls.secretName | ternary "" ", appProtocol: https" }}
# For clients. It leaves out pods that start, stop or cannot serve.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-clients
  {{- include "kepler.namespace" $ }}
spec:
  selector: { app: {{ $name }} }
  ports:
    - { name: http, port: 3000, targetPort: http{{ $protocol }} }
    {{- if .Values.s3.enabled }}
    - { name: s3, port: {{ .Values.s3.port }}, targetPort: s3{{ $protocol }} }
    {{- end }}
---
# One name with the addresses of all pods. The nodes must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- include "kepler.namespace" $ }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: {{ $name }} }
  ports: # A service mesh takes the protocol from the name.
    - { name: tcp-gossip, port: 4000 }
    - { name: tcp-transfer, port: 5000 }
    - { name: http, port: 3000{{ $protocol }} }
