{{- if eq .Values.mode "cluster" }}
{{- range $component := list "coordinator" "executor" }}
# Gives each pod a name, also before it is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "sluice.name" $ }}-{{ $component }}
  {{- include "sluice.metadata" (list $ $component) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "sluice.selector" (list $ $component) | nindent 4 }}
  # A service mesh must pass the bytes on unchanged, with TLS and without.
  ports: [{name: grpc, port: 7400, appProtocol: tcp}]
---
{{- end }}
# For clients: any coordinator that knows a leader.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "sluice.name" . | quote }}
  {{- include "sluice.metadata" (list . "") | nindent 2 }}
  {{- with (.Values.service).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with (.Values.service).type }}
  type: {{ . }}
  {{- end }}
  selector: {{- include "sluice.selector" (list . "coordinator") | nindent 4 }}
  ports:
    {{- /* Without appProtocol, Istio concludes from the names that the ports have no TLS. */}}
    {{- $tls := include "sluice.usesTLS" . | empty | not }}
    - {name: grpc, port: 7400, appProtocol: {{ ternary "tls" "kubernetes.io/h2c" $tls }}}
    {{- if .Values.coordinator.httpHosts }}
    - {name: http, port: 7402, appProtocol: {{ ternary "https" "http" $tls }}}
    {{- end }}
{{- end }}
