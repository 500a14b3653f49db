apiVersion: v1
kind: Service
metadata:
  name: {{ include "quorate.name" . }}-members
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Members must find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector: {{- include "quorate.selector" . | nindent 4 }}
  ports:
    - { name: client, port: {{ include "quorate.clientPort" . }} }
    - { name: peer, port: 7101 }
    - { name: http, port: 8080 }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "quorate.name" . }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  selector: {{- include "quorate.selector" . | nindent 4 }}
  ports:
    - { name: client, port: {{ include "quorate.clientPort" . }} }
    - { name: http, port: 8080 }
