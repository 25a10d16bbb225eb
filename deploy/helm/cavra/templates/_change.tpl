{{- /* The objects of base/, each on its own; kustomization.yaml is no object. */}}
{{- define "cavra.kustomization" -}}
{{ .Files.Get "base/kustomization.yaml" }}
{{- end }}

{{- define "cavra.ownLabels" -}}
{{ toYaml (first (include "cavra.kustomization" . | fromYaml).labels).pairs }}
{{- end }}

{{- define "cavra.labels" -}}
{{ include "cavra.ownLabels" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{- /* Formats a setting. Helm reads every number as a float, which toString would print as 1e+06 for a million. */}}
{{- define "cavra.text" -}}
{{ if kindIs "float64" . }}{{ toJson . }}{{ else }}{{ toString . }}{{ end }}
{{- end }}

{{- /* The variables of all hosts: those of the manifests, then the values'. */}}
{{- define "cavra.settings" -}}
{{- $settings := dict }}
{{- range (first (include "cavra.kustomization" . | fromYaml).configMapGenerator).literals }}
{{- $pair := splitn "=" 2 . }}
{{- $_ := set $settings $pair._0 $pair._1 }}
{{- end }}
{{- if .Values.ingress.enabled }}
{{- $_ := set $settings "CAVRA_PUBLIC_URL" (printf "http%s://%s" (ternary "s" "" (ne .Values.ingress.tlsSecret "")) .Values.ingress.host) }}
{{- end }}
{{- range $name, $value := .Values.settings }}
{{- $_ := set $settings $name (include "cavra.text" $value) }}
{{- end }}
{{- toYaml $settings }}
{{- end }}

{{- define "cavra.image" -}}
{{- if .image.digest }}{{ .image.repository }}@{{ .image.digest }}
{{- else }}{{ .image.repository }}:{{ .image.tag | default .root.Chart.AppVersion }}
{{- end }}
{{- end }}

{{- /* A container's variables, with those of the values in place of others of the same name. */}}
{{- define "cavra.env" -}}
{{- $left := deepCopy .settings }}
{{- range .env }}
{{- if hasKey $left .name }}
- {{ dict "name" .name "value" (include "cavra.text" (get $left .name)) | toJson }}
{{- $_ := unset $left .name }}
{{- else }}
- {{ toJson . }}
{{- end }}
{{- end }}
{{- range $name, $value := $left }}
- {{ dict "name" $name "value" (include "cavra.text" $value) | toJson }}
{{- end }}
{{- end }}

{{- /* Changes a StatefulSet or Deployment by the part of the values that is about it. */}}
{{- define "cavra.workload" }}
{{- $spec := .object.spec }}
{{- $pod := $spec.template.spec }}
{{- $container := first $pod.containers }}
{{- $_ := set $container "image" (include "cavra.image" (dict "root" .root "image" .image)) }}
{{- $_ := set $container "resources" .values.resources }}
{{- $_ := set $container "env" (include "cavra.env" (dict "env" $container.env "settings" .values.settings) | fromYamlArray) }}
{{- $_ := set $container "volumeMounts" (concat $container.volumeMounts .values.volumeMounts) }}
{{- range $pod.volumes }}
{{- if .secret }}{{ $_ := set .secret "secretName" (get $.root.Values.secrets .name) }}{{ end }}
{{- if .csi }}{{ $_ := set .csi.volumeAttributes "csi.cert-manager.io/organizations" $.values.tenant }}{{ end }}
{{- end }}
{{- $_ := set $pod "volumes" (concat $pod.volumes .values.volumes) }}
{{- with .root.Values.images.pullSecrets }}{{ $_ := set $pod "imagePullSecrets" . }}{{ end }}
{{- $_ := mergeOverwrite $pod (deepCopy .values.pod) }}
{{- if $container.envFrom }}
{{- /* New settings need new pods. */}}
{{- $_ := set $spec.template.metadata "annotations" (dict "checksum/settings" (include "cavra.settings" .root | sha256sum)) }}
{{- end }}
{{- if eq .object.kind "StatefulSet" }}
{{- $_ := set $spec "replicas" .values.replicas }}
{{- $volume := first $spec.volumeClaimTemplates }}
{{- $_ := set $volume.metadata "labels" (include "cavra.ownLabels" .root | fromYaml) }}
{{- $claim := $volume.spec }}
{{- $_ := set $claim.resources.requests "storage" .values.storage.size }}
{{- with .values.storage.className }}{{ $_ := set $claim "storageClassName" . }}{{ end }}
{{- else }}
{{- /* The HorizontalPodAutoscaler's: an upgrade would set it back. */}}
{{- $_ := unset $spec "replicas" }}
{{- end }}
{{- end }}

{{- /* Workers that a chart before 1.2 installed accept only their own policy. An upgrade must not loosen that. */}}
{{- define "cavra.keepWorkerPolicy" }}
{{- $marker := "cavra.io/default-policy" }}
{{- with lookup "apps/v1" "StatefulSet" .root.Release.Namespace "cavra-worker" }}
{{- $isEarlier := not (contains "CAVRA_SANDBOX__LIMITS" (toJson (first .spec.template.spec.containers).env)) }}
{{- if or $isEarlier (hasKey (.metadata.annotations | default dict) $marker) }}
{{- $_ := set $.object.metadata "annotations" (dict $marker "local") }}
{{- range (first $.object.spec.template.spec.containers).env }}
{{- if eq .name "CAVRA_WORKER__POLICY" }}{{ $_ := set . "value" "local" }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "cavra.upgradeMetadata" -}}
name: cavra-upgrade
labels:
  app.kubernetes.io/name: cavra-upgrade
  {{- include "cavra.labels" .root | nindent 2 }}
annotations:
  helm.sh/hook: pre-upgrade
  helm.sh/hook-weight: {{ .weight | quote }}
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
