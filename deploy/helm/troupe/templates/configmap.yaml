apiVersion: v1
kind: ConfigMap
metadata: {{- include "troupe.metadata" . | nindent 2 }}
data:
  troupe.yaml: | {{- include "troupe.config" . | nindent 4 }}
