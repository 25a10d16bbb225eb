import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { get } from '../api/request'
import { UserText } from './UserText'

/** Links to the ticket in the team's ticket system if the server has its URL, and otherwise to all runs for the ticket. */
export function TicketLink({ ticket }: { ticket: string }) {
  const template = useQuery({ queryKey: ['me'], queryFn: () => get('/api/v1/me'), staleTime: Infinity }).data?.ticket_url
  return template ? (
    <a href={template.replaceAll('{ticket}', encodeURIComponent(ticket))} target="_blank" rel="noreferrer" className="ticket-link" title="Open the ticket">
      <UserText>{ticket}</UserText>
    </a>
  ) : (
    <Link to="/executions" search={{ ticket }} className="ticket-link" title="Show all runs for this ticket">
      <UserText>{ticket}</UserText>
    </Link>
  )
}
