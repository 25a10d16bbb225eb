import { useQuery } from '@tanstack/react-query'
import { getRouteApi, Link, Navigate } from '@tanstack/react-router'
import { briefList } from '../api/brief'
import { get, getFile, getStream } from '../api/request'
import { Empty } from '../design/Mark'
import { PageProblem } from '../shell/PageProblem'
import { ThingPage } from '../shell/ThingPage'
import { Activity } from './Done'
import { TicketActions } from './TicketActions'
import './investigations.css'

const route = getRouteApi('/tickets')

/** The address of every ticket. One that has an investigation is shown with it. */
export function TicketPage() {
  const { id: ticket } = route.useSearch()
  const found = useQuery({
    queryKey: ['investigations', 'ticket', ticket],
    queryFn: ({ signal }) => get('/api/v1/investigations', { params: { query: { ticket_id: ticket, limit: 1 } }, signal }),
    enabled: ticket !== undefined,
    gcTime: 0,
  })
  if (ticket === undefined) return <Navigate to="/investigations" replace />
  if (found.error) return <PageProblem error={found.error} reset={() => void found.refetch()} />
  if (!found.data) return <p className="page muted">Loading…</p>
  const [investigation] = found.data.items
  if (investigation) return <Navigate to="/investigations/$id" params={{ id: String(investigation.investigation_id) }} replace />
  return <TicketRuns key={ticket} ticket={ticket} />
}

function TicketRuns({ ticket }: { ticket: string }) {
  const query = { ticket_id: ticket }
  const runs = useQuery({
    queryKey: ['sessions', 'ticket', ticket],
    queryFn: async ({ signal }) => {
      const any = await get('/api/v1/executions', { params: { query: { ...query, limit: 1, ...briefList } }, signal })
      return any.items.length === 0 ? [] : (await get('/api/v1/tickets/runs', { params: { query: { ...query, limit: 200 } }, signal })).items
    },
  })
  const actions = (
    <TicketActions
      ticket={ticket}
      getTimeline={() => getFile('/api/v1/tickets/timeline', { params: { query } })}
      getEvidence={(signal) => getStream('/api/v1/tickets/evidence', { params: { query }, signal })}
    />
  )
  return (
    <ThingPage name={ticket} found={runs} isWide up={<Link to="/executions">Runs</Link>} marks={() => null} actions={(items) => items.length > 0 && actions}>
      {(items) => (items.length > 0 ? <Activity runs={items} /> : <Empty icon="sessions" title="This ticket has no runs" />)}
    </ThingPage>
  )
}
