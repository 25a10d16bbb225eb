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

/** One request on the Approvals page. */
export function ApprovalCard({ item, isOpen }: { item: ApprovalItem; isOpen: boolean }): ReactNode {
  return (
    <article className="panel approval-card" data-approval={item.approval_id}>
      <header>
        <Link to="/executions/$id" params={{ id: String(item.session_id) }} data-row>
          <strong><UserText>{formatRunName(item)}</UserText></strong>
        </Link>
        <span className="grow small muted">{!isGeneratedTicket(item.ticket_id) && `Run ${item.session_id} · `}<Ago at={item.requested_at} /></span>
        {item.votes.some((vote) => vote.break_glass) && <Chip tone="bad" icon="glass">Break-glass</Chip>}
        {!isOpen && <Mark look={lookOf(approvalLooks, item.state)} chip />}
      </header>
      <ApprovalReview item={item} isOpen={isOpen} showsTicket>
        <Findings item={item} />
      </ApprovalReview>
    </article>
  )
}
