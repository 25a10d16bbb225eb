import { getRouteApi } from '@tanstack/react-router'
import { useApprovalCards } from '../api/queries'
import { Empty } from '../design/Mark'
import { count } from '../design/text'
import { PageProblem } from '../shell/PageProblem'
import { ApprovalCard } from './ApprovalCard'
import './approvals.css'

const route = getRouteApi('/approvals')

/** What waits for a decision, the shortest time first; what this person may decide stands above the rest. */
export function ApprovalsPage() {
  const decided = route.useSearch().show === 'decided'
  const navigate = route.useNavigate()
  const approvals = useApprovalCards(decided ? 'decided' : 'open')
  const items = approvals.data?.items ?? []
  const mine = decided ? [] : items.filter((i) => i.eligible)
  const others = decided ? items : items.filter((i) => !i.eligible)
  if (approvals.error && !approvals.data) return <PageProblem error={approvals.error} reset={() => void approvals.refetch()} />
  return (
    <div className="page">
      <div className="page-title">
        <h1>Approvals</h1>
        <div className="row" role="group" aria-label="Approval status">
          <button type="button" className="button small" aria-pressed={!decided} onClick={() => void navigate({ search: {} })}>
            Pending
          </button>
          <button type="button" className="button small" aria-pressed={decided} onClick={() => void navigate({ search: { show: 'decided' } })}>
            Reviewed
          </button>
        </div>
      </div>
      {approvals.isPending && <p className="muted">Loading…</p>}
      {!approvals.isPending && items.length === 0 && (
        <div className="panel">
          <Empty icon="completed" title={decided ? 'No reviewed approvals yet' : 'No pending approvals'}>
            {!decided && <p>Steps that require approval appear here, with the time left to review them. This page updates automatically.</p>}
          </Empty>
        </div>
      )}
      {mine.length > 0 && <h2>{count(mine.length, 'approval')} waiting for you</h2>}
      {mine.map((i) => (
        <ApprovalCard key={i.approval_id} item={i} isOpen />
      ))}
      {mine.length > 0 && others.length > 0 && <h2>Waiting for other approvers</h2>}
      {others.map((i) => (
        <ApprovalCard key={i.approval_id} item={i} isOpen={!decided} />
      ))}
    </div>
  )
}
