import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import { get } from '../api/request'
import { useMe } from '../api/session'
import { ArchiveDownload } from '../audit/ArchiveDownload'
import { Wrong } from '../design/Mark'
import { isGeneratedTicket } from '../executions/profiles'
import { useSaving } from '../shell/save'
import { UndoTicketButton } from '../workspace/UndoOffer'

interface TicketActionsProps {
  ticket: string
  getTimeline: () => Promise<Blob>
  getEvidence: (signal: AbortSignal) => Promise<Response>
  /** Further buttons. */
  children?: ReactNode
}

/** What every ticket's page offers. */
export function TicketActions({ ticket, getTimeline, getEvidence, children }: TicketActionsProps): ReactNode {
  const isOperator = useMe().can('operator')
  const template = useQuery({ queryKey: ['me'], queryFn: () => get('/api/v1/me'), staleTime: Infinity }).data?.ticket_url
  const fileName = ticket.replace(/[^\p{L}\p{N}._-]+/gu, '-')
  const timeline = useSaving(`timeline-${fileName}.md`, getTimeline)
  return (
    <div className="row wrap">
      {template && !isGeneratedTicket(ticket) && (
        <a href={template.replaceAll('{ticket}', encodeURIComponent(ticket))} target="_blank" rel="noreferrer" className="button">
          Open in ticket system
        </a>
      )}
      <ArchiveDownload fileName={`evidence-${fileName}.zip`} request={getEvidence}>Download evidence</ArchiveDownload>
      <button type="button" className="button" disabled={timeline.isPending} onClick={() => timeline.mutate()}>Export timeline</button>
      <Wrong>{timeline.error?.message}</Wrong>
      {isOperator && <UndoTicketButton ticket={ticket} />}
      {children}
    </div>
  )
}
