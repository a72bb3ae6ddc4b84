{{- if eq .Values.mode "job" }}
{{- $name := include "sluice.name" . }}
{{- $pod := list . "job" }}
{{- $v := .Values.job }}
{{- with $v.spec }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-job
  {{- include "sluice.metadata" $pod | nindent 2 }}
data:
  job.yaml: {{ toYaml . | printf "%s\n" | quote }}
---
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ quote $name }}
  {{- include "sluice.metadata" $pod | nindent 2 }}
spec:
  schedule: {{ quote $v.schedule }}
  {{- with $v.timeZone }}
  timeZone: {{ quote . }}
  {{- end }}
  suspend: {{ $v.suspend | default false }}
  # A second run on the same output would fail with a conflict.
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: {{ int $v.backoffLimit }}
      {{- with $v.activeDeadlineSeconds }}
      activeDeadlineSeconds: {{ int . }}
      {{- end }}
      podFailurePolicy:
        rules:
          # Wrong arguments stay wrong (2), and files that wait need a person (5).
          - action: FailJob
            onExitCodes: {containerName: job, operator: In, values: [2, 5]}
      template:
        metadata: {{- include "sluice.podMetadata" $pod | nindent 10 }}
        spec:
          {{- include "sluice.pod" $pod | nindent 10 }}
          restartPolicy: Never
          containers:
            - {{ include "sluice.container" $pod | indent 14 | trim }}
              args:
                {{- include "sluice.job.args" . | trim | nindent 16 }}
              env:
                - {name: SLUICE_TEMP_DIR, value: /scratch}
                - {name: SLUICE_TEMP_LIMIT, value: {{ include "sluice.tempLimit" $pod }}}
                {{- with include "sluice.job.key" . }}
                # All pods of a run have the same key, so that an append is not repeated after its commit.
                - name: {{ eq . "flag" | ternary "SLUICE_JOB_UID" "SLUICE_DEFAULT_KEY" }}
                  valueFrom: {fieldRef: {fieldPath: "metadata.labels['batch.kubernetes.io/controller-uid']"}}
                {{- end }}
                {{- include "sluice.env" $pod | trim | nindent 16 }}
              # `kubectl describe pod` shows the error of a run that failed.
              terminationMessagePolicy: FallbackToLogsOnError
              volumeMounts:
                - {name: scratch, mountPath: /scratch}
                {{- if $v.spec }}
                - {name: job, mountPath: /jobs, readOnly: true}
                {{- end }}
                {{- include "sluice.mounts" $pod | trim | nindent 16 }}
          volumes:
            {{- include "sluice.scratch" $pod | nindent 12 }}
            {{- if $v.spec }}
            - name: job
              configMap: {name: {{ $name }}-job}
            {{- end }}
            {{- include "sluice.volumes" $pod | trim | nindent 12 }}
{{- end }}
