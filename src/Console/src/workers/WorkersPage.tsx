import { useQueryClient } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useSessions, useWorkers } from '../api/queries'
import { post } from '../api/request'
import { useMe } from '../api/session'
import type { Session, Worker } from '../api/shapes'
import type { AssignmentFailure } from '../api/wire'
import { Empty, Mark, Note } from '../design/Mark'
import { lookOf, plain, sentence, workerLooks } from '../design/states'
import { count } from '../design/text'
import { Ago } from '../design/Time'
import { formatProfile, formatRunName, formatRunTitle } from '../executions/profiles'
import { confirm } from '../shell/confirm'
import { Add } from '../shell/ListPage'
import { PageProblem } from '../shell/PageProblem'
import { UserText } from '../workspace/UserText'
import { EnrollDialog } from './EnrollDialog'
import { LastDay, useWorkerHistory } from './LastDay'
import './workers.css'

/** Who can run steps: health with its reason, load, and what each holds. */
export function WorkersPage() {
  const me = useMe()
  const workers = useWorkers()
  const history = useWorkerHistory().data
  const running = useSessions({ state: 'executing' }).data ?? []
  const items = workers.data?.items ?? []
  const room = items.filter((w) => ['idle', 'assigned', 'executing'].includes(w.state)).reduce((sum, w) => sum + Math.max(0, w.max_concurrency - taken(w)), 0)
  if (workers.error && !workers.data) return <PageProblem error={workers.error} reset={() => void workers.refetch()} />
  return (
    <div className="page">
      <div className="page-title">
        <h1>Workers</h1>
        {items.length > 0 && <span className="muted">{count(room, 'free slot')}</span>}
        {me.can('admin') && <Add text="Enroll worker" form={(close) => <EnrollDialog registered={items.map((w) => w.worker_id)} onClose={close} />} />}
      </div>
      {items.length === 0 && !workers.isPending && (
        <div className="panel">
          <Empty icon="workers" title="No workers registered">
            <p>
              Runs stay queued until a worker registers. An admin can enroll one on this page.
            </p>
          </Empty>
        </div>
      )}
      {history && history.samples.length > 1 && <LastDay history={history} />}
      <div className="worker-grid">
        {items.map((w) => (
          <Card key={w.worker_id} worker={w} running={running.filter((s) => s.worker_id === w.worker_id)} failure={history?.failures.find((f) => f.worker_id === w.worker_id)} />
        ))}
      </div>
    </div>
  )
}

interface CardProps {
  worker: Worker
  running: Session[]
  failure: AssignmentFailure | undefined
}

function Card({ worker, running, failure }: CardProps) {
  return (
    <article className="panel worker" data-worker={worker.worker_id}>
      <header>
        <h2 className="grow clip" title={worker.worker_id}>
          {worker.worker_id}
        </h2>
        <Mark look={lookOf(workerLooks, worker.state)} chip />
      </header>
      <div className="inside stack">
        {worker.reason && <p className="muted">{plain(worker.reason)}</p>}
        {worker.preset_problem && <Note tone="wait">{worker.preset_problem}</Note>}
        {worker.sandbox_problem && <Note tone="wait">{worker.sandbox_problem}</Note>}
        <Load worker={worker} />
        <Running worker={worker} running={running} />
        <dl className="facts">
          <dt>Heartbeat</dt>
          <dd>
            <Ago at={worker.last_heartbeat_at} />
            {worker.round_trip_ms != null && <span className="faint"> · Latency {worker.round_trip_ms} ms</span>}
          </dd>
          <dt>Last failed assignment</dt>
          <dd>{failure ? <Failure failure={failure} /> : <span className="muted">none in the last 24 hours</span>}</dd>
          <dt>Environments</dt>
          <dd>{worker.environments.join(', ')}</dd>
          <dt>Capabilities</dt>
          <dd>
            <details>
              <summary>{worker.capabilities.length} in total</summary>
              {worker.capabilities.join(', ')}
            </details>
          </dd>
          <dt>Network segment</dt>
          <dd>{worker.network_segment}</dd>
          <dt>Sandbox</dt>
          <dd>{worker.sandbox.map(formatProfile).join(', ') || 'none'}</dd>
          <dt>Version</dt>
          <dd>{worker.version ?? 'unknown'}</dd>
        </dl>
        <div className="row">
          <Link to="/executions" search={{ worker: worker.worker_id }} className="button small">
            View runs
          </Link>
          {worker.state === 'offline' ? <Unregister worker={worker} /> : <Drain worker={worker} />}
        </div>
      </div>
    </article>
  )
}

/** The sessions whose steps it executes now, and the others that it holds. */
function Running({ worker, running }: { worker: Worker; running: Session[] }) {
  const others = worker.sessions.filter((id) => !running.some((r) => r.session_id === id))
  if (worker.sessions.length === 0) return <p className="muted small">No active runs</p>
  return (
    <ul className="worker-runs">
      {running.slice(0, mostShown).map((r) => (
        <li key={r.session_id} className="clip">
          <Link to="/executions/$id" params={{ id: String(r.session_id) }}>
            <bdi>
              <UserText>{formatRunName(r)}</UserText>
            </bdi>
          </Link>{' '}
          <bdi className="muted">
            <UserText>{formatRunTitle(r)}</UserText>
          </bdi>
        </li>
      ))}
      {others.length > 0 && (
        <li className="row wrap small">
          Also assigned:{' '}
          {others.slice(0, mostShown).map((id) => (
            <Link key={id} to="/executions/$id" params={{ id: String(id) }}>
              #{id}
            </Link>
          ))}
          {others.length > mostShown && <span className="muted">and {others.length - mostShown} more</span>}
        </li>
      )}
    </ul>
  )
}

function Failure({ failure }: { failure: NonNullable<CardProps['failure']> }) {
  return (
    <>
      {sentence(failure.reason)}, <Ago at={failure.at} />:{' '}
      <Link to="/executions/$id" params={{ id: String(failure.session_id) }}>
        #{failure.session_id}
      </Link>
    </>
  )
}

const mostShown = 8

/** Sessions that wait for a person take no place. */
const taken = (worker: Worker) => worker.current_load - worker.waiting

function Load({ worker }: { worker: Worker }) {
  return (
    <div className="load">
      <div className="row small">
        <span className="grow muted">Load</span>
        <span>
          {taken(worker)} of {worker.max_concurrency} slots
          {worker.waiting > 0 && <span className="muted">, {worker.waiting} waiting for a user</span>}
        </span>
      </div>
      <meter min={0} max={worker.max_concurrency} value={taken(worker)} aria-label={`Load ${taken(worker)} of ${worker.max_concurrency}`} />
    </div>
  )
}

/** For a worker that is gone: its card goes too, and another machine may have its name. */
function Unregister({ worker }: { worker: Worker }) {
  const me = useMe()
  const queries = useQueryClient()
  if (!me.can('admin')) return null
  const run = async (reason: string) => {
    await post('/api/v1/workers/{id}/unregister', { params: { path: { id: worker.worker_id } }, body: { reason } })
    await queries.invalidateQueries({ queryKey: ['workers'] })
  }
  const effect = 'The worker is removed, and its name can be reused with another key. It stays out until it joins with a new token.'
  return (
    <button type="button" className="button small" onClick={() => confirm({ title: `Unregister ${worker.worker_id}?`, effect, verb: 'Unregister', run })}>
      Unregister
    </button>
  )
}

function Drain({ worker }: { worker: Worker }) {
  const me = useMe()
  const queries = useQueryClient()
  if (!me.can('admin')) return null
  const draining = worker.state === 'draining'
  const change = async (reason: string) => {
    await post(draining ? '/api/v1/workers/{id}/undrain' : '/api/v1/workers/{id}/drain', { params: { path: { id: worker.worker_id } }, body: { reason } })
    await queries.invalidateQueries({ queryKey: ['workers'] })
  }
  return (
    <button
      type="button"
      className="button small"
      onClick={() =>
        confirm(
          draining
            ? { title: `Stop draining ${worker.worker_id}?`, effect: 'The worker can be assigned new runs immediately.', verb: 'Stop draining', run: change }
            : { title: `Drain ${worker.worker_id}?`, effect: `The worker finishes its current runs (${worker.current_load}) and accepts no new ones.`, verb: 'Drain', run: change },
        )
      }
    >
      {draining ? 'Stop draining' : 'Drain'}
    </button>
  )
}
