{{- if include "sluice.createsAccount" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "sluice.account" . | quote }}
  {{- include "sluice.metadata" (list . "") | nindent 2 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
# Sluice does not call the API of Kubernetes. Clouds mount a token of their own.
automountServiceAccountToken: false
{{- end }}
