import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import type { ApprovalItem } from '../api/shapes'
import { Chip, Mark } from '../design/Mark'
import { approvalLooks, lookOf } from '../design/states'
import { Ago } from '../design/Time'
import { formatRunName, isGeneratedTicket } from '../executions/profiles'
import { UserText } from '../workspace/UserText'
import { ApprovalReview } from './ApprovalReview'
import { Findings } from './Findings'
import { useIsDestructive } from './useIsDestructive'
import { useSteadyCard } from './useSteadyCard'

interface ApprovalCardProps {
  item: ApprovalItem
  isOpen: boolean
  /** Whether the request has closed since it was listed as open. */
  hasClosed?: boolean
}

/** One request on the Approvals page. */
export function ApprovalCard({ item, isOpen, hasClosed = false }: ApprovalCardProps): ReactNode {
  const { ref, minHeight, isSettling } = useSteadyCard(isOpen && item.eligible && !hasClosed)
  const isDestructive = useIsDestructive(item, ref, isOpen)
  return (
    <article ref={ref} className="panel approval-card" style={{ minHeight }} data-approval={item.approval_id}>
      <header>
        <Link to="/executions/$id" params={{ id: String(item.session_id) }} data-row>
          <strong><UserText>{formatRunName(item)}</UserText></strong>
        </Link>
        <span className="grow small muted">{!isGeneratedTicket(item.ticket_id) && `Run ${item.session_id} · `}<Ago at={item.requested_at} /></span>
        {item.votes.some((vote) => vote.break_glass) && <Chip tone="bad" icon="glass">Break-glass</Chip>}
        {!isOpen && <Mark look={lookOf(approvalLooks, item.state)} chip />}
      </header>
      <ApprovalReview item={item} isOpen={isOpen && !hasClosed} isSettling={isSettling} isDestructive={isDestructive} showsTicket>
        <Findings item={item} />
      </ApprovalReview>
      {hasClosed && <p className="decision-bar closed" role="status">This request is no longer pending.</p>}
    </article>
  )
}
