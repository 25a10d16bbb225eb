import { Link, useNavigate } from '@tanstack/react-router'
import { usePages } from '../api/pages'
import { get } from '../api/request'
import { useMe } from '../api/session'
import type { KubernetesCluster } from '../api/shapes'
import { Visible } from '../design/Command'
import { Copy } from '../design/Copy'
import { Empty, Environment } from '../design/Mark'
import { type Column, Table } from '../design/Table'
import { Add, ListPage } from '../shell/ListPage'
import { formatLabels } from './clusterFields'
import { ClusterForm } from './ClusterForm'
import '../hosts/hosts.css'

const addCommand = 'cavra kube add NAME --kubeconfig FILE --environment dev'

const columns: Column<KubernetesCluster>[] = [
  {
    name: 'Name',
    cell: (cluster) => (
      <Link to="/clusters/$name" params={{ name: cluster.name }} data-row className="row-link">
        {cluster.name}
      </Link>
    ),
  },
  { name: 'Environment', cell: (cluster) => <Environment name={cluster.environment} /> },
  { name: 'API server', className: 'desk', look: 'mono', cell: (cluster) => cluster.server },
  { name: 'Namespaces', className: 'wide', cell: (cluster) => (cluster.namespaces.length > 0 ? cluster.namespaces.join(', ') : 'all') },
  { name: 'Labels', className: 'wide', look: 'mono', cell: (cluster) => <Visible>{formatLabels(cluster).join(', ')}</Visible> },
]

/** The Kubernetes clusters that steps can use. */
export function ClustersPage() {
  const navigate = useNavigate()
  const isAdmin = useMe().can('admin')
  const clusters = usePages(['kube-clusters'], (cursor, signal) => get('/api/v1/kube-clusters', { params: { query: { limit: 100, cursor } }, signal }))
  const open = (cluster: KubernetesCluster) => void navigate({ to: '/clusters/$name', params: { name: cluster.name } })
  return (
    <ListPage
      title="Kubernetes clusters"
      list={clusters}
      tools={isAdmin && <Add text="Add cluster" form={(close) => <ClusterForm onClose={close} onDone={open} />} />}
      table={(items) => <Table kind="cluster" id={(cluster) => cluster.name} rows={items} columns={columns} className="rows hosts-table" />}
      empty={
        <Empty icon="clusters" title="No clusters yet">
          <p>Add the clusters that your runbooks manage with kubectl, oc or helm.</p>
        </Empty>
      }
    >
      {isAdmin && (
        <div className="muted small import-hint">
          <span>To add a cluster from a kubeconfig, use the CLI:</span>
          <span className="row">
            <code>{addCommand}</code>
            <Copy text={addCommand} label="Copy command" />
          </span>
        </div>
      )}
    </ListPage>
  )
}
