import { Link } from '@tanstack/react-router'
import { UserText } from './UserText'

/** Links to the ticket's page. */
export const TicketLink = ({ ticket }: { ticket: string }) => (
  <Link to="/tickets" search={{ id: ticket }} className="ticket-link" title="Open the ticket">
    <UserText>{ticket}</UserText>
  </Link>
)
