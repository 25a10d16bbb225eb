import { useMemo, type ReactNode } from 'react'
import { useApprovals, useAskedSteps } from '../api/queries'
import type { Approval, Session } from '../api/shapes'
import { ApprovalReview } from '../approvals/ApprovalReview'
import { Wrong } from '../design/Mark'

/** The open approval of a run. The buttons appear only together with the commands. */
export function RunApproval({ session, approval }: { session: Session; approval: Approval }): ReactNode {
  const { data: request, error } = useAskedSteps(session.session_id, approval.approval_id)
  const listed = useApprovals().data?.items.find((item) => item.approval_id === approval.approval_id)
  // The request is fetched once, but votes and eligibility change.
  const item = useMemo(() => {
    if (!request) return undefined
    const { eligible, ineligible_reason, may_decide, requester_problem } = listed ?? request
    return { ...request, eligible, ineligible_reason, may_decide, requester_problem, votes: approval.votes, expires_at: approval.expires_at }
  }, [request, listed, approval])
  const isDestructive = session.steps.some((step) => step.destructive && approval.step_numbers.includes(step.step_number))
  return (
    <section className="run-approval" aria-label="Approval" data-approval={approval.approval_id}>
      {item && <ApprovalReview item={item} isOpen isDestructive={isDestructive} />}
      {!item && <div className="review muted">{error ? <Wrong>{`Could not load the steps to approve: ${error.message}`}</Wrong> : 'Loading…'}</div>}
    </section>
  )
}
