{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "sluice.name" . | quote }}
  {{- include "sluice.metadata" (list . "") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "sluice.selector" (list . "") | nindent 6 }}
  policyTypes: [Ingress]
  {{- if eq .Values.mode "cluster" }}
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "sluice.selector" (list . "") | nindent 14 }}
      ports: [{port: 7400}, {port: 7401}, {port: 7401, protocol: UDP}, {port: 7402}]
    {{- /* A rule without peers would admit everybody. */}}
    {{- with .Values.networkPolicy.monitoring }}
    - from: {{- toYaml . | nindent 8 }}
      ports: [{port: 7402}]
    {{- end }}
  {{- end }}
{{- if and (eq .Values.mode "cluster") .Values.networkPolicy.clients }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "sluice.name" . }}-clients
  {{- include "sluice.metadata" (list . "") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "sluice.selector" (list . "coordinator") | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from: {{- toYaml .Values.networkPolicy.clients | nindent 8 }}
      ports: [{port: 7400}]
{{- end }}
{{- end }}
