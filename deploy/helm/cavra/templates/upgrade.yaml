{{- /*
Servers of different data formats cannot run together, so a rolling update between them would never finish. This hook deletes the servers of an
older format, and the upgrade creates them again with their volumes. The selectors decide in the cluster, so a rendering without `lookup` works too.
*/}}
{{- /* `helm upgrade --reuse-values` leaves out the defaults that the earlier chart lacked. */}}
{{- $upgrade := .Values.upgrade | default dict }}
{{- if dig "stopOlderServers" true $upgrade }}
{{- $format := index (.Files.Get "base/silos.yaml" | splitList "\n---\n" | first | fromYaml).metadata.labels "cavra.io/data-format" }}
{{- $security := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
{{- $resources := dict "requests" (dict "cpu" "50m" "memory" "64Mi") "limits" (dict "memory" "256Mi") }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "cavra.upgradeMetadata" (dict "root" . "weight" "-1") | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "cavra.upgradeMetadata" (dict "root" . "weight" "-1") | nindent 2 }}
rules:
  - { apiGroups: [apps], resources: [statefulsets, deployments], verbs: [get, list, watch] }
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [cavra-silo], verbs: [delete] }
  - { apiGroups: [apps], resources: [deployments], resourceNames: [cavra-api], verbs: [delete] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "cavra.upgradeMetadata" (dict "root" . "weight" "0") | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: cavra-upgrade }
subjects: [{ kind: ServiceAccount, name: cavra-upgrade, namespace: {{ .Release.Namespace | quote }} }]
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "cavra.upgradeMetadata" (dict "root" . "weight" "-1") | nindent 2 }}
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: cavra-upgrade } }
  policyTypes: [Ingress, Egress]
  # The address and port of the Kubernetes API differ between clusters.
  egress: [{}]
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "cavra.upgradeMetadata" (dict "root" . "weight" "1") | nindent 2 }}
spec:
  backoffLimit: 2
  # Ends with Helm's default timeout, so that a pod that starts late cannot stop the servers after the upgrade has failed.
  activeDeadlineSeconds: 290
  template:
    metadata:
      labels: { app.kubernetes.io/name: cavra-upgrade }
      # A sidecar would keep the job from ending.
      annotations: { sidecar.istio.io/inject: "false", linkerd.io/inject: disabled }
    spec:
      serviceAccountName: cavra-upgrade
      restartPolicy: Never
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, seccompProfile: { type: RuntimeDefault } }
      {{- with .Values.images.pullSecrets }}
      imagePullSecrets: {{ toJson . }}
      {{- end }}
      {{- range $name, $value := pick .Values.api.pod "nodeSelector" "tolerations" }}
      {{ $name }}: {{ toJson $value }}
      {{- end }}
      initContainers:
        # The servers keep running if the new image cannot be pulled.
        - name: check-image
          image: {{ include "cavra.image" (dict "root" . "image" .Values.images.host) | quote }}
          command: ["true"]
          resources: {{ toJson $resources }}
          securityContext: {{ toJson $security }}
      containers:
        {{- range $name, $selector := dict "stop-older" (printf "cavra.io/data-format<%s" $format) "stop-unlabeled" "!cavra.io/data-format" }}
        - name: {{ $name }}
          image: {{ dig "image" "registry.k8s.io/kubectl:v1.36.4" $upgrade | quote }}
          args:
            - delete
            - statefulsets,deployments
            - --namespace={{ $.Release.Namespace }}
            - {{ printf "--selector=app.kubernetes.io/name in (cavra-silo,cavra-api),%s" $selector | quote }}
            # Returns when the last pod has ended.
            - --cascade=foreground
          resources: {{ toJson $resources }}
          securityContext: {{ toJson $security }}
        {{- end }}
{{- end }}
