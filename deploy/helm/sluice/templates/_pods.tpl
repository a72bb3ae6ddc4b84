{{/* Parts of pods. The argument of each is (list $ COMPONENT), and a component is coordinator, executor or job. */}}

{{- define "sluice.podMetadata" -}}
{{- $ := first . -}}
labels:
  {{- include "sluice.selector" . | nindent 2 }}
  {{- with $.Values.podLabels }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- with $.Values.podAnnotations }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* The fields of a pod that all components have. */}}
{{- define "sluice.pod" -}}
{{- $ := first . -}}
{{- $own := get $.Values (last .) -}}
automountServiceAccountToken: false
{{- with include "sluice.account" $ }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- with include "sluice.podSecurityContext" $ | fromYaml }}
securityContext: {{- toYaml . | nindent 2 }}
{{- end }}
{{- include "sluice.initContainers" . }}
{{- range $key := list "imagePullSecrets" "priorityClassName" "nodeSelector" "tolerations" "affinity" }}
{{- with get $own $key | default (get $.Values $key) }}
{{ $key }}: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}

{{/* The image of a container. The argument is $. */}}
{{- define "sluice.image" -}}
{{- $image := .Values.image -}}
image: "{{ $image.repository }}{{ with $image.digest }}@{{ . }}{{ else }}:{{ $image.tag }}{{ end }}"
imagePullPolicy: {{ $image.pullPolicy }}
{{- end }}

{{/* The fields of a container that all components have. */}}
{{- define "sluice.container" -}}
{{- $ := first . -}}
name: {{ last . }}
{{ include "sluice.image" $ }}
envFrom:
  {{- with $.Values.store.existingSecret }}
  - secretRef: {name: {{ quote . }}}
  {{- else }}
  - secretRef: {name: sluice-store, optional: true}
  {{- end }}
  {{- if and (eq $.Values.mode "cluster") (not $.Values.tls.existingSecret) }}
  {{- /* A cluster that got its TLS as the plain manifests describe keeps it. */}}
  - configMapRef: {name: {{ include "sluice.name" $ }}-tls, optional: true}
  {{- end }}
  {{- with $.Values.extraEnvFrom }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- with include "sluice.resources" . | fromYaml }}
resources: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $.Values.securityContext }}
securityContext: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* Is not empty if the component has scratch on the disk of its node. */}}
{{- define "sluice.usesNodeDisk" -}}
{{- with (get (first .).Values (last .)).scratch }}{{ if not .volumeClaim }}true{{ end }}{{ end -}}
{{- end }}

{{/*
The resources of a container, with the request for its scratch. The default is here and not in values.yaml, which
`helm upgrade --reuse-values` ignores. It yields to resources that name the disk, as it might exceed their limit.
*/}}
{{- define "sluice.resources" -}}
{{- $own := get (first .).Values (last .) -}}
{{- $resources := deepCopy ($own.resources | default dict) -}}
{{- if include "sluice.usesNodeDisk" . -}}
{{- $request := $own.scratch.request -}}
{{- if not (or $request (contains "\"ephemeral-storage\"" (toJson $resources))) -}}
{{- $request = printf "%dGi" (trimSuffix "Gi" $own.scratch.size | min 10) -}}
{{- end -}}
{{- with $request -}}
{{- $resources = mergeOverwrite $resources (dict "requests" (dict "ephemeral-storage" .)) -}}
{{- end -}}
{{- end -}}
{{- toYaml $resources -}}
{{- end }}

{{/* The ports and probes of a coordinator or an executor. Health checks answer without TLS, too. */}}
{{- define "sluice.server" -}}
ports:
  - {name: grpc, containerPort: 7400}
  - {name: gossip, containerPort: 7401}
  - {name: gossip-udp, containerPort: 7401, protocol: UDP}
  - {name: http, containerPort: 7402}
readinessProbe:
  httpGet: {path: /readyz, port: http}
  periodSeconds: 5
livenessProbe:
  httpGet: {path: /livez, port: http}
  initialDelaySeconds: 30
  failureThreshold: 6
{{- end }}

{{/* The last arguments of a command. Executors write no history. */}}
{{- define "sluice.args" -}}
{{- $ := first . -}}
{{- if eq $.Values.mode "cluster" }}
- --token-file=/run/secrets/sluice/token
{{- if and $.Values.insecure (not $.Values.tls.existingSecret) }}
- --insecure
{{- end }}
{{- if $.Values.auth.gossipSecret }}
- --gossip-key-file=/run/secrets/gossip/key
{{- end }}
{{- end }}
{{- $history := $.Values.history }}
{{- $records := eq (last .) "job" | ternary (include "sluice.job.hasHistory" $) (eq (last .) "coordinator") }}
{{- if and $records (or $history.url $history.existingClaim) }}
- {{ printf "--history=%s" ($history.url | default "/history") | quote }}
- --history-keep={{ $history.keep }}
{{- end }}
{{- if eq (toString $.Values.logFormat) "json" }}
- --log-format=json
{{- end }}
{{- range (get $.Values (last .)).extraArgs }}
- {{ quote . }}
{{- end }}
{{- end }}

{{/* The last environment variables. */}}
{{- define "sluice.env" -}}
{{- $ := first . -}}
{{- if ne (last .) "coordinator" }}
{{- /* Without a CPU limit a pod sees all CPUs of its node; only the request, rounded up, is guaranteed. */}}
- name: SLUICE_THREADS
  valueFrom: {resourceFieldRef: {resource: requests.cpu}}
{{- end }}
{{- if and (include "sluice.usesNodeDisk" .) (not (contains "\"SLUICE_TEMP_RESERVE\"" (toJson $.Values.extraEnv))) }}
{{- /* A kubelet evicts below 10 %, or 15 % if the disk also holds images. */}}
- {name: SLUICE_TEMP_RESERVE, value: "20%"}
{{- end }}
{{- if $.Values.tls.existingSecret }}
- {name: SLUICE_TLS_CA, value: /run/secrets/tls/ca.crt}
- {name: SLUICE_TLS_CERT, value: /run/secrets/tls/tls.crt}
- {name: SLUICE_TLS_KEY, value: /run/secrets/tls/tls.key}
{{- end }}
{{- with $.Values.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* The last mounts. */}}
{{- define "sluice.mounts" -}}
{{- $ := first . -}}
{{- if eq $.Values.mode "cluster" }}
- {name: token, mountPath: /run/secrets/sluice, readOnly: true}
- {name: tls, mountPath: /run/secrets/tls, readOnly: true}
{{- if $.Values.auth.gossipSecret }}
- {name: gossip, mountPath: /run/secrets/gossip, readOnly: true}
{{- end }}
{{- end }}
- {name: tmp, mountPath: /tmp}
{{- if and (ne (last .) "executor") $.Values.history.existingClaim }}
- {name: history, mountPath: /history}
{{- end }}
{{- with $.Values.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* The volumes of these mounts. 292 is the mode 0444: without fsGroup, the files belong to root and its group. */}}
{{- define "sluice.volumes" -}}
{{- $ := first . -}}
{{- if eq $.Values.mode "cluster" }}
- name: token
  secret: {secretName: {{ quote $.Values.auth.existingSecret }}, defaultMode: 292}
- name: tls
  {{- with include "sluice.tlsSecret" . }}
  secret: {secretName: {{ quote . }}, defaultMode: 292}
  {{- else }}
  secret: {secretName: {{ include "sluice.name" $ }}-{{ last . }}-tls, defaultMode: 292, optional: true}
  {{- end }}
{{- with $.Values.auth.gossipSecret }}
- name: gossip
  secret: {secretName: {{ quote . }}, defaultMode: 292}
{{- end }}
{{- end }}
- name: tmp
  emptyDir: {}
{{- if and (ne (last .) "executor") $.Values.history.existingClaim }}
- name: history
  persistentVolumeClaim: {claimName: {{ quote $.Values.history.existingClaim }}}
{{- end }}
{{- with $.Values.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* The value of --temp-limit: nine tenths of the scratch volume, because Kubernetes evicts a pod that exceeds it. */}}
{{- define "sluice.tempLimit" -}}
{{- $tenths := trimSuffix "Gi" (get (first .).Values (last .)).scratch.size | int | mul 9 -}}
{{- if mod $tenths 10 }}{{ div (mul $tenths 1024) 10 }}MiB{{ else }}{{ div $tenths 10 }}GiB{{ end -}}
{{- end }}

{{/*
The volume for the scratch of an executor or a job. The claim is part of the pod and not of the StatefulSet, whose claims
cannot change in an upgrade.
*/}}
{{- define "sluice.scratch" -}}
{{- $scratch := (get (first .).Values (last .)).scratch -}}
- name: scratch
  {{- if $scratch.volumeClaim }}
  ephemeral:
    volumeClaimTemplate:
      metadata:
        labels: {{- include "sluice.selector" . | nindent 10 }}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ $scratch.size }}}}
        {{- with $scratch.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
  {{- else }}
  emptyDir: {sizeLimit: {{ $scratch.size }}}
  {{- end }}
{{- end }}
