{{/* The name of the service and of the pods. */}}
{{- define "sluice.name" -}}
{{- .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{/* Kafka's name for the protocol of all listeners. */}}
{{- define "sluice.protocol" -}}
{{- if .Values.users.secret }}SASL_{{ end }}{{ if .Values.tls.secret }}SSL{{ else }}PLAINTEXT{{ end }}
{{- end }}

{{/* A wildcard certificate covers only the long names of the pods. */}}
{{- define "sluice.voters" -}}
{{- $domain := .Values.tls.secret | empty | ternary "" (printf ".%s.svc" .Release.Namespace) }}
{{- range $id := until (int .Values.controllers) }}
{{- if $id }},{{ end }}{{ $id }}@{{ include "sluice.name" $ }}-{{ $id }}.{{ include "sluice.name" $ }}{{ $domain }}:9093
{{- end }}
{{- end }}

{{/* What the pods of the brokers and of the hook share. They pass the "restricted" standard. */}}
{{- define "sluice.pod" -}}
enableServiceLinks: false
{{- with .Values.serviceAccountName }}
serviceAccountName: {{ . }}
{{- end }}
{{- range $key, $value := dict "imagePullSecrets" .Values.image.pullSecrets "nodeSelector" .Values.nodeSelector "tolerations" .Values.tolerations }}
{{- with $value }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
securityContext:
  runAsNonRoot: true
  {{- with .Values.runAsUser }}
  runAsUser: {{ int . }}
  {{- end }}
  {{- with .Values.fsGroup }}
  fsGroup: {{ int . }}
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
volumes:
  - { name: tmp, emptyDir: {} }
  {{- with .Values.tls.secret }}
  - { name: tls, secret: { secretName: {{ . | quote }} } }
  {{- end }}
  {{- with .Values.users.secret }}
  - { name: users, secret: { secretName: {{ . | quote }} } }
  {{- end }}
{{- end }}

{{/* What their containers share. It ends inside the list of mounts. */}}
{{- define "sluice.container" -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
volumeMounts:
  - { name: tmp, mountPath: /tmp }
  {{- if .Values.tls.secret }}
  - { name: tls, mountPath: /etc/sluice/tls, readOnly: true }
  {{- end }}
  {{- if .Values.users.secret }}
  - { name: users, mountPath: /etc/sluice/users, readOnly: true }
  {{- end }}
{{- end }}

{{/* The flags of a broker, as words for sh. A pod's number is its node id. */}}
{{- define "sluice.flags" -}}
{{- $protocol := include "sluice.protocol" . }}
{{- $own := printf "$HOSTNAME.%s.$NAMESPACE.svc:9092" (include "sluice.name" .) }}
{{- $external := .Values.external }}
{{- print `--node-id "${HOSTNAME##*-}"` }}
{{- if .Values.tls.secret }} --tls /tmp/node.pem --set http.tls=true --set listener.name.http.ssl.client.auth=none --set http.login=true{{ end }}
{{- if .Values.users.secret }} --users /etc/sluice/users/users.txt{{ end }}
{{- if and .Values.podMonitor.enabled (ne $protocol "PLAINTEXT") }} --set http.open=health,metrics{{ end }}
{{- if .Values.racksFromZones }} --rack "${ZONE:?the machine of this pod has no zone}"{{ end }}
{{- if $external.type }}
{{- $host := $external.host | replace "{id}" "${HOSTNAME##*-}" | default `$(case $HOST_IP in (*:*) echo "[$HOST_IP]";; (*) echo "$HOST_IP";; esac)` }}
{{- $port := eq $external.type "NodePort" | ternary (printf "$((%d + ${HOSTNAME##*-}))" (int $external.firstNodePort)) (int $external.port) }}
{{- printf " --set listeners=%s://:9092,EXTERNAL://:9094" $protocol }}
{{- printf ` --set "advertised.listeners=%s://%s,EXTERNAL://%s:%v"` $protocol $own $host $port }}
{{- $controller := .Values.tls.secret | empty | ternary $protocol "SSL" }}
{{- printf " --set listener.security.protocol.map=CONTROLLER:%s,%s:%s,EXTERNAL:%s" $controller $protocol $protocol $protocol }}
{{- printf " --set inter.broker.listener.name=%s" $protocol }}
{{- else }}
{{- if ne $protocol "PLAINTEXT" }} --listen :9092{{ end }} --advertise "{{ $own }}"
{{- end }}
{{- if .Values.config }} "$@"{{ end }}
{{- end }}
