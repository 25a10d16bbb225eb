import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useCommands } from '../api/commands'
import { usePaused } from '../api/queries'
import { useMe } from '../api/session'
import type { Session, Source, Why } from '../api/shapes'
import { Chip } from '../design/Mark'
import { isWaitingForLock } from '../design/states'
import { Ago } from '../design/Time'
import { formatRunName } from '../executions/profiles'
import { confirm } from '../shell/confirm'
import { actionsOf } from '../workspace/runActions'
import { PausedBy } from '../workspace/PausedBy'
import { UserText } from '../workspace/UserText'
import { Holder, OpenHolder } from '../workspace/Holder'
import { causeOf } from './attention'
import { Part, Pressed, RunLine } from './Line'
import { pausedQuery } from './useBoard'

const most = 10

interface Props {
  runs: readonly Session[]
  whys: ReadonlyMap<number, Why>
  /** Repositories whose newest commit is not in force. */
  sources: readonly Source[]
}

/** What does not go on by itself, each with its cause. */
export function Stuck({ runs, whys, sources }: Props) {
  return (
    <Part
      title="Blocked"
      count={runs.length + sources.length}
      tools={
        runs.length > most && (
          <Link to="/executions" search={{ state: runs.at(-1)!.state }} className="small">
            All runs
          </Link>
        )
      }
    >
      {runs.slice(0, most).map((r) => (r.state === 'paused' ? <PausedLine key={r.session_id} run={r} /> : <WaitingLine key={r.session_id} run={r} why={whys.get(r.session_id)} />))}
      {sources.map((s) => (
        <SourceLine key={s.name} source={s} />
      ))}
    </Part>
  )
}

function SourceLine({ source: { name, state } }: { source: Source }) {
  const problem = state!.problem!
  return (
    <li className="line">
      <Chip tone="bad" icon="failed">
        repository
      </Chip>
      <Link to="/sources" search={{ name }} data-row className="line-name clip">
        <UserText>{name}</UserText>
      </Link>
      <span className="line-about">
        <span className="line-title clip">{problem.commit ? `Commit ${problem.commit.id.slice(0, 8)} was rejected` : 'Repository sync failed'}</span>
        <span className="line-cause tone-bad">
          <UserText>{problem.files[0] ? `${problem.files[0].path}:${problem.files[0].line}: ${problem.files[0].message}` : problem.detail}</UserText>
        </span>
      </span>
      <span className="line-when">
        <Ago at={problem.since} />
      </span>
      <span className="line-action">
        <Pressed>View</Pressed>
      </span>
    </li>
  )
}

function PausedLine({ run }: { run: Session }) {
  const me = useMe()
  const paused = usePaused(run).data
  return (
    <RunLine
      run={run}
      when={<Ago at={paused?.at ?? run.created_at} />}
      action={me.can('operator') && <Next run={run} />}
    >
      {run.failure ? (
        <span className="line-cause tone-bad">
          <UserText>{causeOf(run)}</UserText>
        </span>
      ) : (
        <span className="line-cause tone-hold">
          <PausedBy session={run} />
        </span>
      )}
    </RunLine>
  )
}

/** What to do next, which depends on the run's steps. It is asked about here, without a way to the run's page. */
function Next({ run }: { run: Session }) {
  const whole = useQuery(pausedQuery(run)).data
  const { next } = actionsOf(whole ?? run, useCommands())
  if (!whole) return null
  return (
    next && (
      <button type="button" className="button small" aria-label={`${next.word}: ${formatRunName(run)}`} onClick={() => confirm({ ...next.ask, title: `${formatRunName(run)}: ${next.ask.title}` })}>
        {next.word}
      </button>
    )
  )
}

function WaitingLine({ run, why }: { run: Session; why: Why | undefined }) {
  const lock = why?.locks[0]
  return (
    <RunLine
      run={run}
      when={<Ago at={run.created_at} />}
      action={
        lock ? (
          <OpenHolder lock={lock} />
        ) : (
          <Link to="/workers" className="button small">
            View workers
          </Link>
        )
      }
    >
      <span className="line-cause tone-hold">{lock ? <Holder lock={lock} /> : isWaitingForLock(run) ? 'Waiting for a lock' : reasonOf(why)}</span>
    </RunLine>
  )
}

/** Why no worker takes it: what most of them say. */
function reasonOf(why: Why | undefined): string {
  if (!why) return 'Waiting for a worker'
  const said = why.workers.filter((w) => !w.fits).map((w) => `${w.worker_id} ${w.detail ?? w.rule ?? w.state}`)
  if (said.length === 0) return why.workers.length === 0 ? 'No registered worker can take this run' : `Waiting for ${why.waiting_for}`
  return `No worker is available: ${said[0]}${said.length > 1 ? `, and ${said.length - 1} more` : ''}`
}
