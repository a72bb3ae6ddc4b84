{{- if .Values.autoscaling.enabled }}
{{- $name := include "sluice.name" . }}
{{- $v := .Values.autoscaling }}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ $name }}-executor
  {{- include "sluice.metadata" (list . "executor") | nindent 2 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: {{ $name }}-executor}
  {{- if kindIs "invalid" $v.minReplicas }}
  minReplicas: {{ if include "sluice.scalesToZero" . }}0{{ else }}1{{ end }}
  {{- else }}
  minReplicas: {{ int $v.minReplicas }}
  {{- end }}
  maxReplicas: {{ int $v.maxReplicas }}
  metrics:
    - type: External
      external:
        metric:
          name: sluice_executors_wanted
          {{- with kindIs "invalid" $v.metricLabels | ternary (dict "app_kubernetes_io_name" $name) $v.metricLabels }}
          selector:
            matchLabels: {{- toYaml . | nindent 14 }}
          {{- end }}
        # The autoscaler divides the metric by this value: one pod for each executor that is wanted.
        target: {type: AverageValue, averageValue: "1"}
  {{- with $v.behavior }}
  behavior: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
