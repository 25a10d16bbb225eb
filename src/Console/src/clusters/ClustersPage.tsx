import { usePages } from '../api/pages'
import { get } from '../api/request'
import { useMe } from '../api/session'
import type { KubernetesCluster } from '../api/shapes'
import { Copy } from '../design/Copy'
import { Empty } from '../design/Mark'
import type { Column } from '../design/Table'
import { TargetList } from '../targets/TargetList'
import { clusterKind } from './clusterKind'

const addCommand = 'cavra kube add NAME --kubeconfig FILE --environment dev'

const columns: Column<KubernetesCluster>[] = [
  { name: 'API server', className: 'desk', look: 'mono', cell: (cluster) => cluster.server },
  { name: 'Namespaces', className: 'wide', cell: (cluster) => (cluster.namespaces.length > 0 ? cluster.namespaces.join(', ') : 'all') },
]

/** The Kubernetes clusters that steps can use. */
export function ClustersPage() {
  const isAdmin = useMe().can('admin')
  const clusters = usePages([clusterKind.listKey], (cursor, signal) => get('/api/v1/kube-clusters', { params: { query: { limit: 100, cursor } }, signal }))
  return (
    <TargetList
      kind={clusterKind}
      list={clusters}
      columns={() => columns}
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
    </TargetList>
  )
}
