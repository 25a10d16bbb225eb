import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { usePages } from '../api/pages'
import { get } from '../api/request'
import { useMe } from '../api/session'
import type { Runbook } from '../api/shapes'
import { Icon } from '../design/Icon'
import { Empty } from '../design/Mark'
import { type Column, Table } from '../design/Table'
import { Ago } from '../design/Time'
import { Typed } from '../design/Typed'
import { ListPage } from '../shell/ListPage'
import { UserText } from '../workspace/UserText'
import { Retire } from './Retire'
import { RetiredBy } from './Retired'

export function RunbooksPage() {
  const [text, setText] = useState<string>()
  const [retired, setRetired] = useState(false)
  const query = { text, retired: retired || undefined }
  const runbooks = usePages(['runbooks', 'pages', query], (cursor, signal) => get('/api/v1/runbooks', { params: { query: { ...query, limit: 100, cursor } }, signal }))
  const me = useMe()
  return (
    <ListPage
      title="Runbooks"
      list={runbooks}
      tools={
        <>
          <Typed label="Title, owner or host" value={text} onChange={setText} search />
          <label className="row">
            <input type="checkbox" checked={retired} onChange={(e) => setRetired(e.target.checked)} /> Archived
          </label>
          {me.can('admin') && (
            <Link to="/runbooks/$id" params={{ id: 'rb-new' }} search={{ edit: '1' }} className="button primary">
              <Icon name="plus" /> New runbook
            </Link>
          )}
        </>
      }
      table={(items) => <Table id={(r) => r.runbook_id} rows={items} columns={columns} className="rows" />}
      empty={
        <Empty icon="runbooks" title={text ? 'No runbooks match your search' : retired ? 'No archived runbooks' : 'No runbooks yet'}>
          {!text && !retired && <p>A runbook is a YAML file that lists steps, each with its command, rollback and blast radius.</p>}
        </Empty>
      }
    />
  )
}

const columns: Column<Runbook>[] = [
  {
    name: 'Runbook',
    cell: (r) => (
      <>
        <Link to="/runbooks/$id" params={{ id: r.runbook_id }} data-row className="row-link">
          <UserText>{r.title}</UserText>
        </Link>
        <div className="faint small">
          {r.runbook_id} v{r.version}
          {r.retired && <> · <RetiredBy retired={r.retired} /></>}
        </div>
      </>
    ),
  },
  { name: 'Owner', className: 'wide', cell: (r) => r.owner && <UserText>{r.owner}</UserText> },
  { name: 'Environments', className: 'wide', cell: (r) => r.environments.join(', ') || 'all' },
  { name: 'Steps', className: 'number', cell: (r) => r.step_count },
  { name: 'Updated', className: 'number wide', cell: (r) => <><Ago at={r.updated_at} /> <span className="faint">by <UserText>{r.updated_by}</UserText></span></> },
  { name: <span className="unseen">Actions</span>, look: 'number', cell: (r) => <Actions runbook={r} /> },
]

function Actions({ runbook }: { runbook: Runbook }) {
  const me = useMe()
  return (
    <>
      {me.can('operator') && !runbook.retired && (
        <Link to="/executions/new" search={{ runbook: runbook.runbook_id }} className="button small" aria-label={`Start ${runbook.title}`}>
          Start
        </Link>
      )}{' '}
      {me.can('admin') && <Retire runbook={runbook} />}
    </>
  )
}
