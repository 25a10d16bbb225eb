{{- /* Changes one object of base/ for worker.transport: orleans. Runs before the values are applied, so they can still override it. */}}
{{- define "cavra.grainClients" }}
{{- $spec := .object.spec }}
{{- $ports := list (dict "port" 30000) }}
{{- if eq .id "StatefulSet/cavra-silo" }}
{{- /* Workers see the worker port's certificate on the gateway, and the silos validate theirs with the same CA. */}}
{{- $pod := $spec.template.spec }}
{{- $silo := first $pod.containers }}
{{- $_ := set $silo "env" (concat $silo.env (list
  (dict "name" "CAVRA_CLUSTER__ACCEPT_WORKERS" "value" "true")
  (dict "name" "CAVRA_AGENT_TLS__CERT" "value" "/etc/cavra/agents/tls.crt")
  (dict "name" "CAVRA_AGENT_TLS__KEY" "value" "/etc/cavra/agents/tls.key")
  (dict "name" "CAVRA_AGENT_TLS__CA" "value" "/etc/cavra/agents/ca.crt"))) }}
{{- $_ := set $silo "volumeMounts" (append $silo.volumeMounts (dict "name" "agents" "mountPath" "/etc/cavra/agents" "readOnly" true)) }}
{{- $_ := set $pod "volumes" (append $pod.volumes (dict "name" "agents" "secret" (dict "secretName" "cavra-agent-port"))) }}
{{- else if eq .id "StatefulSet/cavra-worker" }}
{{- /* The headless Service resolves to the silos' own addresses, which Orleans requires. */}}
{{- $worker := first $spec.template.spec.containers }}
{{- $_ := set $worker "args" (concat $worker.args (list "--transport" "orleans" "--gateway" "cavra-silo:30000")) }}
{{- with (include "cavra.settings" .root | fromYaml).CAVRA_CLUSTER__ID }}
{{- $_ := set $worker "env" (append $worker.env (dict "name" "CAVRA_CLUSTER__ID" "value" .)) }}
{{- end }}
{{- else if eq .id "Certificate/cavra-agent-port" }}
{{- $_ := set $spec "dnsNames" (append $spec.dnsNames "cavra-silo") }}
{{- else if eq .id "NetworkPolicy/cavra-silo" }}
{{- $workers := dict "podSelector" (dict "matchLabels" (dict "app.kubernetes.io/name" "cavra-worker")) }}
{{- $_ := set $spec "ingress" (append $spec.ingress (dict "from" (list $workers) "ports" $ports)) }}
{{- else if eq .id "NetworkPolicy/cavra-worker" }}
{{- $silos := dict "podSelector" (dict "matchLabels" (dict "app.kubernetes.io/name" "cavra-silo")) }}
{{- $_ := set $spec "egress" (append $spec.egress (dict "to" (list $silos) "ports" $ports)) }}
{{- end }}
{{- end }}
