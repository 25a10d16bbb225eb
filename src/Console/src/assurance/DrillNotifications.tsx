import { getRouteApi, Link } from '@tanstack/react-router'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { byExample, get, Problem } from '../api/request'
import { Chip, Empty, Note } from '../design/Mark'
import { lookOf, plain, sentence } from '../design/states'
import { type Column, Table } from '../design/Table'
import { Ago } from '../design/Time'
import { useActions } from './actions'
import { DrillActions } from './DrillActions'
import { audit, evidence, kinds, listReviewEvidence, reviewKind, type EvidenceRow, type Health } from './shapes'
import { levels, WorkerHealth } from './WorkerHealth'

const route = getRouteApi('/assurance')
const limit = 50

export function DrillNotifications() {
  const search = route.useSearch()
  const [offset, setOffset] = useState(0)
  const filter = {
    metadata_kind: search.kind,
    provider: search.provider,
    schedule_id: search.schedule,
    acknowledgement_state: search.state,
    connector_delivery_source: search.source,
    alert_level: search.level,
    delivery_success: search.success,
  }
  const rows = useQuery({
    queryKey: ['drills', 'rows', filter, offset],
    queryFn: () => (search.kind === reviewKind ? listReviewEvidence(filter, limit) : evidence({ ...filter, limit, offset })),
    placeholderData: keepPreviousData,
  })
  const health = useQuery({ queryKey: ['drills', 'health'], queryFn: () => byExample<Health>(get(`${audit}/worker-health`)) })
  const actions = useActions(health.data)
  if (rows.error instanceof Problem && rows.error.status === 404) return <Empty icon="assurance" title="Rollback drill evidence is not available on this instance" />
  const page = rows.data
  const isFiltered = Object.values(filter).some((v) => v !== undefined)
  // Where no drill ever was, nothing was missed.
  const isNew = page?.total === 0 && !isFiltered && !health.data?.latest_run_at
  return (
    <div className="stack">
      {health.data && !isNew && <WorkerHealth health={health.data} actions={actions} />}
      <DrillActions actions={actions} />
      {!isNew && <Filters onChange={() => setOffset(0)} />}
      {rows.error && !page && <Note tone="bad" icon="failed">{rows.error.message}</Note>}
      {page && page.items.length === 0 &&
        (isFiltered ? (
          <Empty icon="assurance" title="No evidence matches these filters">
            <Link to="/assurance" className="button">
              Clear filters
            </Link>
          </Empty>
        ) : (
          <Empty icon="assurance" title="No drills recorded yet">
            <p>A drill is a rehearsal of a rollback. This page lists drill notifications, who acknowledged them, and related audit reports.</p>
          </Empty>
        ))}
      {page && page.items.length > 0 && <Rows rows={page.items} />}
      {page && page.total > limit && (
        <div className="row">
          <button type="button" className="button small" disabled={offset === 0} onClick={() => setOffset(Math.max(0, offset - limit))}>
            Newer
          </button>
          <span className="muted small">
            {offset + 1} to {Math.min(offset + limit, page.total)} of {page.total}
          </span>
          <button type="button" className="button small" disabled={offset + limit >= page.total} onClick={() => setOffset(offset + limit)}>
            Older
          </button>
        </div>
      )}
    </div>
  )
}

const same = (...values: string[]) => Object.fromEntries(values.map((v) => [v, v]))

// Each filter's values with their words.
const choices: Record<'state' | 'source' | 'success' | 'level', { label: string; values: Record<string, string> }> = {
  state: { label: 'Acknowledgement', values: same('acknowledged', 'dismissed', 'escalated', 'resolved', 'accepted', 'deferred') },
  source: {
    label: 'Connector source',
    values: {
      go_backend_rollback_drill_notification: 'drill notification',
      go_backend_rollback_drill_acknowledgement_audit: 'acknowledgement audit',
      go_backend_rollback_drill_acknowledgement_audit_worker_health_alert: 'worker health alert',
    },
  },
  success: { label: 'Delivery', values: { true: 'delivered', false: 'failed' } },
  level: { label: 'Alert level', values: same('healthy', 'warning', 'critical') },
}

function Filters({ onChange }: { onChange: () => void }) {
  const search = route.useSearch()
  const navigate = route.useNavigate()
  const set = (change: Partial<typeof search>) => {
    onChange()
    void navigate({ search: (s) => ({ ...s, ...change }), replace: true })
  }
  const [isExpanded, setExpanded] = useState(false)
  // A filter that is in use is never hidden.
  const showsAll = isExpanded || [search.schedule, search.provider, search.state, search.source, search.success, search.level].some(Boolean)
  return (
    <div className="row wrap" role="search" aria-label="Filter evidence" onChange={() => setExpanded(showsAll)}>
      <h2 className="grow">Evidence</h2>
      <select className="input narrow" aria-label="Type" value={search.kind ?? ''} onChange={(e) => set({ kind: e.target.value || undefined })}>
        <option value="">All types</option>
        <option value={reviewKind}>Health alerts and retry decisions</option>
        {Object.entries(kinds).map(([id, name]) => (
          <option key={id} value={id}>
            {name}
          </option>
        ))}
      </select>
      {!showsAll && <button type="button" className="button" onClick={() => setExpanded(true)}>More filters</button>}
      {showsAll && (['schedule', 'provider'] as const).map((name) => (
        <input key={name} className="input narrow" type="search" aria-label={sentence(name)} placeholder={sentence(name)} value={search[name] ?? ''} onChange={(e) => set({ [name]: e.target.value || undefined })} />
      ))}
      {showsAll && Object.entries(choices).map(([name, { label, values }]) => (
        <select key={name} className="input narrow" aria-label={label} value={search[name as keyof typeof choices] ?? ''} onChange={(e) => set({ [name]: e.target.value || undefined })}>
          <option value="">{label}: all</option>
          {Object.entries(values).map(([value, word]) => (
            <option key={value} value={value}>
              {word}
            </option>
          ))}
        </select>
      ))}
    </div>
  )
}

function Rows({ rows }: { rows: EvidenceRow[] }) {
  const [open, setOpen] = useState<string>()
  const idOf = (row: EvidenceRow) => `${row.session_id}-${rows.indexOf(row)}`
  const columns: Column<EvidenceRow>[] = [
    { name: 'Time', cell: (r) => <Ago at={r.created_at} /> },
    {
      name: 'Event',
      look: 'free-text',
      cell: (r) => (
        <>
          {nameKind(r.metadata_kind)} <span className="muted small">{describeRow(r)}</span>
          {open === idOf(r) && <pre className="command json" tabIndex={0}>{JSON.stringify(r, null, 2)}</pre>}
        </>
      ),
    },
    { name: 'State', cell: (r) => <State row={r} /> },
    {
      name: 'Record',
      cell: (r) => (
        <button type="button" className="link small" aria-expanded={open === idOf(r)} onClick={() => setOpen(open === idOf(r) ? undefined : idOf(r))}>
          {open === idOf(r) ? 'Hide' : 'Show'}
        </button>
      ),
    },
  ]
  return <Table label="Evidence" id={idOf} rows={rows} columns={columns} className="drill-evidence" />
}

const nameKind = (kind: string) => kinds[kind] ?? sentence(kind.replace('go-backend-rollback-drill-', '').replaceAll('-', ' '))

/** For a delivery, says what was sent and to which connectors. */
function describeRow(row: EvidenceRow): string {
  const sent = choices.source.values[String(row['connector_delivery_source'])]
  const delivery = sent && Array.isArray(row['providers']) ? `${sent} to ${row['providers'].join(', ')}` : sent
  return [delivery, row['schedule_id'], row['provider'], row['signer']].filter((value) => typeof value === 'string' && value !== '').join(' · ')
}

function State({ row }: { row: EvidenceRow }) {
  const level = row['alert_level']
  if (typeof level === 'string') return <Chip tone={lookOf(levels, level).tone}>{level}</Chip>
  const success = row['delivery_success'] ?? row['success']
  if (typeof success === 'boolean') return success ? <Chip tone="ok">delivered</Chip> : <Chip tone="bad">failed</Chip>
  const state = row['acknowledgement_state']
  return typeof state === 'string' ? <Chip tone={state === 'escalated' ? 'wait' : 'calm'}>{plain(state)}</Chip> : null
}
