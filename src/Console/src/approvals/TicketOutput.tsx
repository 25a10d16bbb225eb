import { useQuery } from '@tanstack/react-query'
import { useState, type ReactNode } from 'react'
import { briefList } from '../api/brief'
import { useSession } from '../api/queries'
import { get } from '../api/request'
import type { ApprovalItem } from '../api/shapes'
import { Command } from '../design/Command'
import { Wrong } from '../design/Mark'
import { Ago } from '../design/Time'
import { RunOutput } from '../investigations/RunOutput'
import { UserText } from '../workspace/UserText'

const maxRuns = 3

/** What the requester saw before a typed command. It is loaded on demand, with the reader's own access. */
export function TicketOutput({ item }: { item: ApprovalItem }): ReactNode {
  const [isOpen, setOpen] = useState(false)
  if (item.runbook_id !== 'command') return null
  return (
    <details className="small" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>Latest output in <UserText>{item.ticket_id}</UserText></summary>
      {isOpen && <EarlierRuns item={item} />}
    </details>
  )
}

function EarlierRuns({ item }: { item: ApprovalItem }) {
  const { data, error } = useQuery({
    queryKey: ['sessions', 'before', item.session_id],
    queryFn: ({ signal }) => get('/api/v1/executions', { params: { query: { ticket_id: item.ticket_id, limit: 20, ...briefList } }, signal }),
  })
  if (error) return <Wrong>{error.message}</Wrong>
  if (!data) return <p className="muted">Loading…</p>
  const runs = data.items.filter((run) => run.session_id < item.session_id && ['completed', 'failed'].includes(run.state)).slice(0, maxRuns)
  if (runs.length === 0) return <p className="muted">This ticket has no earlier output that you can see.</p>
  return (
    <div className="findings">
      <p className="muted">For context, newest first. It is not part of this approval.</p>
      {runs.map((run) => <EarlierRun key={run.session_id} id={run.session_id} />)}
    </div>
  )
}

function EarlierRun({ id }: { id: number }) {
  const { data: run, error } = useSession(id)
  if (!run) return <Wrong>{error?.message}</Wrong>
  return (
    <div className="stack tight">
      <p>
        <Command command={run.title ?? `run ${id}`} inline /> <span className="muted"><Ago at={run.created_at} /></span>
      </p>
      <RunOutput run={run} />
    </div>
  )
}
