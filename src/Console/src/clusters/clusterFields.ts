import type { BodyOf } from '../api/request'
import type { KubernetesCluster } from '../api/shapes'

/** The form's values, as text. */
export interface ClusterFields {
  name: string
  environment: string
  worker_account: string
  server: string
  certificate_authority: string
  tls_server_name: string
  credential: string
  namespaces: string
  default_namespace: string
  labels: string
  impersonate: string
  allow_helm_secrets: string
}

export const formatLabels = (cluster?: KubernetesCluster): string[] => Object.entries(cluster?.labels ?? {}).map(([key, value]) => `${key}=${value}`)

export const toFields = (cluster?: KubernetesCluster): ClusterFields => ({
  name: cluster?.name ?? '',
  environment: cluster?.environment ?? 'dev',
  worker_account: String(cluster?.worker_account ?? false),
  server: cluster?.worker_account ? '' : (cluster?.server ?? ''),
  certificate_authority: cluster?.certificate_authority ?? '',
  tls_server_name: cluster?.tls_server_name ?? '',
  credential: cluster?.credential ?? '',
  namespaces: (cluster?.namespaces ?? []).join(', '),
  default_namespace: cluster?.default_namespace ?? '',
  labels: formatLabels(cluster).join('\n'),
  impersonate: String(cluster?.impersonate ?? false),
  allow_helm_secrets: String(cluster?.allow_helm_secrets ?? false),
})

const splitList = (text: string, separator: RegExp): string[] =>
  text
    .split(separator)
    .map((item) => item.trim())
    .filter((item) => item !== '')

const emptyToUndefined = (text: string): string | undefined => (text.trim() === '' ? undefined : text.trim())

function parseLabel(line: string): [string, string] {
  const [key = '', ...value] = line.split('=')
  return [key.trim(), value.join('=').trim()]
}

/** Builds the request. The API validates the values. `version` is the version to replace, or 0 to add a cluster. */
export function toRequestBody(fields: ClusterFields, version: number): BodyOf<'put', '/api/v1/kube-clusters/{id}'> {
  const connection =
    fields.worker_account === 'true'
      ? { worker_account: true }
      : {
          server: emptyToUndefined(fields.server),
          certificate_authority: fields.certificate_authority.trim() === '' ? undefined : fields.certificate_authority,
          tls_server_name: emptyToUndefined(fields.tls_server_name),
          credential: emptyToUndefined(fields.credential),
        }
  return {
    ...connection,
    environment: fields.environment,
    namespaces: splitList(fields.namespaces, /[\s,]/),
    default_namespace: emptyToUndefined(fields.default_namespace),
    labels: Object.fromEntries(splitList(fields.labels, /\n/).map(parseLabel)),
    impersonate: fields.impersonate === 'true',
    allow_helm_secrets: fields.allow_helm_secrets === 'true',
    version,
  }
}
