{{/* The name of the StatefulSet. It also is the only label in selectors, which can never change. */}}
{{- define "kepler.name" -}}
{{ .Release.Name }}{{ if not (contains .Chart.Name .Release.Name) }}-{{ .Chart.Name }}{{ end }}
{{- end }}

{{/* The namespace of an object. Output that was rendered without a namespace can be applied to any. */}}
{{- define "kepler.namespace" -}}
{{ if ne .Release.Namespace "default" }}
  namespace: {{ quote .Release.Namespace }}
{{- end }}
{{- end }}

{{/* A value as text. Helm would print the number 1000000 as 1e+06. */}}
{{- define "kepler.text" -}}
{{ if kindIs "string" . }}{{ . }}{{ else }}{{ toJson . }}{{ end }}
{{- end }}

{{/* The bytes of a quantity such as 1.5Gi. */}}
{{- define "kepler.bytes" -}}
{{- $text := include "kepler.text" . }}
{{- $unit := regexFind "[A-Za-z]*$" $text }}
{{- $factors := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "m" 1e-3 }}
{{- mulf (trimSuffix $unit $text) (get $factors $unit) | int64 }}
{{- end }}

{{/* The name of the volume for a variable of secretFiles. */}}
{{- define "kepler.volume" -}}
secret-{{ lower . | replace "_" "-" }}
{{- end }}
