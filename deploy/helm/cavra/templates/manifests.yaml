{{- range $name, $_ := .Values.settings }}
{{- if has $name (list "CAVRA_DATABASE" "CAVRA_CLUSTER__REDIS" "CAVRA_OPA__TOKEN") }}
{{- fail (printf "settings.%s may hold a password: put it into settings.json of the Secret %s" $name $.Values.secrets.settings) }}
{{- end }}
{{- end }}
{{- $root := . }}
{{- $values := .Values }}
{{- range $file, $_ := .Files.Glob "base/*.yaml" }}
{{- range $text := splitList "\n---\n" ($root.Files.Get $file) }}
{{- $object := fromYaml $text }}
{{- $name := dig "metadata" "name" "" $object }}
{{- $id := printf "%s/%s" $object.kind $name }}
{{- $isWanted := and $name
  (or $values.worker.enabled (ne $name "cavra-worker"))
  (or $values.networkPolicy.enabled (ne $object.kind "NetworkPolicy"))
  (or $values.certificates.create (not (hasPrefix "cert-manager.io/" $object.apiVersion))) }}
{{- if $isWanted }}
{{- $_ := set $object.metadata "labels" (merge (include "cavra.labels" $root | fromYaml) ($object.metadata.labels | default dict)) }}
{{- if eq ($values.worker.transport | default "websocket") "orleans" }}
{{- include "cavra.grainClients" (dict "root" $root "object" $object "id" $id) }}
{{- end }}
{{- if eq $id "StatefulSet/cavra-silo" }}
{{- include "cavra.workload" (dict "root" $root "object" $object "values" $values.silo "image" ($values.images.silo | default $values.images.host)) }}
{{- else if eq $id "Deployment/cavra-api" }}
{{- include "cavra.workload" (dict "root" $root "object" $object "values" $values.api "image" $values.images.host) }}
{{- else if eq $id "StatefulSet/cavra-worker" }}
{{- include "cavra.keepWorkerPolicy" (dict "root" $root "object" $object) }}
{{- include "cavra.workload" (dict "root" $root "object" $object "values" $values.worker "image" $values.images.worker) }}
{{- else if eq $id "HorizontalPodAutoscaler/cavra-api" }}
{{- $_ := set $object.spec "minReplicas" $values.api.replicas.min }}
{{- $_ := set $object.spec "maxReplicas" $values.api.replicas.max }}
{{- else if eq $id "Certificate/cavra-cluster" }}
{{- $_ := set $object.spec "secretName" $values.secrets.cluster }}
{{- else if eq $id "Certificate/cavra-agent-port" }}
{{- $_ := set $object.spec "secretName" $values.secrets.agents }}
{{- $_ := set $object.spec "dnsNames" (concat $object.spec.dnsNames $values.agents.names) }}
{{- else if and (eq $id "Service/cavra-agents") (ne $values.agents.type "ClusterIP") }}
{{- $_ := set $object.metadata "annotations" $values.agents.annotations }}
{{- /* Local: the network policy sees the worker's own address. */}}
{{- $_ := mergeOverwrite $object.spec (dict "type" $values.agents.type "externalTrafficPolicy" "Local") }}
{{- else if has $id (list "NetworkPolicy/cavra-silo" "NetworkPolicy/cavra-api") }}
{{- $_ := set $object.spec "egress" (concat $object.spec.egress $values.networkPolicy.hosts) }}
{{- if and (eq $name "cavra-api") $values.agents.from }}
{{- $_ := set $object.spec "ingress" (append $object.spec.ingress (dict "from" $values.agents.from "ports" (list (dict "port" 8443)))) }}
{{- end }}
{{- else if eq $id "NetworkPolicy/cavra-worker" }}
{{- $_ := set $object.spec "egress" (concat $object.spec.egress $values.networkPolicy.workers) }}
{{- end }}
---
{{ toYaml $object }}
{{- end }}
{{- end }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: cavra-hosts
  labels: {{- include "cavra.labels" . | nindent 4 }}
data: {{- include "cavra.settings" . | nindent 2 }}
