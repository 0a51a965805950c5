{{- if lt (int .Values.replicas) (int .Values.controllers) }}
{{- fail (printf "invalid replicas %v; expected at least the %v controllers" .Values.replicas .Values.controllers) }}
{{- end }}
{{- $cores := list (get .Values.config "broker.cores" | default 1 | toString) }}
{{- range .Values.env }}
{{- if regexMatch "^(SLUICE|KAFKA|KAFKA_CFG)_BROKER_CORES$" .name }}
{{- $cores = append $cores (toString .value) }}
{{- end }}
{{- end }}
{{- if without $cores "1" }}
{{- fail "broker.cores must be 1, because the chart's hook and services expect one broker per pod; to use more cores, raise replicas" }}
{{- end }}
{{- if and .Values.racksFromZones (semverCompare "<1.35.0-0" .Capabilities.KubeVersion.Version) }}
{{- fail (printf "racksFromZones needs Kubernetes 1.35, which tells a pod its zone; this is %s" .Capabilities.KubeVersion.Version) }}
{{- end }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "sluice.name" .) | dig "spec" "template" "spec" "containers" (list dict) | first).env }}
{{- if and (eq .name "SLUICE_CONTROLLER_QUORUM_VOTERS") (ne .value (include "sluice.voters" $)) }}
{{- fail "controllers and the use of tls.secret cannot change after the installation" }}
{{- end }}
{{- if and (eq .name "SLUICE_LISTENERS") (ne (hasPrefix "SASL_" .value) (not (empty $.Values.users.secret))) }}
{{- fail "the use of users.secret cannot change after the installation" }}
{{- end }}
{{- end }}
{{- $scheme := .Values.tls.secret | empty | ternary "" ", scheme: HTTPS" -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "sluice.name" . }}
spec:
  serviceName: {{ include "sluice.name" . }}
  replicas: {{ int .Values.replicas }}
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: {{ include "sluice.name" . }} }
  template:
    metadata:
      labels: { app: {{ include "sluice.name" . }} }
      {{- if not (or .Values.podMonitor.enabled .Values.tls.secret .Values.users.secret) }}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8080"
      {{- end }}
    spec:
      terminationGracePeriodSeconds: 60
      {{- include "sluice.pod" . | nindent 6 }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: {{ include "sluice.name" . }} }
      {{- if .Values.racksFromZones }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: { app: {{ include "sluice.name" . }} }
      {{- end }}
      containers:
        - name: sluice
          {{- include "sluice.container" . | nindent 10 }}
            - { name: data, mountPath: /data }
          # A pod's number is its node id.
          command: ["sh", "-c"]
          args:
            {{- if .Values.tls.secret }}
            # The node reads one file, and notices when it is renewed.
            - |
              combine() {
                awk 1 /etc/sluice/tls/tls.key /etc/sluice/tls/tls.crt /etc/sluice/tls/ca.crt >/tmp/next.pem &&
                  { cmp -s /tmp/next.pem /tmp/node.pem || mv /tmp/next.pem /tmp/node.pem; }
              }
              combine || exit
              while sleep 60; do combine; done &
              exec sluice broker {{ include "sluice.flags" . }}
            {{- else if .Values.racksFromZones }}
            - {{ printf "exec sluice broker %s" (include "sluice.flags" .) | quote }}
            {{- else }}
            - exec sluice broker {{ include "sluice.flags" . }}
            {{- end }}
            {{- with .Values.config }}
            - sluice
            {{- range $name, $value := . }}
            - {{ printf "--set=%s=%s" $name (kindIs "string" $value | ternary $value (toJson $value)) | quote }}
            {{- end }}
            {{- end }}
          env:
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            {{- if .Values.external.type }}
            - name: HOST_IP
              valueFrom: { fieldRef: { fieldPath: status.hostIP } }
            {{- end }}
            {{- if .Values.racksFromZones }}
            - name: ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            {{- end }}
            - name: SLUICE_LISTENERS
              value: {{ include "sluice.protocol" . }}://:9092
            - name: SLUICE_CONTROLLER_LISTEN
              value: ":9093"
            - name: SLUICE_CONTROLLER_QUORUM_VOTERS
              value: {{ include "sluice.voters" . }}
            - name: SLUICE_LOG_DIRS
              value: /data/logs
            - name: SLUICE_DEFAULT_REPLICATION_FACTOR
              value: "{{ min 3 .Values.replicas }}"
            - name: SLUICE_MIN_INSYNC_REPLICAS
              value: "{{ ternary 2 1 (ge (int .Values.replicas) 3) }}"
            - name: SLUICE_HTTP_LISTEN
              value: ":8080"
            # Probes and Prometheus come from outside the pod; keep others away with a NetworkPolicy.
            - name: SLUICE_HTTP_ALLOW_REMOTE
              value: "true"
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - { name: kafka, containerPort: 9092 }
            - { name: controller, containerPort: 9093 }
            - { name: http, containerPort: 8080 }
          startupProbe:
            httpGet: { path: /health/live, port: http{{ $scheme }} }
            periodSeconds: 1
            failureThreshold: 120
          livenessProbe:
            httpGet: { path: /health/live, port: http{{ $scheme }} }
            periodSeconds: 10
          readinessProbe:
            httpGet: { path: /health/ready, port: http{{ $scheme }} }
            periodSeconds: 3
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.class }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage.size }} }
