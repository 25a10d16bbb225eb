import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { getRouteApi, Link, useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { get, post, remove } from '../api/request'
import { useMe } from '../api/session'
import type { KubernetesCluster } from '../api/shapes'
import { Visible } from '../design/Command'
import { Environment, WrongNote } from '../design/Mark'
import { Ago } from '../design/Time'
import { confirm } from '../shell/confirm'
import { ThingPage } from '../shell/ThingPage'
import { UserText } from '../workspace/UserText'
import { formatLabels } from './clusterFields'
import { ClusterForm } from './ClusterForm'

const route = getRouteApi('/clusters/$name')

/** Shows one Kubernetes cluster, and lets users check, edit or remove it. */
export function ClusterPage() {
  const { name } = route.useParams()
  const params = { path: { id: name } }
  const found = useQuery({ queryKey: ['kube-cluster', name], queryFn: ({ signal }) => get('/api/v1/kube-clusters/{id}', { params, signal }) })
  const me = useMe()
  const queries = useQueryClient()
  const navigate = useNavigate()
  const [isEditing, setEditing] = useState(false)
  const check = useMutation({
    mutationFn: () => post('/api/v1/kube-clusters/{id}/check', { params, body: {} }),
    onSuccess: (run) => navigate({ to: '/executions/$id', params: { id: String(run.session_id) } }),
  })
  const removeCluster = async () => {
    await remove('/api/v1/kube-clusters/{id}', { params })
    void queries.invalidateQueries({ queryKey: ['kube-clusters'] })
    await navigate({ to: '/clusters' })
    queries.removeQueries({ queryKey: ['kube-cluster', name] })
  }
  const confirmRemoval = ({ credential }: KubernetesCluster) => {
    const note = credential ? ` The credential ${credential} is not deleted. After the cluster is removed, runbooks can use that credential directly.` : ''
    confirm({ title: `Remove ${name}?`, effect: `New runs can no longer use this cluster.${note}`, verb: 'Remove', danger: true, needsReason: false, run: removeCluster })
  }
  const closeForm = () => {
    setEditing(false)
  }
  return (
    <ThingPage
      name={name}
      found={found}
      up={<Link to="/clusters">Kubernetes clusters</Link>}
      marks={(cluster) => <Environment name={cluster.environment} />}
      actions={(cluster) => (
        <div className="row">
          {me.can('operator') && (
            <button type="button" className="button" disabled={check.isPending} title="Start a read-only run that shows the cluster’s version and Cavra’s permissions" onClick={() => { check.mutate() }}>
              Check connection
            </button>
          )}
          {me.can('admin') && (
            <>
              <button type="button" className="button" onClick={() => { setEditing(true) }}>
                Edit
              </button>
              <button type="button" className="button danger" onClick={() => { confirmRemoval(cluster) }}>
                Remove
              </button>
            </>
          )}
        </div>
      )}
    >
      {(cluster) => (
        <>
          <WrongNote>{check.error?.message ?? null}</WrongNote>
          <section className="panel" aria-label="Details">
            <div className="inside">
              <ClusterDetails cluster={cluster} />
            </div>
          </section>
          {isEditing && <ClusterForm cluster={cluster} onClose={closeForm} onDone={closeForm} />}
        </>
      )}
    </ThingPage>
  )
}

function ClusterDetails({ cluster }: { cluster: KubernetesCluster }) {
  const labels = formatLabels(cluster)
  return (
    <dl className="facts">
      <dt>API server</dt>
      <dd className="mono">
        {cluster.server}
        {cluster.tls_server_name && ` (certificate name: ${cluster.tls_server_name})`}
      </dd>
      <dt>Credential</dt>
      {cluster.worker_account ? (
        <dd>
          the service account of a worker with the capability <code>kube-account-{cluster.name}</code>
        </dd>
      ) : (
        <>
          <dd className="mono">{cluster.credential}</dd>
          <dt>CA</dt>
          <dd>{cluster.certificate_authority ? 'stored with the cluster' : 'the worker’s trusted CAs'}</dd>
        </>
      )}
      <dt>Namespaces</dt>
      <dd>
        {cluster.namespaces.length > 0 ? cluster.namespaces.join(', ') : 'all'} (default: {cluster.default_namespace})
      </dd>
      <dt>Labels</dt>
      <dd className={labels.length > 0 ? 'mono' : 'muted'}>{labels.length > 0 ? <Visible>{labels.join(', ')}</Visible> : 'none'}</dd>
      <dt>Impersonation</dt>
      <dd>{cluster.impersonate ? 'on: the cluster’s audit log shows the user, run and ticket' : 'off: the cluster’s audit log shows only Cavra’s account'}</dd>
      <dt>Helm Secrets</dt>
      <dd>{cluster.allow_helm_secrets ? 'readable by read-only steps' : 'hidden from read-only steps'}</dd>
      <dt>Use in a runbook</dt>
      <dd className="mono">cluster: {cluster.name}</dd>
      <dt>Updated</dt>
      <dd>
        <Ago at={cluster.updated_at} /> by <UserText>{cluster.updated_by}</UserText>
      </dd>
    </dl>
  )
}
