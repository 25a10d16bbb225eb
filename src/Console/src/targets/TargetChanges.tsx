import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { briefList } from '../api/brief'
import { usePages } from '../api/pages'
import { get } from '../api/request'
import type { Session } from '../api/shapes'
import { WrongNote } from '../design/Mark'
import { Panel } from '../design/Panel'
import { type Column, Table } from '../design/Table'
import { Ago } from '../design/Time'
import { formatRunName, formatRunTitle } from '../executions/profiles'
import { RunState } from '../executions/RunState'
import { More } from '../shell/ListPage'
import { Asker } from '../workspace/Asker'
import { UserText } from '../workspace/UserText'
import type { TargetReference } from './kind'
import { toRunFilter } from './reference'
import './targets.css'

/** The runs that changed a target, or asked to. */
export function TargetChanges({ kind, name }: TargetReference): ReactNode {
  const filter = toRunFilter({ kind, name })
  const runs = usePages(['sessions', 'changes', kind, name], (cursor, signal) =>
    get('/api/v1/executions', { params: { query: { ...filter, changes: true, limit: 10, cursor, ...briefList } }, signal }),
  )
  const items = runs.isPlaceholderData ? undefined : runs.data
  return (
    <Panel title="Changes">
      <WrongNote>{runs.error?.message}</WrongNote>
      {!items && !runs.error && <p className="empty">Loading…</p>}
      {items?.length === 0 && <p className="inside muted">{runs.hasNextPage ? 'No recent changes.' : 'No changes.'}</p>}
      {!!items?.length && <Table id={(run) => run.session_id} rows={items} columns={columns} className="rows" label={`Changes to this ${kind}`} />}
      <More of={runs}>Show older changes</More>
    </Panel>
  )
}

const columns: Column<Session>[] = [
  { name: 'State', className: 'state', cell: (run) => <RunState run={run} /> },
  {
    name: 'Change',
    cell: (run) => (
      <>
        <Link to="/executions/$id" params={{ id: String(run.session_id) }} data-row className="row-link">
          <UserText>{formatRunTitle(run)}</UserText>
        </Link>
        <div className="small muted change-context">
          <UserText>{formatRunName(run)}</UserText>
          {run.origin?.reason && <> · <UserText>{run.origin.reason}</UserText></>}
        </div>
        <div className="small muted telephone"><Ago at={run.created_at} /></div>
      </>
    ),
  },
  { name: 'Started by', className: 'desk', cell: (run) => <Asker session={run} /> },
  { name: 'Time', className: 'number desk', cell: (run) => <Ago at={run.created_at} /> },
]
