{{- define "troupe.selector" -}}
app.kubernetes.io/name: troupe
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "troupe.labels" -}}
{{ include "troupe.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{- define "troupe.metadata" -}}
name: {{ .Release.Name | quote }}
namespace: {{ .Release.Namespace | quote }}
labels: {{- include "troupe.labels" . | nindent 2 }}
{{- end }}

{{- define "troupe.secretName" -}}
{{ .Values.secret.name | default .Release.Name | quote }}
{{- end }}

{{/* The configuration file of `troupe serve`. */}}
{{- define "troupe.config" -}}
{{- $apps := .Values.apps }}
{{- $config := deepCopy .Values.config }}
{{- if .Values.healing.manageWorkload }}
  {{- $apps = append $apps "healing" | uniq }}
  {{- $provider := dict "type" "kubernetes" "namespace" .Release.Namespace "statefulSet" .Release.Name "credentials" "/var/run/troupe/kubernetes" }}
  {{- $config = mergeOverwrite $config (dict "healing" (dict "provider" $provider)) }}
{{- end -}}
apps: {{ toJson $apps }}
threads: {{ .Values.threads }}
http: 0.0.0.0:{{ .Values.http.port }}
{{- if not .Values.persistence.enabled }}
listen: /ip4/0.0.0.0/tcp/{{ .Values.clusterPort }}
{{- end }}
{{- with .Values.historyKeep }}
historyKeep: {{ quote . }}
{{- end }}
{{- if .Values.backup.location }}
backup: {{ quote .Values.backup.location }}
backupKeep: {{ quote .Values.backup.keep }}
backupPassphraseFile: /var/run/troupe/backup/passphrase
{{- if .Values.backup.previousPassphraseSecret }}
backupPreviousPassphraseFile: /var/run/troupe/backup/previous-passphrase
{{- end }}
{{- end }}
allowedHosts: {{ toJson .Values.http.allowedHosts }}
{{- if .Values.http.tlsSecret }}
tlsCert: /var/run/troupe/tls/tls.crt
tlsKey: /var/run/troupe/tls/tls.key
behindProxy: false
{{- else if gt (int .Values.http.proxyHops) 1 }}
behindProxy: {{ .Values.http.proxyHops }}
{{- else }}
behindProxy: true
{{- end }}
config: {{ toJson $config }}
{{- end }}

{{/*
The scheduler ignores all preferred spread constraints on a machine that lacks one of their labels, such as a zone.
An anti-affinity keeps the pods on different machines there too.
*/}}
{{- define "troupe.affinity" -}}
{{- $affinity := deepCopy (default dict .Values.affinity) }}
{{- if eq (toString (get (default dict .Values.spread) "kubernetes.io/hostname")) "ScheduleAnyway" }}
{{- $key := "preferredDuringSchedulingIgnoredDuringExecution" }}
{{- $anti := default dict $affinity.podAntiAffinity }}
{{- $selector := dict "matchLabels" (include "troupe.selector" . | fromYaml) }}
{{- $term := dict "weight" 100 "podAffinityTerm" (dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector) }}
{{- $_ := set $affinity "podAntiAffinity" (set $anti $key (append (default list (get $anti $key)) $term)) }}
{{- end }}
{{- toJson $affinity }}
{{- end }}
