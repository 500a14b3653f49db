{{/*
The name of a StatefulSet can have 52 characters, because Kubernetes appends a hash to it in a label. That of a Service has no dots, and
begins with a letter. If a cluster has accepted a leading digit, the name stays, because the volumes belong to it.
*/}}
{{- define "quorate.name" -}}
{{- $name := ternary .Release.Name (printf "%s-quorate" .Release.Name) (contains "quorate" .Release.Name) -}}
{{- $name = $name | replace "." "-" | trunc 52 | trimAll "-" -}}
{{- if regexMatch "^[0-9]" $name -}}
{{- if not (lookup "v1" "Service" .Release.Namespace $name) }}{{ $name = print "q-" $name | trunc 52 | trimAll "-" }}{{ end -}}
{{- end -}}
{{ $name }}
{{- end }}

{{/*
The number of pods. With join, the result of `kubectl scale` lasts until the value replicas changes. Earlier charts did not record that
value, so an upgrade from them never lowers the number.
*/}}
{{- define "quorate.replicas" -}}
{{- $count := int .Values.replicas -}}
{{- if (include "quorate.join" . | fromJson).enabled -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "quorate.name" .) -}}
{{- $recorded := dig "annotations" "quorate/replicas" "" .metadata -}}
{{- if not $recorded -}}
{{- $count = max $count .spec.replicas -}}
{{- else if eq (int $recorded) $count -}}
{{- $count = .spec.replicas -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{ $count }}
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

{{/* The values of join as JSON. An upgrade of an earlier release with --reuse-values has no defaults for them. */}}
{{- define "quorate.join" -}}
{{ mergeOverwrite (dict "enabled" false "secretName" "" "voters" 3 "leaveSeconds" 600) (.Values.join | default dict) | toJson }}
{{- end }}

{{/* Nothing here depends on replicas, so scaling restarts no pod. Every pod is a member, because a standby serves no clients. */}}
{{- define "quorate.joinEnv" -}}
{{- $join := include "quorate.join" . | fromJson -}}
- { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
- { name: QUORATE_JOIN, value: "{{ include "quorate.domain" . }}:7101" }
- { name: QUORATE_ADVERTISE, value: "$(POD).{{ include "quorate.domain" . }}:7101" }
- { name: QUORATE_CLUSTERNAME, value: {{ include "quorate.name" . | quote }} }
- { name: QUORATE_VOTERS, value: "{{ $join.voters }}" }
- { name: QUORATE_MAXMEMBERS, value: "32" }
- { name: QUORATE_ALLOWFORMING, value: "{{ not .Values.existingCluster }}" }
- { name: QUORATE_STATEFULSETPOD, value: "$(POD)" }
- { name: QUORATE_LEAVETIMEOUTMS, value: "{{ $join.leaveSeconds }}s" }
{{- if $join.secretName }}
- { name: QUORATE_CLUSTERSECRET, valueFrom: { secretKeyRef: { name: {{ quote $join.secretName }}, key: secret } } }
{{- end }}
{{- end }}

{{/* These are variables, not flags, because commands in a pod need them too. The values of an earlier release have no "secret". */}}
{{- define "quorate.secretEnv" -}}
{{- with (.Values.secret).secretName }}
- { name: QUORATE_SECRET, valueFrom: { secretKeyRef: { name: {{ quote . }}, key: secret } } }
{{- end }}
{{- with (.Values.secret).previousSecretName }}
- { name: QUORATE_PREVIOUSSECRET, valueFrom: { secretKeyRef: { name: {{ quote . }}, key: secret } } }
{{- end }}
{{- with (.Values.secret).openPorts }}
- { name: QUORATE_OPENPORTS, value: {{ quote . }} }
{{- end }}
{{- end }}

{{- define "quorate.env" -}}
{{- $joins := (include "quorate.join" . | fromJson).enabled -}}
{{- $pod := $joins | ternary "$(POD)" (printf "%s-$(QUORATE_ID)" (include "quorate.name" .)) -}}
{{- $self := printf "%s.%s:%s" $pod (include "quorate.domain" .) (include "quorate.clientPort" .) -}}
{{- if $joins -}}
{{ include "quorate.joinEnv" . }}
{{- else -}}
- name: QUORATE_ID
  valueFrom:
    fieldRef:
      fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
- { name: QUORATE_MEMBERS, value: {{ include "quorate.members" . | quote }} }
{{- end }}
- { name: QUORATE_PEER, value: "[::]:7101" }
{{- if hasKey (.Values.settings | default dict) "rollbackWindow" }}
- { name: QUORATE_ROLLBACKWINDOW, value: {{ include "quorate.text" .Values.settings.rollbackWindow | quote }} }
{{- end }}
{{- include "quorate.secretEnv" . }}
{{- if .Values.tls.secretName }}
- { name: QUORATE_ZOOKEEPER, value: "127.0.0.1:2181" }
- { name: QUORATE_SECURECLIENTPORT, value: "[::]:2281" }
- { name: QUORATE_HTTP, value: "https://[::]:8080" }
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
