{{/* Refuses settings with which the node would not start, or would split its data. */}}
{{- define "troupe.checkStorage" -}}
{{- if .Values.persistence.enabled }}
  {{- if or (gt (int .Values.replicas) 1) .Values.healing.manageWorkload .Values.secret.store }}
    {{- fail "persistence runs one node without PostgreSQL: set replicas to 1, and unset healing.manageWorkload and secret.store" }}
  {{- end }}
{{- else if .Values.backup.location }}
  {{- fail "backup.location needs persistence.enabled. With PostgreSQL, use the database's own archiving, and historyKeep" }}
{{- end }}
{{- if and .Values.backup.restore (not .Values.backup.location) }}
  {{- fail "backup.restore needs backup.location" }}
{{- end }}
{{- end }}

{{- define "troupe.backupEnv" -}}
{{- with .Values.backup.region }}
- { name: AWS_REGION, value: {{ quote . }} }
{{- end }}
{{- with .Values.backup.endpoint }}
- { name: AWS_ENDPOINT_URL, value: {{ quote . }} }
{{- end }}
{{- with .Values.backup.roleArn }}
- { name: AWS_ROLE_ARN, value: {{ quote . }} }
- { name: AWS_WEB_IDENTITY_TOKEN_FILE, value: /var/run/troupe/backup/token }
{{- end }}
{{- end }}

{{- define "troupe.backupVolume" -}}
- name: backup
  projected:
    # 0440, because Troupe refuses a passphrase file with the default mode.
    defaultMode: 288
    sources:
      - secret:
          name: {{ required "backup.location needs backup.passphraseSecret" .Values.backup.passphraseSecret | quote }}
          items: [{ key: passphrase, path: passphrase }]
      {{- with .Values.backup.previousPassphraseSecret }}
      - secret:
          name: {{ quote . }}
          items: [{ key: passphrase, path: previous-passphrase }]
      {{- end }}
      {{- if .Values.backup.roleArn }}
      - serviceAccountToken: { path: token, audience: {{ quote .Values.backup.audience }}, expirationSeconds: 3600 }
      {{- end }}
{{- end }}

{{/* The data folder gets its name last, so that an interrupted restore is repeated. */}}
{{- define "troupe.restoreContainer" -}}
name: restore
imagePullPolicy: {{ .Values.image.pullPolicy }}
workingDir: /var/lib/troupe
command:
  - sh
  - -ec
  - |
    if [ -e data ]; then echo "The volume has data, so nothing is restored."; exit; fi
    rm -rf restoring
    troupe restore "$0" --journal restoring/journal --passphrase-file /var/run/troupe/backup/passphrase
    mv restoring data
  - {{ quote .Values.backup.location }}
env: {{ concat (include "troupe.backupEnv" . | fromYamlArray | default list) .Values.env | toJson }}
resources: {{ toJson .Values.resources }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
volumeMounts:
  - { name: data, mountPath: /var/lib/troupe }
  - { name: tmp, mountPath: /tmp }
  - { name: backup, mountPath: /var/run/troupe/backup, readOnly: true }
  {{- with .Values.volumeMounts }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}
