import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useMemo } from 'react'
import { get } from '../api/request'
import type { RunbookStatistics, StepNumbers } from '../api/wire'
import { Chip, Empty } from '../design/Mark'
import { Plot, type Series } from '../design/Plot'
import { lookOf, sessionLooks } from '../design/states'
import { type Column, Table } from '../design/Table'
import { count, duration } from '../design/text'
import { PageProblem } from '../shell/PageProblem'
import { UserText } from '../workspace/UserText'
import { byTrouble, everyDay, successOf, varies } from './runs'

const days = 30

/** How the runs of the last month went: how many succeeded, how long they took, and which steps give trouble. */
export function Runs({ id }: { id: string }) {
  const answer = useQuery({
    queryKey: ['statistics', id],
    queryFn: ({ signal }) => get('/api/v1/runbooks/{id}/statistics', { params: { path: { id }, query: { days } }, signal }),
    staleTime: 30_000,
  })
  const statistics = answer.data
  if (answer.error && !statistics) return <PageProblem error={answer.error} reset={() => void answer.refetch()} />
  if (!statistics) return <p className="muted">Loading…</p>
  if (statistics.total.runs === 0)
    return (
      <div className="panel">
        <Empty icon="sessions" title={`No runs in the last ${days} days`}>
          <p>After this runbook has run, this tab shows its success rate and run durations, and lists steps that fail or vary in duration.</p>
        </Empty>
      </div>
    )
  return (
    <div className="stack">
      <Numbers id={id} statistics={statistics} />
      <div className="plots">
        <Durations runs={statistics.newest} />
        <Days statistics={statistics} />
      </div>
      <Steps steps={statistics.steps} />
    </div>
  )
}

function Numbers({ id, statistics: { total, complete } }: { id: string; statistics: RunbookStatistics }) {
  const success = successOf(total)
  const live = total.runs - total.completed - total.failed - total.cancelled
  return (
    <section className="panel" aria-label={`Last ${days} days`}>
      <dl className="run-numbers">
        <div>
          <dt>Runs in the last {days} days</dt>
          <dd>
            <Link to="/executions" search={{ runbook: id }}>{`${total.runs.toLocaleString('en')}${complete ? '' : '+'}`}</Link>
            {live > 0 && <span className="small muted">{live} active</span>}
          </dd>
        </div>
        <div>
          <dt>Success rate</dt>
          <dd>
            {success === null ? '–' : `${success}%`}
            {total.failed > 0 && (
              <Link to="/executions" search={{ runbook: id, state: 'failed' }} className="small">
                {total.failed.toLocaleString('en')} failed
              </Link>
            )}
          </dd>
        </div>
        <div>
          <dt>Median duration</dt>
          <dd title="From the first step to the end of the run, including time spent waiting for users">
            {total.median_ms === null ? '–' : duration(total.median_ms)}
          </dd>
        </div>
        <div>
          <dt>p95 duration</dt>
          <dd>{total.p95_ms === null ? '–' : duration(total.p95_ms)}</dd>
        </div>
      </dl>
    </section>
  )
}

const shapes = [
  { state: 'completed', shape: 'circles', tone: 'ok' },
  { state: 'failed', shape: 'crosses', tone: 'bad' },
  { state: 'cancelled', shape: 'squares', tone: 'calm' },
] as const

function Durations({ runs }: { runs: RunbookStatistics['newest'] }) {
  const plot = useMemo(() => {
    const ms = runs.map((r) => Math.max(1, r.execution_ms))
    const series: Series[] = shapes
      .filter(({ state }) => runs.some((r) => r.state === state))
      .map(({ state, ...look }) => ({ ...look, label: lookOf(sessionLooks, state).word, values: runs.map((r, n) => (r.state === state ? ms[n]! : null)) }))
    return { times: runs.map((r) => Date.parse(r.created_at) / 1000), series }
  }, [runs])
  if (runs.length === 0) return null
  const read = (at: number) => {
    const run = runs[at]!
    return `#${run.session_id}: ${duration(run.execution_ms)} (${duration(run.duration_ms)} including waits)`
  }
  return (
    <section className="panel" aria-label="Execution time">
      <header>
        <h2 className="grow">Execution time</h2>
        <span className="small muted">{runs.length === 200 ? 'last 200 runs, ' : ''}excluding waits</span>
      </header>
      <div className="inside">
        <Plot {...plot} summary={`Execution time of ${count(runs.length, 'run')}`} unit={(ms) => duration(ms).replace(/ 00[sm]$/, '')} read={read} />
      </div>
    </section>
  )
}

function Days({ statistics }: { statistics: RunbookStatistics }) {
  const plot = useMemo(() => {
    const all = everyDay(statistics, Date.now())
    const series: Series[] = [
      { label: 'All runs', shape: 'boxes', tone: 'run', values: all.map((d) => d.completed + d.failed + d.other || null) },
      { label: 'Failed', shape: 'bars', tone: 'bad', values: all.map((d) => d.failed || null) },
    ]
    return { all, times: all.map((d) => d.at / 1000), series }
  }, [statistics])
  const read = (at: number) => {
    const day = plot.all[at]!
    return `${new Date(day.at).toISOString().slice(0, 10)}: ${count(day.completed + day.failed + day.other, 'run')}, ${day.failed} failed`
  }
  return (
    <section className="panel" aria-label="Runs per day">
      <header>
        <h2 className="grow">Runs per day</h2>
        <span className="small muted">UTC</span>
      </header>
      <div className="inside">
        <Plot times={plot.times} series={plot.series} summary={`Runs per day over ${plot.all.length} days`} unit={String} scale="whole" read={read} />
      </div>
    </section>
  )
}

function Steps({ steps }: { steps: RunbookStatistics['steps'] }) {
  return (
    <section className="panel" aria-label="Steps">
      <header>
        <h2 className="grow">Steps (least reliable first)</h2>
      </header>
      <Table id={(s) => `${s.step_number} ${s.name}`} rows={byTrouble(steps)} columns={columns} />
    </section>
  )
}

const columns: Column<StepNumbers>[] = [
  {
    name: 'Step',
    look: 'step-name',
    cell: (s) => (
      <>
        <bdi>
          <UserText>{s.name}</UserText>
        </bdi>{' '}
        {varies(s) && (
          <Chip tone="wait" title="The p95 duration is at least three times the median">
            duration varies
          </Chip>
        )}
      </>
    ),
  },
  { name: 'Runs', className: 'number', cell: (s) => s.runs.toLocaleString('en') },
  {
    name: 'Failed',
    className: 'number',
    cell: (s) => (
      <>
        {s.failed > 0 ? <span className="tone-bad nowrap">{`${s.failed} (${Math.ceil((s.failed / s.runs) * 100)}%)`}</span> : '0'}
        {s.retried > 0 && <div className="small muted">{s.retried} retried</div>}
      </>
    ),
  },
  { name: 'Median', className: 'number desk', cell: (s) => (s.median_ms === null ? '–' : duration(s.median_ms)) },
  { name: 'p95', className: 'number desk', cell: (s) => (s.p95_ms === null ? '–' : duration(s.p95_ms)) },
]
