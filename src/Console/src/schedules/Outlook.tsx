import { Link } from '@tanstack/react-router'
import { useMe } from '../api/session'
import type { ScheduleOutlook } from '../api/wire'
import { Command } from '../design/Command'
import { Note } from '../design/Mark'
import { count } from '../design/text'
import { quorumText } from '../approvals/quorum'
import { GrantRequestButton } from '../grants/GrantRequestButton'
import { describeCoverage } from '../grants/grantText'

const missingTicket = 'It can make changes, so the schedule needs a ticket.'

const describeRecipients = (channels: readonly string[]) => (channels.length > 0 ? channels.join(', ') : 'nobody')

/** Says where a schedule's runs start, whether they wait for approval, and who is notified when one fails. */
export function Outlook({ outlook, schedule, canLeave = false }: { outlook: ScheduleOutlook; schedule?: string; canLeave?: boolean }) {
  const isAdmin = useMe().can('admin')
  const { environment, approvals, problem, next_command: nextCommand, grant_offer: offer } = outlook
  return (
    <div className="stack tight" data-outlook>
      {problem && <Note tone="wait" icon="waiting">A run started now would be denied: {outlook.needs_ticket ? missingTicket : problem}</Note>}
      {approvals.length > 0 && !offer?.grant_id ? (
        <Note tone="wait" icon="waiting">
          Each run in {environment} waits for {count(approvals.length, 'approval')} ({[...new Set(approvals.map(quorumText))].join('; ')}). The request notifies {describeRecipients(outlook.approval_channels)}.
        </Note>
      ) : (
        !problem && <p>Runs start in {environment} {offer?.grant_id ? describeCoverage(offer) : 'without approval'}.</p>
      )}
      {schedule && approvals.length > 0 && !offer && !problem && (
        <p className="small muted">To run unattended, a schedule needs a standing approval, which the active policy does not allow. The team preset does.</p>
      )}
      {offer?.problem && <p className="small muted">A standing approval cannot cover these runs. {offer.problem}</p>}
      {schedule && offer?.next_command && <GrantRequestButton trigger={{ schedule }} isPrimary />}
      {outlook.time_limit && <p>Time limit: {outlook.time_limit}.</p>}
      {outlook.failure_channels.length > 0 ? (
        <p>A failure notifies {describeRecipients(outlook.failure_channels)}.</p>
      ) : (
        <Note tone="wait" icon="waiting">Nobody is notified if a run fails.</Note>
      )}
      {nextCommand && (
        <p className="small">
          {isAdmin && canLeave ? <><Link to="/notifications">Add a channel</Link>, or run</> : 'An admin can add a channel with'} <Command inline command={nextCommand} />
        </p>
      )}
    </div>
  )
}
