{{/* The prefix of all names. */}}
{{- define "sluice.name" -}}
{{- .Values.fullnameOverride | default (contains "sluice" .Release.Name | ternary .Release.Name (printf "%s-sluice" .Release.Name)) -}}
{{- end }}

{{/*
The labels that select the pods of a component: (list $ COMPONENT), or all pods with "". The selector of a StatefulSet cannot
change, so they are those of the plain manifests, and the name separates releases.
*/}}
{{- define "sluice.selector" -}}
app.kubernetes.io/name: {{ include "sluice.name" (first .) | quote }}
{{- with last . }}
app.kubernetes.io/component: {{ . }}
{{- end }}
{{- end }}

{{/* The namespace and the labels of an object: (list $ COMPONENT). Pods lack them, so that a new chart alone restarts none. */}}
{{- define "sluice.metadata" -}}
{{- $ := first . -}}
namespace: {{ $.Release.Namespace | quote }}
labels:
  {{- include "sluice.selector" . | nindent 2 }}
  app.kubernetes.io/instance: {{ $.Release.Name | quote }}
  app.kubernetes.io/managed-by: {{ $.Release.Service }}
  helm.sh/chart: {{ printf "%s-%s" $.Chart.Name $.Chart.Version | replace "+" "_" }}
{{- end }}

{{/* Is not empty if the chart creates a service account. */}}
{{- define "sluice.createsAccount" -}}
{{- if or .Values.serviceAccount.create .Values.serviceAccount.annotations }}true{{ end }}
{{- end }}

{{/* The service account of the pods; empty for the default one. */}}
{{- define "sluice.account" -}}
{{- .Values.serviceAccount.name | default (and (include "sluice.createsAccount" .) (include "sluice.name" .)) -}}
{{- end }}

{{/* The Secret with the certificate of a component, (list $ COMPONENT); empty without TLS. */}}
{{- define "sluice.tlsSecret" -}}
{{- $tls := (first .).Values.tls -}}
{{- eq (last .) "executor" | ternary $tls.executor.existingSecret "" | default $tls.existingSecret -}}
{{- end }}

{{/* Is not empty if the coordinators get a certificate: by the chart, by the user's own values, or as in the plain manifests. */}}
{{- define "sluice.usesTLS" -}}
{{- $shared := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-tls" (include "sluice.name" .)) -}}
{{- $own := list .Values.extraEnv .Values.coordinator.extraArgs $shared.data -}}
{{- if or .Values.tls.existingSecret (include "sluice.namesCertificate" $own) }}true{{ end -}}
{{- end }}

{{/* Is not empty if a list of arguments and variables names a certificate. */}}
{{- define "sluice.namesCertificate" -}}
{{- if regexMatch `"SLUICE_TLS_CERT"|"--tls-cert[="]` (toJson .) }}true{{ end -}}
{{- end }}

{{/* Is not empty if an autoscaler can stop the last pod. */}}
{{- define "sluice.scalesToZero" -}}
{{- if semverCompare ">=1.37.0-0" .Capabilities.KubeVersion.Version }}true{{ end }}
{{- end }}
