{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "quorate.name" . }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "quorate.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "quorate.selector" . | nindent 14 }}
    - from: {{ toJson .Values.networkPolicy.clients }}
      ports:
        - port: {{ include "quorate.clientPort" . }}
    - from: {{ concat .Values.networkPolicy.clients .Values.networkPolicy.monitoring | toJson }}
      ports:
        - port: 8080
{{- end }}
