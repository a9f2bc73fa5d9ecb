{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "troupe.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "troupe.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: {{ .Values.clusterPort }} }]
      from:
        - podSelector:
            matchLabels: {{- include "troupe.selector" . | nindent 14 }}
    {{- /* A rule with an empty `from` would allow everyone. */}}
    {{- with .Values.networkPolicy.httpFrom }}
    - ports: [{ port: {{ $.Values.http.port }} }]
      from: {{- toYaml . | nindent 8 }}
    {{- end }}
{{- end }}
