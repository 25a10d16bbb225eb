import { useQuery } from '@tanstack/react-query'
import { getRouteApi, Link } from '@tanstack/react-router'
import { useState } from 'react'
import { countSteps } from '../../api/brief'
import { useRunbook, useSessions } from '../../api/queries'
import type { Session } from '../../api/shapes'
import { Empty, Mark } from '../../design/Mark'
import { outcomeLook } from '../../design/outcomes'
import { lookOf, sessionLooks } from '../../design/states'
import { count } from '../../design/text'
import { Ago } from '../../design/Time'
import { PageProblem } from '../../shell/PageProblem'
import { Took } from '../../workspace/Took'
import { UserText } from '../../workspace/UserText'
import { formatRunName, isGeneratedTicket } from '../profiles'
import { factsOf, inputPairs, split, stepPairs, stepText, type Pair, type StepPair } from './differences'
import { Lines } from './Lines'
import { mostOutput, mostSteps, outputPairs } from './outputs'
import { initialStepCount, useComparedRun } from './useComparedRun'
import './compare.css'

const route = getRouteApi('/executions/compare')

/** Two runs side by side: what was different, and folded what was not. */
export function ComparePage() {
  const { a, b } = route.useSearch()
  // The pair of runs for which the user asked to compare all steps.
  const [expandedPair, setExpandedPair] = useState<string>()
  const pair = `${a}-${b}`
  const [one, other] = [useComparedRun(a, expandedPair === pair), useComparedRun(b, expandedPair === pair)]
  const problem = one.error ?? other.error
  if (problem) return <PageProblem error={problem} reset={() => void Promise.all([one.refetch(), other.refetch()])} />
  return (
    <div className="page compare">
      <div className="page-title">
        <h1>Compare runs</h1>
      </div>
      <div className="compare-runs">
        <Run which="a" id={a} run={one.data} like={other.data} />
        <Run which="b" id={b} run={other.data} like={one.data} />
      </div>
      {a === undefined || b === undefined ? (
        <Empty icon="sessions" title="Select two runs">
          <p>You can also select Compare on a run’s page to compare it with the runbook’s last completed run.</p>
        </Empty>
      ) : (
        one.data?.session_id === a && other.data?.session_id === b && <Differences key={pair} a={one.data} b={other.data} isExpanded={expandedPair === pair} onExpand={() => setExpandedPair(pair)} />
      )}
    </div>
  )
}

/** One of the two, and others of the same runbook to take instead. */
function Run({ which, id, run, like }: { which: 'a' | 'b'; id: number | undefined; run: Session | undefined; like: Session | undefined }) {
  const navigate = route.useNavigate()
  const runbook = (run ?? like)?.runbook_id
  const others = useSessions({ runbook_id: runbook }).data ?? []
  return (
    <section className="panel compare-run" aria-label={which === 'a' ? 'First run' : 'Second run'}>
      <select
        className="input"
        aria-label={which === 'a' ? 'First run' : 'Second run'}
        value={id ?? ''}
        onChange={(e) => void navigate({ search: (s) => ({ ...s, [which]: Number(e.target.value) || undefined }), replace: true })}
      >
        {id === undefined && <option value="">Select a run</option>}
        {id !== undefined && !others.some((s) => s.session_id === id) && <option value={id}>#{id}</option>}
        {others.map((s) => (
          <option key={s.session_id} value={s.session_id}>
            #{s.session_id}{!isGeneratedTicket(s.ticket_id) && ` ${s.ticket_id}`}, {lookOf(sessionLooks, s.state).word.toLowerCase()}
          </option>
        ))}
      </select>
      {run && (
        <div className="row wrap">
          <Mark look={outcomeLook(run) ?? lookOf(sessionLooks, run.state)} />
          <Link to="/executions/$id" params={{ id: String(run.session_id) }}>
            <UserText>{formatRunName(run)}</UserText>
          </Link>
          <span className="muted small">
            <Ago at={run.created_at} />, took <Took session={run} />
          </span>
        </div>
      )}
    </section>
  )
}

function Differences({ a, b, isExpanded, onExpand }: { a: Session; b: Session; isExpanded: boolean; onExpand: () => void }) {
  const isPartial = [a, b].some((run) => run.steps.length < countSteps(run))
  const steps = stepPairs(a, b).slice(0, isPartial ? initialStepCount : undefined)
  const [changed, same] = [steps.filter((s) => s.different), steps.filter((s) => !s.different)]
  return (
    <>
      <Pairs title="Inputs" pairs={inputPairs(a, b)} a={a} b={b} />
      <Source a={a} b={b} />
      <section className="panel" aria-label="Steps">
        <header>
          <h2>Steps</h2>
        </header>
        {isPartial && (
          <p className="inside">
            Only the first {initialStepCount} steps are compared.{' '}
            <button type="button" className="link" disabled={isExpanded} onClick={onExpand}>
              {isExpanded ? 'Loading…' : `Compare all ${count(Math.max(countSteps(a), countSteps(b)), 'step')}`}
            </button>
          </p>
        )}
        {changed.length > 0 && <Steps steps={changed} a={a} b={b} />}
        {same.length > 0 && (
          <details className="inside">
            <summary className="muted">{count(same.length, 'identical step')}</summary>
            <Steps steps={same} a={a} b={b} />
          </details>
        )}
      </section>
      <Outputs a={a} b={b} />
      <Pairs title="Run details" pairs={factsOf(a, b)} a={a} b={b} />
    </>
  )
}

function Heads({ first, a, b }: { first: string; a: Session; b: Session }) {
  return (
    <thead>
      <tr>
        <th scope="col">{first}</th>
        <th scope="col">Run {a.session_id}</th>
        <th scope="col">Run {b.session_id}</th>
      </tr>
    </thead>
  )
}

function Pairs({ title, pairs, a, b }: { title: string; pairs: Pair[]; a: Session; b: Session }) {
  const { different, equal } = split(pairs)
  if (pairs.length === 0) return null
  const table = (shown: Pair[]) => (
    <table className="table">
      <Heads first="Name" a={a} b={b} />
      <tbody>
        {shown.map((pair) => (
          <tr key={pair.name}>
            <th scope="row">{pair.name}</th>
            {[pair.a, pair.b].map((value, n) => (
              <td key={n} className="mono">
                {value ? <UserText>{value}</UserText> : <span className="faint">none</span>}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  )
  return (
    <section className="panel" aria-label={title}>
      <header>
        <h2>{title}</h2>
      </header>
      {different.length > 0 && table(different)}
      {equal.length > 0 && (
        <details className="inside">
          <summary className="muted">{count(equal.length, 'identical value')}</summary>
          {table(equal)}
        </details>
      )}
    </section>
  )
}

const Steps = ({ steps, a, b }: { steps: StepPair[]; a: Session; b: Session }) => (
  <table className="table">
    <Heads first="Step" a={a} b={b} />
    <tbody>
      {steps.map((step, index) => (
        <tr key={index}>
          <th scope="row">
            {step.number}. <UserText>{(step.b ?? step.a)!.name}</UserText>
          </th>
          {[step.a, step.b].map((one, n) => (
            <td key={n} className={one?.state === 'failed' ? 'tone-bad' : ''}>
              {one?.hosts?.length === 1 && <><UserText>{one.hosts[0]!.host}</UserText>: </>}
              {stepText(one)}
            </td>
          ))}
        </tr>
      ))}
    </tbody>
  </table>
)

/** The sources of the runbook's two versions; of two runbooks nothing would be left in common. */
function Source({ a, b }: { a: Session; b: Session }) {
  const changed = a.runbook_id === b.runbook_id && a.runbook_version !== b.runbook_version
  const before = useRunbook(changed ? a.runbook_id : undefined, a.runbook_version).data
  const after = useRunbook(changed ? b.runbook_id : undefined, b.runbook_version).data
  if (!changed) return null
  return (
    <section className="panel" aria-label="Runbook">
      <header>
        <h2>
          Runbook changes from version {a.runbook_version} to {b.runbook_version}
        </h2>
      </header>
      {before && after ? (
        <Lines before={before.source} after={after.source} label="Runbook changes" />
      ) : (
        <p className="inside muted">Loading…</p>
      )}
    </section>
  )
}

function Outputs({ a, b }: { a: Session; b: Session }) {
  const read = useQuery({
    queryKey: ['compared-outputs', a.session_id, a.last_event_seq, b.session_id, b.last_event_seq],
    queryFn: ({ signal }) => outputPairs(a, b, signal),
    staleTime: Infinity,
  })
  const outputs = read.data ?? []
  const different = outputs.filter((o) => o.a !== o.b)
  const equal = outputs.length - different.length
  return (
    <section className="panel" aria-label="Output" aria-busy={read.isPending}>
      <header>
        <h2>Output</h2>
      </header>
      {read.isPending && <p className="inside muted">Loading…</p>}
      {read.error && <p className="inside tone-bad">{read.error.message}</p>}
      {different.map((output, index) => (
        <section key={index}>
          <h3>
            {output.number}. <UserText>{output.name}</UserText>
            {output.cut && <span className="muted small"> only the first {mostOutput / 1024} KiB was compared; open the runs for the rest</span>}
          </h3>
          <Lines before={output.a} after={output.b} label={`Output difference ${index + 1}, in step ${output.number}`} />
        </section>
      ))}
      {read.data && (
        <p className="inside muted">
          {equal > 0 ? `${count(equal, 'step')} had identical output.` : different.length === 0 && 'Neither run produced output.'}
          {Math.max(a.steps.length, b.steps.length) > mostSteps && ` Only the first ${mostSteps} steps are compared.`}
        </p>
      )}
    </section>
  )
}
