import { useInfiniteQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'
import { get, getFile } from '../api/request'
import type { AuditEntry } from '../api/shapes'
import type { AuditEntryPage } from '../api/wire'
import { Icon } from '../design/Icon'
import { Chip, Empty, WrongNote } from '../design/Mark'
import { plain } from '../design/states'
import { type Column, Table } from '../design/Table'
import { count } from '../design/text'
import { Typed } from '../design/Typed'
import { formatPerson } from '../people/names'
import { More } from '../shell/ListPage'
import { PageProblem } from '../shell/PageProblem'
import { useSaving } from '../shell/save'
import { UserText } from '../workspace/UserText'
import { Day } from './Day'
import { dayStart, stamp, zone } from './entries'
import { type Action, groupActions } from './groups'
import { describeAction, describeObject, toStoredAction, toStoredObject } from './actions'

const route = getRouteApi('/audit')

// The API looks through a bounded part of the log for each page; one press goes on so many times until something is found.
const mostTries = 20

/** What the address says, as the API takes it. */
function useFilter() {
  const { text, actor, action, object, outcome, from, to } = route.useSearch()
  return { text: toStoredObject(toStoredAction(text)), actor, action: toStoredAction(action), object: toStoredObject(object), outcome, since: dayStart(from), until: dayStart(to, 1) }
}

type Filter = ReturnType<typeof useFilter>

async function findPage(filter: Filter, cursor: string | undefined, signal: AbortSignal): Promise<AuditEntryPage> {
  for (let tries = 1; ; tries++) {
    const page = await get('/api/v1/audit', { params: { query: { ...filter, limit: 100, cursor } }, signal })
    if (page.items.length > 0 || page.next_cursor === null || tries === mostTries) return page
    cursor = page.next_cursor
  }
}

const useAudit = (filter: Filter) =>
  useInfiniteQuery({
    queryKey: ['audit', filter],
    queryFn: ({ pageParam, signal }) => findPage(filter, pageParam, signal),
    initialPageParam: undefined as string | undefined,
    getNextPageParam: (last) => last.next_cursor,
  })

/** Who did what, newest first. The API searches the whole log. */
export function Log() {
  const filter = useFilter()
  const audit = useAudit(filter)
  const entries = audit.data?.pages.flatMap((p) => p.items) ?? []
  const isFiltered = Object.values(filter).some((value) => value !== undefined)
  if (audit.error && !audit.data) return <PageProblem error={audit.error} reset={() => void audit.refetch()} />
  return (
    <>
      <Filters />
      <div className="row wrap">
        <span className="muted grow" role="status">
          {audit.isPending ? 'Searching…' : `${count(entries.length, 'entry', 'entries')}${audit.hasNextPage ? ' (more available)' : ''}`}
        </span>
        <Download filter={filter} isEmpty={entries.length === 0} />
      </div>
      <section className="panel" aria-label="Entries">
        {audit.isPending && <p className="empty">Loading…</p>}
        {entries.length > 0 && <Table label="Audit entries" id={({ entry }, n) => `${entry.at}-${n}`} rows={groupActions(entries)} columns={columns} className="audit-table" />}
        {!audit.isPending && entries.length === 0 && (
          <Empty icon="audit" title={isFiltered ? 'No matching entries' : 'No audit entries yet'}>
            {audit.hasNextPage && <p>Older entries have not been searched yet.</p>}
          </Empty>
        )}
      </section>
      <More of={audit}>{isFiltered ? 'Search older entries' : 'Load older entries'}</More>
    </>
  )
}

function Filters() {
  const search = route.useSearch()
  const navigate = route.useNavigate()
  const set = (change: Partial<typeof search>) => void navigate({ search: (s) => ({ ...s, ...change }), replace: true })
  return (
    <div className="row wrap audit-filters">
      <Typed label="Search all fields" search value={search.text} onChange={(text) => set({ text })} />
      <Typed label="Actor" hint="Full name, or a prefix followed by *" value={search.actor} onChange={(actor) => set({ actor })} />
      <Typed label="Action" hint="For example, Policy: accept. Use session.* for all actions on runs." value={search.action} onChange={(action) => set({ action })} />
      <Typed label="Object" hint="For example, Run 12 or host:web-1" value={search.object} onChange={(object) => set({ object })} />
      <Day label="From" value={search.from} max={search.to} onChange={(from) => set({ from })} />
      <Day label="To" value={search.to} min={search.from} onChange={(to) => set({ to })} />
      <button
        type="button"
        className="button"
        aria-pressed={search.outcome === 'refused'}
        onClick={() => set({ outcome: search.outcome === 'refused' ? undefined : 'refused' })}
      >
        Denied only
      </button>
    </div>
  )
}

/** Every entry that passes the filter, also those that are not on the page yet. */
function Download({ filter, isEmpty }: { filter: Filter; isEmpty: boolean }) {
  const saving = useSaving('cavra-audit.csv', () => getFile('/api/v1/audit/csv', { params: { query: filter } }))
  return (
    <>
      <WrongNote>{saving.error?.message}</WrongNote>
      <button type="button" className="button" disabled={saving.isPending || isEmpty} onClick={() => saving.mutate()}>
        <Icon name="download" size={14} /> {saving.isPending ? 'Preparing…' : 'Download as CSV'}
      </button>
    </>
  )
}

/** What the action was about. The state changes of a run are shown only on request. */
function Subject({ action: { entry, rows } }: { action: Action<AuditEntry> }) {
  const detail = rows.length === 0 && entry.detail
  return (
    <>
      <span title={entry.object}>
        <UserText>{[describeObject(entry.object), entry.run_summary].filter(Boolean).join(': ')}</UserText>
      </span>
      {detail && (
        <div className="muted small">
          <UserText>{detail}</UserText>
        </div>
      )}
      {rows.length > 0 && (
        <details className="muted small">
          <summary>{count(rows.length + 1, 'entry', 'entries')}</summary>
          {[entry, ...rows].map((row, n) => (
            <div key={n}>
              <UserText>{[stamp(row.at), row.actor, row.action, row.detail].filter(Boolean).join(' ')}</UserText>
            </div>
          ))}
        </details>
      )}
    </>
  )
}

const columns: Column<Action<AuditEntry>>[] = [
  {
    name: `Time (${zone})`,
    look: 'audit-time',
    cell: ({ entry: e }) => (
      <time dateTime={e.at} title={e.at}>
        {stamp(e.at)}
      </time>
    ),
  },
  { name: 'Actor', cell: ({ entry: e }) => <span title={e.actor}><UserText>{formatPerson(e.actor, e.actor_name)}</UserText></span> },
  { name: 'Action', cell: ({ entry: e }) => <span title={e.action}>{describeAction(e.action)}</span> },
  { name: 'Object', look: 'mono', cell: (action) => <Subject action={action} /> },
  { name: 'Outcome', cell: ({ entry: e }) => (e.outcome === 'ok' ? <span className="muted">ok</span> : <Chip tone="bad">{plain(e.outcome)}</Chip>) },
  { name: 'IP address', className: 'audit-address', look: 'mono faint small', cell: ({ entry: e }) => <span title={e.trace_id ? `trace ${e.trace_id}` : undefined}>{e.ip}</span> },
]
