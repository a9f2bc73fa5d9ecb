{{- with .Values.secret }}
{{- if or .store .clusterSecret .adminToken }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "troupe.secretName" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "troupe.labels" $ | nindent 4 }}
  annotations:
    # The keys in the database cannot be decrypted without the cluster secret.
    helm.sh/resource-policy: keep
data:
  {{- if not $.Values.persistence.enabled }}
  TROUPE_STORE: {{ required "Set secret.store to a postgres:// URL" .store | b64enc | quote }}
  TROUPE_CLUSTER_SECRET: {{ required "Set secret.clusterSecret to a random value" .clusterSecret | b64enc | quote }}
  {{- end }}
  TROUPE_ADMIN_TOKEN: {{ required "Set secret.adminToken to a random value" .adminToken | b64enc | quote }}
{{- end }}
{{- end }}
