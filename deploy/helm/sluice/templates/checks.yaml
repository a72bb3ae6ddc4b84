{{- /* Refuses values that do not fit together. values.schema.json checks single values. */}}
{{- $v := .Values }}
{{- $name := include "sluice.name" . }}

{{- /* The label controller-revision-hash of a pod has 63 characters: the name, "-coordinator-" and 10 more. */}}
{{- if or (gt (len $name) 40) (not (regexMatch "^[a-z][-a-z0-9]*$" $name)) }}
{{- fail (printf "the name %s must begin with a letter and have at most 40 letters, digits and hyphens: set fullnameOverride" $name) }}
{{- end }}
{{- if and $v.history.url $v.history.existingClaim }}
{{- fail "history.url and history.existingClaim are two places for one history: set one of them" }}
{{- end }}
{{- if hasPrefix "/" $v.history.url }}
{{- $mounted := false }}
{{- range $v.extraVolumeMounts }}
{{- $mounted = or $mounted (hasPrefix (printf "%s/" (trimSuffix "/" .mountPath)) (printf "%s/" $v.history.url)) }}
{{- end }}
{{- if not $mounted }}
{{- fail (printf "history.url: %s is not on a volume of extraVolumeMounts: mount one there, or set history.existingClaim" $v.history.url) }}
{{- end }}
{{- end }}
{{- if and $v.serviceAccount.annotations (eq (toString $v.serviceAccount.create) "false") }}
{{- fail "serviceAccount.annotations apply only to an account that the chart creates: remove them, or serviceAccount.create" }}
{{- end }}
{{- range list "app.kubernetes.io/name" "app.kubernetes.io/component" }}
{{- if hasKey $v.podLabels . }}
{{- fail (printf "podLabels: the chart selects its pods by %s: remove this label" .) }}
{{- end }}
{{- end }}
{{- range list "executor" "job" }}
{{- $scratch := (get $v .).scratch | default dict }}
{{- if and $scratch.storageClass (not $scratch.volumeClaim) }}
{{- fail (printf "%s.scratch.storageClass applies only to a claim: set %s.scratch.volumeClaim to true, or remove it" . .) }}
{{- end }}
{{- end }}

{{- if eq $v.mode "job" }}

{{- if eq (empty $v.job.args) (empty $v.job.spec) }}
{{- fail "mode job needs either job.args, such as {compact,s3://lake/mart}, or job.spec with the keys of a job file" }}
{{- end }}
{{- range $key, $set := dict "autoscaling.enabled" $v.autoscaling.enabled "podMonitor.enabled" $v.podMonitor.enabled
  "tls.existingSecret" $v.tls.existingSecret "tls.executor.existingSecret" $v.tls.executor.existingSecret
  "insecure" $v.insecure "auth.gossipSecret" $v.auth.gossipSecret "ingress.enabled" ($v.ingress).enabled "service.type" ($v.service).type }}
{{- if $set }}
{{- fail (printf "%s has no effect in mode job, whose process has no port: remove it, or set mode to cluster" $key) }}
{{- end }}
{{- end }}
{{- if $v.allow }}
{{- fail "allow has no effect in mode job, which accepts no jobs of others: remove it, or set mode to cluster" }}
{{- end }}

{{- else }}

{{- if or $v.job.args $v.job.spec }}
{{- fail "job.args and job.spec have no effect in mode cluster: set mode to job" }}
{{- end }}
{{- if and $v.tls.executor.existingSecret (not $v.tls.existingSecret) }}
{{- fail "tls.executor.existingSecret needs tls.existingSecret for the coordinators: all processes use TLS, or none" }}
{{- end }}
{{- if and $v.podMonitor.enabled (has ($v.podMonitor.existingSecret | default "") (list "" $v.auth.existingSecret)) }}
{{- fail (printf "Prometheus must not get the cluster's token: add a line \"TOKEN read prometheus\" to the Secret %s, store that TOKEN alone in the key \"token\" of another Secret, and name it in podMonitor.existingSecret" $v.auth.existingSecret) }}
{{- end }}
{{- if $v.autoscaling.enabled }}
{{- if not (kindIs "invalid" $v.executor.replicas) }}
{{- fail "executor.replicas and autoscaling.enabled both set the number of executors: remove one of them" }}
{{- end }}
{{- if gt (int $v.autoscaling.minReplicas) (int $v.autoscaling.maxReplicas) }}
{{- fail "autoscaling.minReplicas is greater than autoscaling.maxReplicas" }}
{{- end }}
{{- if and (eq (toString $v.autoscaling.minReplicas) "0") (not (include "sluice.scalesToZero" .)) }}
{{- fail (printf "autoscaling.minReplicas: 0 needs Kubernetes 1.37 or later, and this is %s: set it to 1" .Capabilities.KubeVersion.Version) }}
{{- end }}
{{- end }}

{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-coordinator" $name) }}
{{- $running := first .spec.template.spec.containers }}
{{- /* An upgrade with values forgets those of earlier commands, and would expose tokens and data without a message. */}}
{{- $hasTLS := include "sluice.namesCertificate" (list $running.env $running.args) }}
{{- if and $hasTLS (not (include "sluice.usesTLS" $)) (not $v.tls.allowRemoval) }}
{{- fail "the cluster runs with TLS, and these values would switch it off: add tls.existingSecret and tls.executor.existingSecret to the file of values (`helm get values RELEASE` prints those in use), or set insecure=true, and tls.allowRemoval=true for this upgrade" }}
{{- end }}
{{- /* Fewer coordinators would lose the majority, and the running ones would refuse more. */}}
{{- range $running.args }}
{{- if and (hasPrefix "--servers=" .) (ne . (printf "--servers=%d" (int $v.coordinator.replicas))) }}
{{- fail (printf "coordinator.replicas cannot change in a cluster that runs: set it to %s, or install another release" (trimPrefix "--servers=" .)) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* This comes last, so that a cluster that runs with TLS gets the advice above. */}}
{{- if not (or $v.tls.existingSecret $v.insecure) }}
{{- fail "a cluster needs TLS: set tls.existingSecret (docs/operate/kubernetes.md), or insecure: true to keep the token, but send it and your data unencrypted. Upgrade a cluster that runs without TLS with insecure: true, and switch TLS on afterwards" }}
{{- end }}

{{- end }}
