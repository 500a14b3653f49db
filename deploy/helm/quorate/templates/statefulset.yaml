{{- $join := include "quorate.join" . | fromJson -}}
{{- $forms := and .Release.IsInstall (not .Values.existingCluster) -}}
{{- $shared := .Values.secret | default dict -}}
{{- if and (or $shared.previousSecretName $shared.openPorts) (not $shared.secretName) -}}
{{ fail "secret.previousSecretName and secret.openPorts need secret.secretName." }}
{{- else if $join.enabled -}}
{{- if not (or $shared.secretName $join.secretName .Values.tls.secretName) -}}
{{ fail "join.enabled: set secret.secretName or tls.secretName, so that the pods can authenticate each other." }}
{{- else if and $join.secretName .Values.tls.secretName -}}
{{ fail "join.enabled: set either join.secretName or tls.secretName, not both." }}
{{- else if and $shared.secretName $join.secretName (not $shared.openPorts) -}}
{{ fail "secret.secretName: set secret.openPorts=client while you move from join.secretName, or clients without the key are refused (docs/run/deployment.md)." }}
{{- else if contains "peer" ($shared.openPorts | default "") -}}
{{ fail "secret.openPorts: with join.enabled, any caller of an open peer port could become a member. Finish adding the secret first." }}
{{- else if gt (int .Values.replicas) 32 -}}
{{ fail "replicas: at most 32 are possible with join.enabled." }}
{{- else if and $forms (lt (int .Values.replicas) (int $join.voters)) -}}
{{ fail "replicas: a new cluster needs join.voters pods. Install more, or lower join.voters. If the volumes already contain a cluster, set existingCluster=true." }}
{{- end -}}
{{- else if and $forms (gt (int .Values.replicas) 9) -}}
{{ fail "replicas: at most 9 members can form a cluster. Install fewer, and then add the others (docs/run/deployment.md). If the volumes already contain a cluster, set existingCluster=true." }}
{{- end -}}
{{- $scheme := include "quorate.scheme" . -}}
{{- $secrets := dict "tls" .Values.tls.secretName "users" .Values.users.secretName -}}
{{- $dnsSeconds := 35 -}}
{{- $delaysStop := and (semverCompare "<1.34.0-0" .Capabilities.KubeVersion.Version) (not .Values.maintenance) -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "quorate.name" . }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
  annotations:
    quorate/replicas: {{ quote .Values.replicas }}
spec:
  serviceName: {{ include "quorate.name" . }}-members
  replicas: {{ include "quorate.replicas" . }}
  ordinals:
    start: 1
  # The default policy would deadlock: the first member needs the others to become ready.
  podManagementPolicy: Parallel
  # A replaced pod has a new address, and DNS caches keep the old one for 30 s.
  minReadySeconds: {{ $dnsSeconds }}
  selector:
    matchLabels: {{- include "quorate.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "quorate.labels" . | nindent 8 }}
      annotations:
        {{- $scrape := dict "prometheus.io/scrape" "true" "prometheus.io/port" "8080" "prometheus.io/scheme" $scheme }}
        {{- mergeOverwrite $scrape (include "quorate.texts" .Values.podAnnotations | fromJson) | toYaml | nindent 8 }}
    spec:
      automountServiceAccountToken: {{ $join.enabled }}
      {{- if $join.enabled }}
      serviceAccountName: {{ include "quorate.name" . }}
      {{- end }}
      terminationGracePeriodSeconds: {{ add 30 (ternary $join.leaveSeconds 0 $join.enabled) (ternary $dnsSeconds 0 $delaysStop) }}
      enableServiceLinks: false
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ include "quorate.texts" .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "quorate.selector" . | nindent 18 }}
          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ . }}
                labelSelector:
                  matchLabels: {{- include "quorate.selector" $ | nindent 20 }}
            {{- end }}
      containers:
        - name: quorate
          image: {{ include "quorate.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- if .Values.maintenance }}
          command: [sh, -c, "trap exit TERM; sleep infinity & wait"]
          {{- else }}
          args:
            - serve
            {{- range $name, $value := omit (.Values.settings | default dict) "rollbackWindow" }}
            - --set
            - {{ printf "%s=%s" $name (include "quorate.text" $value) | quote }}
            {{- end }}
          startupProbe:
            httpGet: { path: /health/live, port: http, scheme: {{ upper $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 900
          livenessProbe:
            httpGet: { path: /health/live, port: http, scheme: {{ upper $scheme }} }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          {{- end }}
          {{- if $delaysStop }}
          # Before 1.34, Kubernetes ignores minReadySeconds with the policy Parallel, so the next pod keeps serving for that time.
          # A delay of readiness would instead prolong the outage after a restart of all pods, until the sessions have expired.
          lifecycle:
            preStop:
              exec: { command: [sleep, "{{ $dnsSeconds }}"] }
          {{- end }}
          readinessProbe:
            httpGet: { path: /health/ready, port: http, scheme: {{ upper $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 5
          env: {{- include "quorate.env" . | nindent 12 }}
          ports:
            - { name: client, containerPort: {{ include "quorate.clientPort" . }} }
            - { name: peer, containerPort: 7101 }
            - { name: http, containerPort: 8080 }
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: data, mountPath: /var/lib/quorate }
            - { name: tmp, mountPath: /tmp }
            {{- range $name, $secret := $secrets }}
            {{- if $secret }}
            - { name: {{ $name }}, mountPath: /run/quorate/{{ $name }}, readOnly: true }
            {{- end }}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        {{- range $name, $secret := $secrets }}
        {{- if $secret }}
        - name: {{ $name }}
          secret: { secretName: {{ quote $secret }}, defaultMode: 0440 }
        {{- end }}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClassName }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
