{{/* What the chart adds to the command of mode job. The argument of each template is $. */}}

{{/* The arguments of the user, as a list in JSON. */}}
{{- define "sluice.job.given" -}}
{{- .Values.job.args | default (list "run" "-f=/jobs/job.yaml") | toJson -}}
{{- end }}

{{/* The verb of the command. Only the flags that all commands have can precede it. */}}
{{- define "sluice.job.verb" -}}
{{- $verb := "" -}}
{{- $previous := "" -}}
{{- range include "sluice.job.given" . | fromJsonArray -}}
{{- if not (or $verb (hasPrefix "-" .) (has $previous (list "--log-level" "--log-format"))) }}{{ $verb = . }}{{ end -}}
{{- $previous = . -}}
{{- end -}}
{{- $verb -}}
{{- end }}

{{/* Is not empty if one of job.args matches a pattern: (list $ PATTERN). */}}
{{- define "sluice.job.has" -}}
{{- $pattern := last . -}}
{{- range (first .).Values.job.args }}{{ if regexMatch $pattern . }}true{{ end }}{{ end -}}
{{- end }}

{{/* Is not empty if the command runs or awaits a job, and so accepts --history. */}}
{{- define "sluice.job.hasHistory" -}}
{{- $verb := include "sluice.job.verb" . -}}
{{- $waits := and (eq $verb "submit") (include "sluice.job.has" (list . "^--(wait|watch)(=true)?$")) -}}
{{- if or $waits (has $verb (list "compact" "convert" "delete" "keep" "query" "repartition" "resume" "run" "wait")) }}true{{ end -}}
{{- end }}

{{/*
How the command gets the uid of its Job as the key: "flag"; "variable" if it has a job file that the chart cannot read,
whose own key a flag would override; empty if it has no --key, or the user has given one.
*/}}
{{- define "sluice.job.key" -}}
{{- $accepts := has (include "sluice.job.verb" .) (list "plan" "query" "repartition" "run" "submit") -}}
{{- $given := or (include "sluice.job.has" (list . "^--key(=|$)")) (get (.Values.job.spec | default dict) "key") -}}
{{- if and $accepts (not $given) -}}
{{- if include "sluice.job.has" (list . "^(-f|--file(=|$))") }}variable{{ else }}flag{{ end -}}
{{- end -}}
{{- end }}

{{/* All arguments. Those of the chart precede a "--", after which nothing is a flag. */}}
{{- define "sluice.job.args" -}}
{{- $rest := list -}}
{{- range include "sluice.job.given" . | fromJsonArray }}
{{- if or $rest (eq . "--") }}
{{- $rest = append $rest . }}
{{- else }}
- {{ quote . }}
{{- end }}
{{- end }}
{{- if eq (include "sluice.job.key" .) "flag" }}
- --key=$(SLUICE_JOB_UID)
{{- end }}
{{- include "sluice.args" (list . "job") }}
{{- range $rest }}
- {{ quote . }}
{{- end }}
{{- end }}
