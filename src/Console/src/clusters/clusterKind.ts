import { type BodyOf, get, put, remove } from '../api/request'
import type { KubernetesCluster } from '../api/shapes'
import definitions from '../targets/definitions.json'
import type { FormValues, TargetKind } from '../targets/kind'
import { readNameField } from '../targets/stepFields'

const path = '/api/v1/kube-clusters/{id}'

const usesCredential = (values: FormValues): boolean => values['worker_account'] !== 'true'

export const clusterKind: TargetKind<KubernetesCluster> = {
  noun: 'cluster',
  title: 'Kubernetes clusters',
  listPath: '/clusters',
  itemPath: '/clusters/$name',
  listKey: 'kube-clusters',
  itemKey: 'kube-cluster',
  exampleCommand: 'kubectl get pods',
  invalidTargetCode: 'kube_cluster_invalid',
  redundantLockPrefix: 'kube:',
  readName: (step) => readNameField(step, 'cluster'),
  toCommandFields: (cluster) => ({ cluster }),
  fields: definitions.cluster,
  nameHint: 'The name that runbooks use, such as prod-eu',
  sections: [
    {
      title: 'Cluster',
      inputs: {
        environment: { hint: 'Only runs in this environment can use the cluster' },
        labels: { hint: 'One per line, such as tier=payments. Policy requirements can match these labels.' },
      },
    },
    {
      title: 'Connection',
      inputs: {
        worker_account: {
          label: 'Log in with',
          hint: (values) => (usesCredential(values) ? undefined : `Start that worker with --capabilities kube-account-${values['name']?.trim() || 'NAME'}`),
          flagTexts: ['A saved credential', 'The service account of a worker in the cluster'],
        },
        credential: {
          label: 'Credential',
          hint: 'A token, or a PEM client certificate and its key. The credential is never exposed to runbook steps.',
          isVisible: usesCredential,
        },
        server: { label: 'API server', hint: 'For example, https://k8s.example.com:6443', isVisible: usesCredential },
        tls_server_name: {
          label: 'TLS server name (optional)',
          hint: 'The name in the server’s certificate, if it differs from the host name in the URL',
          isVisible: usesCredential,
        },
        certificate_authority: {
          label: 'CA certificate (optional)',
          hint: 'In PEM format. Default: the worker’s trusted CAs.',
          lines: 3,
          isVisible: usesCredential,
        },
      },
    },
    {
      title: 'Access',
      inputs: {
        namespaces: { label: 'Allowed namespaces (optional)', hint: 'Separated by commas. Default: all namespaces.', lines: false },
        default_namespace: { hint: 'For commands that do not specify a namespace' },
        impersonate: { label: 'Impersonate the requester', hint: 'Records the user, run and ticket in the cluster’s audit log' },
        allow_helm_secrets: {
          label: 'Allow read-only steps to access Helm Secrets',
          hint: 'Required for helm list. The Secrets contain the values of each release.',
        },
      },
    },
  ],
  fieldByErrorCode: { unknown_credential: 'credential', credential_scope: 'credential' },
  collection: 'kube-clusters',
  describeRemoval: ({ credential }) => {
    const note = credential ? ` The credential ${credential} is not deleted. After the cluster is removed, runbooks can use that credential directly.` : ''
    return `New runs can no longer use this cluster.${note}`
  },
  list: async (limit, signal) => (await get('/api/v1/kube-clusters', { params: { query: { limit } }, signal })).items,
  load: (id, signal) => get(path, { params: { path: { id } }, signal }),
  save: (id, body) => put(path, { params: { path: { id } }, body: body as BodyOf<'put', typeof path> }),
  remove: (id) => remove(path, { params: { path: { id } } }),
}
