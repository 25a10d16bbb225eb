import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { usePages } from '../api/pages'
import { get } from '../api/request'
import type { AccountCall } from '../api/wire'
import { Chip, Mark } from '../design/Mark'
import { lookOf, plain, sentence, sessionLooks } from '../design/states'
import { type Column, Table } from '../design/Table'
import { Ago } from '../design/Time'
import { More } from '../shell/ListPage'
import { UserText } from '../workspace/UserText'

/** What agents and programs asked for, and what came of it. The API looks through a part of the log for each page. */
export function Requests({ account }: { account?: string }) {
  const [outcome, setOutcome] = useState<'refused'>()
  const requests = usePages(['account-requests', account, outcome], (cursor, signal) =>
    get('/api/v1/account-requests', { params: { query: { account, outcome, limit: 50, cursor } }, signal }),
  )
  const items = requests.data ?? []
  return (
    <section className="panel" aria-label="Requests">
      <header>
        <h2 className="grow">Requests</h2>
        <label className="row small">
          <input type="checkbox" checked={outcome === 'refused'} onChange={(e) => setOutcome(e.target.checked ? 'refused' : undefined)} /> Denied
          only
        </label>
      </header>
      {requests.isPending && <p className="empty">Loading…</p>}
      {!requests.isPending && items.length === 0 && <p className="inside muted">{outcome ? 'No denied requests' : 'No requests'}{requests.hasNextPage ? ' in recent history.' : '.'}</p>}
      {items.length > 0 && <Table id={(r, n) => `${r.at}-${n}`} rows={items} columns={account ? columns.slice(1) : columns} className="rows requests" label="Request history" />}
      <More of={requests}>Search older requests</More>
    </section>
  )
}

const words: Record<string, string> = {
  'session.create': 'Start',
  'http.refused': 'API request',
  'runbook.propose': 'Propose a runbook',
  'agent.start_run': 'Start',
  'agent.undo_changes': 'Undo',
  'agent.cancel_run': 'Cancel',
  'agent.take_over_lock': 'Take over a lock',
  'agent.run_commands': 'Run',
  'agent.propose_runbook': 'Propose a runbook',
}
const wordOf = (action: string): string => words[action] ?? sentence(action.replace(/^(session|agent)\./, '').replaceAll(/[._]/g, ' '))
/** Whether it began the run that it names. */
const starts = (r: AccountCall): boolean => ['session.create', 'agent.start_run', 'agent.run_commands'].includes(r.action)

const columns: Column<AccountCall>[] = [
  {
    name: 'Requester',
    cell: (r) =>
      r.person ? (
        <>
          <UserText>{r.account}</UserText> <span className="muted">for</span> <UserText>{r.person}</UserText>
        </>
      ) : (
        <Link to="/accounts" search={{ name: r.account }}>
          {r.account}
        </Link>
      ),
  },
  {
    name: 'Request',
    cell: (r) => (
      <>
        {r.run ? (
          <Link to="/executions/$id" params={{ id: String(r.run.session_id) }} data-row className="row-link">
            {wordOf(r.action)} <UserText>{r.run.runbook_id}</UserText> for <UserText>{r.run.ticket_id}</UserText>
          </Link>
        ) : (
          <span>
            {wordOf(r.action)} {!r.person && <UserText>{r.object.replace(/^runbook:/, '')}</UserText>}
          </span>
        )}
        {r.run?.reason && starts(r) && (
          <div className="small muted">
            “<UserText>{r.run.reason}</UserText>”
          </div>
        )}
      </>
    ),
  },
  {
    name: 'Outcome',
    cell: (r) =>
      r.outcome === 'ok' ? (
        r.run && starts(r) ? <Mark look={lookOf(sessionLooks, r.run.state)} /> : 'succeeded'
      ) : (
        <>
          <Chip tone="bad" icon="failed">
            denied: {plain(r.outcome)}
          </Chip>
          {r.detail && (
            <div className="small">
              <UserText>{r.detail}</UserText>
            </div>
          )}
        </>
      ),
  },
  { name: 'Time', className: 'number desk', cell: (r) => <Ago at={r.at} /> },
]
