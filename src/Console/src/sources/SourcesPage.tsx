import { getRouteApi, Link, useNavigate } from '@tanstack/react-router'
import { usePages } from '../api/pages'
import { get } from '../api/request'
import { useMe } from '../api/session'
import type { Source } from '../api/shapes'
import { Chip, Empty } from '../design/Mark'
import { type Column, Table } from '../design/Table'
import { count } from '../design/text'
import { Ago } from '../design/Time'
import { Add, ListPage } from '../shell/ListPage'
import { UserText } from '../workspace/UserText'
import { SourceDetail } from './SourceDetail'
import { SourceForm } from './SourceForm'

const route = getRouteApi('/sources')

/** Repositories whose runbooks are followed; with a name in the address, one of them. */
export function SourcesPage() {
  const { name } = route.useSearch()
  return name === undefined ? <Sources /> : <SourceDetail key={name} name={name} />
}

const columns: Column<Source>[] = [
  {
    name: 'Name',
    cell: (s) => (
      <Link to="/sources" search={{ name: s.name }} data-row className="row-link">
        {s.name}
      </Link>
    ),
  },
  { name: 'URL', className: 'desk', cell: (s) => <UserText>{`${s.url} ${s.ref}`}</UserText> },
  {
    name: 'Active commit',
    cell: (s) =>
      s.state?.commit ? (
        <>
          <span className="mono">{s.state.commit.id.slice(0, 8)}</span> <UserText>{s.state.commit.subject}</UserText>
        </>
      ) : (
        <span className="muted">not synced yet</span>
      ),
  },
  {
    name: 'State',
    cell: (s) =>
      s.state?.problem ? (
        <Chip tone="bad" icon="failed" title={s.state.problem.detail}>
          {s.state.problem.commit ? 'Latest commit rejected' : 'Sync failed'}
        </Chip>
      ) : (
        <span className="muted">{count(s.state?.runbooks ?? 0, 'runbook')}</span>
      ),
  },
  { name: 'Updated', className: 'wide', look: 'muted', cell: (s) => <Ago at={s.state?.taken_at ?? s.updated_at} /> },
]

function Sources() {
  const me = useMe()
  const navigate = useNavigate()
  const sources = usePages(['sources'], (cursor, signal) => get('/api/v1/sources', { params: { query: { limit: 100, cursor } }, signal }))
  return (
    <ListPage
      title="Repositories"
      list={sources}
      tools={
        me.can('admin') && (
          <Add text="Add repository" form={(close) => <SourceForm onClose={close} onDone={(source) => void navigate({ to: '/sources', search: { name: source.name } })} />} />
        )
      }
      table={(items) => <Table kind="source" id={(s) => s.name} rows={items} columns={columns} className="rows" />}
      empty={
        <Empty icon="runbooks" title="No repositories">
          <p>Sync runbooks from a Git repository. Changes go live when merged.</p>
        </Empty>
      }
    />
  )
}
