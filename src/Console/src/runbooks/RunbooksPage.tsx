import { keepPreviousData, useInfiniteQuery } from '@tanstack/react-query'
import { getRouteApi, Link } from '@tanstack/react-router'
import { useCanEditRunbook } from '../access/useAccess'
import { get } from '../api/request'
import { useMe } from '../api/session'
import type { Runbook } from '../api/shapes'
import type { CatalogFacet, CatalogItem, RunbookActivity } from '../api/wire'
import { Icon } from '../design/Icon'
import { Empty, Mark } from '../design/Mark'
import { lookOf, sessionLooks } from '../design/states'
import { type Column, Table } from '../design/Table'
import { count } from '../design/text'
import { Ago } from '../design/Time'
import { Typed } from '../design/Typed'
import { More } from '../shell/ListPage'
import { PageProblem } from '../shell/PageProblem'
import { UserText } from '../workspace/UserText'
import { Retire } from './Retire'
import { RetiredBy } from './Retired'

const route = getRouteApi('/runbooks')

export function RunbooksPage() {
  const filter = route.useSearch()
  const navigate = route.useNavigate()
  const set = (change: Partial<typeof filter>) => void navigate({ search: (s) => ({ ...s, ...change }), replace: true })
  const { text, tag, owner, folder, archived } = filter
  const query = { text, tag, owner, folder, retired: !!archived || undefined }
  const catalog = useInfiniteQuery({
    queryKey: ['runbooks', 'catalog', query],
    queryFn: ({ pageParam, signal }) => get('/api/v1/runbook-catalog', { params: { query: { ...query, limit: 50, cursor: pageParam } }, signal }),
    initialPageParam: undefined as string | undefined,
    getNextPageParam: (last) => last.next_cursor,
    placeholderData: keepPreviousData,
  })
  const canEdit = useCanEditRunbook()
  if (catalog.error && !catalog.data) return <PageProblem error={catalog.error} reset={() => void catalog.refetch()} />
  const first = catalog.data?.pages[0]
  const items = catalog.data?.pages.flatMap((page) => page.items) ?? []
  const isFiltered = !!(text ?? tag ?? owner ?? folder)
  return (
    <div className="page">
      <div className="page-title">
        <h1>Runbooks</h1>
        {canEdit && (
          <Link to="/runbooks/$id" params={{ id: 'rb-new' }} search={{ edit: 'new' }} className="button primary">
            <Icon name="plus" /> New runbook
          </Link>
        )}
      </div>
      <div className="row wrap catalog-filters">
        <Typed label="Search runbooks" hint="Searches titles, tags, owners, descriptions, steps and hosts" value={text} onChange={(text) => set({ text })} search />
        <Facet label="Tag" facets={first?.tags} value={tag} onChange={(tag) => set({ tag })} />
        <Facet label="Folder" facets={first?.folders} value={folder} onChange={(folder) => set({ folder })} />
        <Facet label="Owner" facets={first?.owners} value={owner} onChange={(owner) => set({ owner })} />
        <label className="row">
          <input type="checkbox" checked={!!archived} onChange={(e) => set({ archived: e.target.checked ? '1' : undefined })} /> Archived
        </label>
        {first && <span className="muted catalog-total">{count(first.total, 'runbook')}</span>}
      </div>
      <section className="panel" aria-label="Runbooks">
        {!first ? (
          <p className="empty">Loading…</p>
        ) : items.length > 0 ? (
          <Table kind="runbook" id={(item) => item.runbook.runbook_id} rows={items} columns={columns} className="rows" />
        ) : (
          <Empty icon="runbooks" title={isFiltered ? 'No runbooks match your search' : archived ? 'No archived runbooks' : 'No runbooks yet'}>
            {!isFiltered && !archived && <p>A runbook is a YAML file that lists steps, each with its command, rollback and blast radius.</p>}
          </Empty>
        )}
      </section>
      <More of={catalog} />
    </div>
  )
}

function Facet({ label, facets = [], value, onChange }: { label: string; facets: readonly CatalogFacet[] | undefined; value: string | undefined; onChange: (value: string | undefined) => void }) {
  const options = value && !facets.some((facet) => facet.value === value) ? [{ value, count: 0 }, ...facets] : facets
  if (options.length === 0) return null
  return (
    <select className="input narrow" aria-label={label} value={value ?? ''} onChange={(e) => onChange(e.target.value || undefined)}>
      <option value="">All {label.toLowerCase()}s</option>
      {options.map((option) => (
        <option key={option.value} value={option.value}>
          {option.value} ({option.count})
        </option>
      ))}
    </select>
  )
}

const LastRun = ({ activity }: { activity: RunbookActivity }) => (
  <Link to="/executions/$id" params={{ id: String(activity.last_session_id) }} className="last-result">
    <Mark look={lookOf(sessionLooks, activity.last_state)} />
    <span className="small faint">
      <Ago at={activity.last_requested_at} />
    </span>
  </Link>
)

function SuccessRate({ activity: { completed, failed } }: { activity: RunbookActivity }) {
  const total = completed + failed
  if (total === 0) return null
  return (
    <span className="nowrap" title="Success rate over the last 20 runs, counting only completed and failed runs">
      {Math.round((100 * completed) / total)}% <span className="small faint">of {total}</span>
    </span>
  )
}

const columns: Column<CatalogItem>[] = [
  {
    name: 'Runbook',
    cell: ({ runbook: r }) => (
      <>
        <Link to="/runbooks/$id" params={{ id: r.runbook_id }} data-row className="row-link">
          <UserText>{r.title}</UserText>
        </Link>
        <div className="faint small row wrap catalog-tags">
          <span>
            {r.runbook_id} v{r.version}
            {r.retired && <> · <RetiredBy retired={r.retired} /></>}
          </span>
          {r.tags?.map((tag) => (
            <Link key={tag} to="/runbooks" search={{ tag }} className="chip">
              {tag}
            </Link>
          ))}
        </div>
      </>
    ),
  },
  { name: 'Owner', className: 'wide', cell: ({ runbook: r }) => r.owner && <UserText>{r.owner}</UserText> },
  { name: 'Environments', className: 'wide', cell: ({ runbook: r }) => (r.environments.length % 3 === 0 ? 'all' : r.environments.join(', ')) },
  { name: 'Last run', className: 'desk', cell: ({ activity }) => (activity ? <LastRun activity={activity} /> : <span className="faint">never</span>) },
  { name: 'Success rate', className: 'number wide', cell: ({ activity }) => activity && <SuccessRate activity={activity} /> },
  { name: <span className="unseen">Actions</span>, look: 'number', cell: ({ runbook }) => <Actions runbook={runbook} /> },
]

function Actions({ runbook }: { runbook: Runbook }) {
  const me = useMe()
  const canEdit = useCanEditRunbook(runbook.runbook_id)
  if (runbook.retired) return canEdit && <Retire runbook={runbook} />
  return (
    me.can('operator') && (
      <Link to="/executions/new" search={{ runbook: runbook.runbook_id }} className="button small" aria-label={`Start ${runbook.title}`}>
        Start
      </Link>
    )
  )
}
