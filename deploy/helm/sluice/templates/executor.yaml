{{- if eq .Values.mode "cluster" }}
{{- $name := include "sluice.name" . }}
{{- $pod := list . "executor" }}
{{- $v := .Values.executor }}
{{- /* The defaults are repeated, because `helm upgrade --reuse-values` takes those of the installed chart. */}}
{{- $budget := $v.disruptionBudget | default dict }}
{{- if dig "enabled" true $budget }}
# An executor that stops copies its map outputs to the others, so a drain must not stop them all at once.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}-executor
  {{- include "sluice.metadata" $pod | nindent 2 }}
spec:
  maxUnavailable: {{ $budget.maxUnavailable | default 1 | toJson }}
  # An executor that cannot start does not hold up the drain of its node.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "sluice.selector" $pod | nindent 6 }}
---
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-executor
  {{- include "sluice.metadata" $pod | nindent 2 }}
spec:
  serviceName: {{ $name }}-executor
  {{- if not (kindIs "invalid" $v.replicas) }}
  replicas: {{ int $v.replicas }}
  {{- end }}
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "sluice.selector" $pod | nindent 6 }}
  template:
    metadata: {{- include "sluice.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "sluice.pod" $pod | nindent 6 }}
      terminationGracePeriodSeconds: {{ add $v.leaveTimeoutSeconds 10 }}
      containers:
        - {{ include "sluice.container" $pod | indent 10 | trim }}
          args:
            - executor
            - --coordinator={{ $name }}-coordinator:7400
            - --listen=0.0.0.0:7400
            - --gossip-port=7401
            - --http=0.0.0.0:7402
            - --advertise=$(POD_NAME).{{ $name }}-executor
            - --temp-dir=/scratch
            - --temp-limit={{ include "sluice.tempLimit" $pod }}
            - --leave-timeout={{ int $v.leaveTimeoutSeconds }}s
            {{- include "sluice.args" $pod | trim | nindent 12 }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            # Copies of map outputs are stored on other nodes.
            - name: SLUICE_NODE
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            {{- include "sluice.env" $pod | trim | nindent 12 }}
          {{- include "sluice.server" $pod | nindent 10 }}
          volumeMounts:
            - {name: scratch, mountPath: /scratch}
            {{- include "sluice.mounts" $pod | trim | nindent 12 }}
      volumes:
        {{- include "sluice.scratch" $pod | nindent 8 }}
        {{- include "sluice.volumes" $pod | trim | nindent 8 }}
{{- end }}
