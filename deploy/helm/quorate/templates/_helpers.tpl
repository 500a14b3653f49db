{{/* The name of a StatefulSet can have 52 characters, because Kubernetes appends a hash to it in a label. */}}
{{- define "quorate.name" -}}
{{- ternary .Release.Name (printf "%s-quorate" .Release.Name) (contains "quorate" .Release.Name) | trunc 52 | trimSuffix "-" -}}
{{- end }}

{{- define "quorate.selector" -}}
app.kubernetes.io/name: quorate
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "quorate.labels" -}}
{{ include "quorate.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* The DNS domain of the pods. */}}
{{- define "quorate.domain" -}}
{{ include "quorate.name" . }}-members.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "quorate.clientPort" -}}
{{ if .Values.tls.secretName }}2281{{ else }}2181{{ end }}
{{- end }}

{{- define "quorate.scheme" -}}
{{ if .Values.tls.secretName }}https{{ else }}http{{ end }}
{{- end }}

{{/* Helm reads a number in a values file as floating point, and would print a large one with an exponent. */}}
{{- define "quorate.text" -}}
{{ kindIs "string" . | ternary . (toJson .) }}
{{- end }}

{{/* Kubernetes accepts only strings as the values of annotations and selectors. */}}
{{- define "quorate.texts" -}}
{{- $texts := dict -}}
{{- range $name, $value := . }}{{ $_ := set $texts $name (include "quorate.text" $value) }}{{ end -}}
{{ toJson $texts }}
{{- end }}

{{- define "quorate.image" -}}
{{- $tag := kindIs "invalid" .Values.image.tag | ternary "" .Values.image.tag -}}
{{- if and (kindIs "float64" $tag) (not (regexMatch "^[0-9]{1,15}$" (toJson $tag))) -}}
{{ fail "image.tag was read as a number, which may have lost digits. Write it in quotes, or use --set-string." }}
{{- end -}}
{{ .Values.image.repository }}:{{ include "quorate.text" $tag | default .Chart.AppVersion }}
{{- end }}

{{- define "quorate.members" -}}
{{- range $i := until (int .Values.replicas) -}}
{{ if $i }},{{ end }}{{ add1 $i }}={{ include "quorate.name" $ }}-{{ add1 $i }}.{{ include "quorate.domain" $ }}:7101
{{- end -}}
{{- end }}

{{- define "quorate.env" -}}
{{- $self := printf "%s-$(QUORATE_ID).%s:%s" (include "quorate.name" .) (include "quorate.domain" .) (include "quorate.clientPort" .) -}}
- name: QUORATE_ID
  valueFrom:
    fieldRef:
      fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
- { name: QUORATE_MEMBERS, value: {{ include "quorate.members" . | quote }} }
- { name: QUORATE_PEER, value: "0.0.0.0:7101" }
{{- if .Values.tls.secretName }}
- { name: QUORATE_ZOOKEEPER, value: "127.0.0.1:2181" }
- { name: QUORATE_SECURECLIENTPORT, value: "0.0.0.0:2281" }
- { name: QUORATE_HTTP, value: "https://0.0.0.0:8080" }
- { name: QUORATE_TLSCERTIFICATE, value: /run/quorate/tls/tls.crt }
- { name: QUORATE_TLSKEY, value: /run/quorate/tls/tls.key }
- { name: QUORATE_TLSAUTHORITY, value: /run/quorate/tls/ca.crt }
- { name: QUORATE_TLSCLIENTS, value: {{ .Values.tls.clients }} }
- { name: QUORATE_TLSMEMBERS, value: "true" }
- name: QUORATE_SERVERS
  value: {{ $self }};tlsAuthority=$(QUORATE_TLSAUTHORITY);tlsCertificate=$(QUORATE_TLSCERTIFICATE);tlsKey=$(QUORATE_TLSKEY)
{{- end }}
{{- if .Values.users.secretName }}
- { name: QUORATE_USERS, value: /run/quorate/users/users }
{{- end }}
{{- end }}
