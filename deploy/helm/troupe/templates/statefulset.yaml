{{- include "troupe.checkStorage" . }}
{{- $hasVolume := .Values.persistence.enabled }}
{{- $isManaged := .Values.healing.manageWorkload }}
{{- $replicas := .Values.replicas }}
{{- $tag := kindIs "string" .Values.image.tag | ternary .Values.image.tag (int64 .Values.image.tag) | toString | default .Chart.Version }}
{{- $image := printf "%s:%v" .Values.image.repository $tag }}
{{- $scheme := empty .Values.http.tlsSecret | ternary "HTTP" "HTTPS" }}
{{- /* A chart upgrade must not undo the healing loop's scaling or a voted release. */}}
{{- if $isManaged }}
  {{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
    {{- $replicas = .spec.replicas }}
    {{- $image = (first .spec.template.spec.containers).image }}
  {{- end }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "troupe.metadata" . | nindent 2 }}
spec:
  replicas: {{ $replicas }}
  serviceName: {{ .Release.Name }}-nodes
  podManagementPolicy: Parallel
  minReadySeconds: 5
  updateStrategy:
    type: {{ $isManaged | ternary "OnDelete" "RollingUpdate" }}
  selector:
    matchLabels: {{- include "troupe.selector" . | nindent 6 }}
  {{- if $hasVolume }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ quote .Values.persistence.size }} }
  {{- end }}
  template:
    metadata:
      labels: {{- merge (include "troupe.selector" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        checksum/config: {{ print (include "troupe.config" .) (toJson .Values.secret) | sha256sum | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ .Release.Name | quote }}
      automountServiceAccountToken: false
      # A service named troupe would add TROUPE_* variables.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      affinity: {{ include "troupe.affinity" . }}
      topologySpreadConstraints:
        {{- range $key, $action := .Values.spread }}
        {{- if $action }}
        - topologyKey: {{ quote $key }}
          maxSkew: 1
          whenUnsatisfiable: {{ $action }}
          labelSelector:
            matchLabels: {{- include "troupe.selector" $ | nindent 14 }}
        {{- end }}
        {{- end }}
      securityContext:
        runAsNonRoot: true
        {{- range $key, $id := pick .Values "runAsUser" "runAsGroup" "fsGroup" }}
        {{- if not (kindIs "invalid" $id) }}
        {{ $key }}: {{ int64 $id }}
        {{- end }}
        {{- end }}
        {{- if $hasVolume }}
        # Otherwise each start would make the node's private files readable by the group.
        fsGroupChangePolicy: OnRootMismatch
        {{- end }}
        seccompProfile: { type: RuntimeDefault }
      {{- if or .Values.sidecars .Values.backup.restore }}
      initContainers:
        {{- range .Values.sidecars }}
        - {{ merge (dict "restartPolicy" "Always") . | toJson }}
        {{- end }}
        {{- if .Values.backup.restore }}
        - image: {{ $image | quote }}
          {{- include "troupe.restoreContainer" . | nindent 10 }}
        {{- end }}
      {{- end }}
      containers:
        - name: troupe
          image: {{ $image | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [troupe]
          args: [serve, --config, /etc/troupe/troupe.yaml]
          env:
            - name: TROUPE_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: TROUPE_MACHINE
              valueFrom:
                fieldRef: { fieldPath: spec.nodeName }
            # The grace period also covers the preStop hook.
            - name: TROUPE_STOP_TIMEOUT
              value: {{ max 4 (sub .Values.terminationGracePeriodSeconds 10) }}s
            - name: POD_IP
              valueFrom:
                fieldRef: { fieldPath: status.podIP }
            {{- if not $hasVolume }}
            - name: TROUPE_ANNOUNCE
              value: /ip4/$(POD_IP)/tcp/{{ .Values.clusterPort }}
            {{- end }}
            # A subfolder, because the root of an emptyDir is writable by everyone.
            - name: TROUPE_DATA
              value: /var/lib/troupe/data
            {{- range append ($hasVolume | ternary list (list "TROUPE_STORE" "TROUPE_CLUSTER_SECRET")) "TROUPE_ADMIN_TOKEN" }}
            - name: {{ . }}
              valueFrom:
                secretKeyRef:
                  name: {{ include "troupe.secretName" $ }}
                  key: {{ . }}
            {{- end }}
            {{- include "troupe.backupEnv" . | indent 12 }}
            {{- with .Values.env }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - name: http
              containerPort: {{ .Values.http.port }}
            - name: cluster
              containerPort: {{ .Values.clusterPort }}
          startupProbe:
            httpGet: { path: /livez, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /livez, port: http, scheme: {{ $scheme }} }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            # Gives load balancers time to remove the pod. The SIGTERM that follows drains the node.
            preStop:
              sleep: { seconds: 5 }
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /etc/troupe, readOnly: true }
            - { name: data, mountPath: /var/lib/troupe }
            - { name: tmp, mountPath: /tmp }
            {{- if .Values.http.tlsSecret }}
            - { name: tls, mountPath: /var/run/troupe/tls, readOnly: true }
            {{- end }}
            {{- if $isManaged }}
            - { name: kubernetes, mountPath: /var/run/troupe/kubernetes, readOnly: true }
            {{- end }}
            {{- if .Values.backup.location }}
            - { name: backup, mountPath: /var/run/troupe/backup, readOnly: true }
            {{- end }}
            {{- with .Values.volumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: config
          configMap:
            name: {{ .Release.Name | quote }}
        {{- if not $hasVolume }}
        - { name: data, emptyDir: {} }
        {{- end }}
        {{- if .Values.backup.location }}{{ include "troupe.backupVolume" . | nindent 8 }}{{ end }}
        - { name: tmp, emptyDir: {} }
        {{- with .Values.http.tlsSecret }}
        - name: tls
          secret:
            secretName: {{ quote . }}
        {{- end }}
        {{- if $isManaged }}
        - name: kubernetes
          projected:
            sources:
              - serviceAccountToken: { path: token, expirationSeconds: 3600 }
              - configMap: { name: kube-root-ca.crt }
        {{- end }}
        {{- with .Values.volumes }}{{ toYaml . | nindent 8 }}{{ end }}
