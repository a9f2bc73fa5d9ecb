apiVersion: v1
kind: Service
metadata: {{- include "troupe.metadata" . | nindent 2 }}
spec:
  selector: {{- include "troupe.selector" . | nindent 4 }}
  ports:
    - { name: http, port: {{ .Values.http.port }}, targetPort: http }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "troupe.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "troupe.selector" . | nindent 4 }}
  ports:
    - { name: cluster, port: {{ .Values.clusterPort }}, targetPort: cluster }
