{{- if eq .Values.mode "cluster" }}
{{- $name := printf "%s-coordinator" (include "sluice.name" .) }}
{{- $pod := list . "coordinator" }}
{{- $v := .Values.coordinator }}
# More than half of the coordinators must run: a drain of a node waits for that.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  {{- include "sluice.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "sluice.selector" $pod | nindent 6 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- include "sluice.metadata" $pod | nindent 2 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ $v.replicas }}
  # Start all pods at once: the cluster begins when the coordinators have found each other.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "sluice.selector" $pod | nindent 6 }}
  template:
    metadata: {{- include "sluice.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "sluice.pod" $pod | nindent 6 }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "sluice.selector" $pod | nindent 14 }}
      containers:
        - {{ include "sluice.container" $pod | indent 10 | trim }}
          args:
            - coordinator
            - --listen=0.0.0.0:7400
            - --gossip-port=7401
            - --http=0.0.0.0:7402
            {{- range $v.httpHosts }}
            - {{ printf "--http-host=%s" . | quote }}
            {{- end }}
            - --advertise=$(POD_NAME).{{ $name }}
            - --servers={{ $v.replicas }}
            - --executor-timeout={{ $v.executorTimeout }}
            - --join={{ $name }}:7400
            - --data-dir=/data
            {{- range .Values.allow }}
            - {{ printf "--allow=%s" . | quote }}
            {{- end }}
            {{- include "sluice.args" $pod | trim | nindent 12 }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- include "sluice.env" $pod | trim | nindent 12 }}
          {{- include "sluice.server" $pod | nindent 10 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            {{- include "sluice.mounts" $pod | trim | nindent 12 }}
      volumes:
        {{- include "sluice.volumes" $pod | trim | nindent 8 }}
  # The journal and the id of the server. They must outlive the pod.
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ $v.persistence.size }}}}
        {{- with $v.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
{{- end }}
