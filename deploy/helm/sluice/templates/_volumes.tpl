{{/*
How pods get the right to write to their claims. The kubelet applies fsGroup to all volumes of a pod, and so would change the
group and the mode of every file of a lake. A pod with a lake has none, and an init container prepares its own claims.
*/}}

{{/* Is not empty if one of extraVolumes can have files of others. The argument is $. */}}
{{- define "sluice.mountsLake" -}}
{{- range .Values.extraVolumes -}}
{{- if omit . "name" "secret" "configMap" "projected" "downwardAPI" "emptyDir" "ephemeral" "image" }}true{{ end -}}
{{- end -}}
{{- end }}

{{/* The securityContext of the pods. With a lake, they remain members of the group that fsGroup names. The argument is $. */}}
{{- define "sluice.podSecurityContext" -}}
{{- $context := deepCopy (.Values.podSecurityContext | default dict) -}}
{{- if include "sluice.mountsLake" . -}}
{{- if and $context.fsGroup (ne (int $context.fsGroup) (int $context.runAsGroup)) -}}
{{- $_ := set $context "supplementalGroups" (append ($context.supplementalGroups | default list) $context.fsGroup | uniq) -}}
{{- end -}}
{{- $context = omit $context "fsGroup" "fsGroupChangePolicy" -}}
{{- end -}}
{{- toYaml $context -}}
{{- end }}

{{/* Is not empty if the namespace admits no container that runs as root. The argument is $. */}}
{{- define "sluice.refusesRoot" -}}
{{- $namespace := lookup "v1" "Namespace" "" .Release.Namespace -}}
{{- if eq (dig "metadata" "labels" "pod-security.kubernetes.io/enforce" "" $namespace) "restricted" }}true{{ end -}}
{{- end }}

{{/*
Is not empty if the coordinators exist without the init container. Their claims were prepared by fsGroup, and an upgrade must
not add a container that a policy may refuse. The argument is $.
*/}}
{{- define "sluice.hasPreparedJournals" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-coordinator" (include "sluice.name" .)) -}}
{{- if not (contains "\"prepare-volumes\"" (toJson .spec.template.spec.initContainers)) }}true{{ end -}}
{{- end -}}
{{- end }}

{{/* The names of the claims that the init container prepares, separated by spaces: (list $ COMPONENT). */}}
{{- define "sluice.claimsToPrepare" -}}
{{- $ := first . -}}
{{- $wanted := toString $.Values.prepareVolumes -}}
{{- $isCoordinator := eq (last .) "coordinator" -}}
{{- $hasScratchClaim := ((get $.Values (last .)).scratch).volumeClaim -}}
{{- $claims := list -}}
{{- if $isCoordinator }}{{ $claims = append $claims "data" }}{{ end -}}
{{- if $hasScratchClaim }}{{ $claims = append $claims "scratch" }}{{ end -}}
{{- if and (ne (last .) "executor") $.Values.history.existingClaim }}{{ $claims = append $claims "history" }}{{ end -}}
{{- if or (not $claims) (not (include "sluice.mountsLake" $)) (not ($.Values.podSecurityContext).fsGroup) (eq $wanted "false") -}}
{{- else if eq $wanted "true" -}}
{{- join " " $claims -}}
{{- else if and $isCoordinator (include "sluice.hasPreparedJournals" $) -}}
{{- else if not (include "sluice.refusesRoot" $) -}}
{{- join " " $claims -}}
{{- else if $hasScratchClaim -}}
{{- fail (printf "pods that mount a lake have no fsGroup, and this namespace admits no init container that makes their scratch claims writable: set %s.scratch.volumeClaim to false, or prepareVolumes to false if everybody may write to new volumes of your storage class" (last .)) -}}
{{- end -}}
{{- end }}

{{/* The init container: (list $ COMPONENT). Root owns a new volume, so it needs no capability. It does not mount the lake. */}}
{{- define "sluice.initContainers" -}}
{{- $ := first . -}}
{{- with include "sluice.claimsToPrepare" . | splitList " " | compact }}
initContainers:
  - name: prepare-volumes
    {{- include "sluice.image" $ | nindent 4 }}
    args: [prepare-volumes, --group={{ int $.Values.podSecurityContext.fsGroup }}{{ range . }}, /{{ . }}{{ end }}]
    resources:
      requests: {cpu: 10m, memory: 64Mi}
      limits: {memory: 128Mi}
    securityContext:
      runAsUser: 0
      runAsNonRoot: false
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities: {drop: [ALL]}
    volumeMounts:
      {{- range . }}
      - {name: {{ . }}, mountPath: /{{ . }}}
      {{- end }}
{{- end }}
{{- end }}
