import { Link } from '@tanstack/react-router'
import { useMe } from '../api/session'
import type { Session } from '../api/shapes'
import { Command, Visible } from '../design/Command'
import { Mark } from '../design/Mark'
import { outcomeLook } from '../design/outcomes'
import { sessionLooks } from '../design/states'
import { timeOfDay } from '../design/Time'
import { PersonName } from '../people/names'
import { CancelButton } from './CancelButton'
import { RunOutput } from './RunOutput'
import { useCommandsBelow, useTold } from './useInvestigation'
import { useRun } from './useNotebook'
import { StepRows } from '../databases/StepRows'
import { isDatabaseStep } from '../databases/steps'
import { useState } from 'react'

const linesShown = 12

/** What was done and said, in order. */
export function Done({ id }: { id: number }) {
  const runs = useCommandsBelow(id).data ?? []
  const told = useTold(id).data ?? []
  const entries = [
    ...runs.map((run) => ({ at: run.created_at, key: `run-${run.session_id}`, entry: <Run listed={run} isLatest={run === runs[0]} /> })),
    ...told
      .filter((c) => c.text !== null)
      .map((c) => ({
        at: c.created_at,
        key: c.comment_id,
        entry: (
          <p className="told" dir="auto">
            <strong>
              <PersonName subject={c.author} />
            </strong>{' '}
            <Visible>{c.text ?? ''}</Visible>
          </p>
        ),
      })),
  ].sort((a, b) => a.at.localeCompare(b.at))
  return (
    <section className="panel" aria-label="Activity">
      <header>
        <h2>Activity</h2>
      </header>
      {entries.length === 0 && <p className="inside muted">No commands have run yet.</p>}
      <ol className="done">
        {entries.map(({ at, key, entry }) => (
          <li key={key}>
            <span className="faint mono small">{timeOfDay(at).slice(0, 5)}</span>
            {entry}
          </li>
        ))}
      </ol>
    </section>
  )
}

/** The last lines of a run's output; of several commands each behind its own. */
function shownOf({ steps, outputs }: Session): string[] {
  const all = steps.map((s) => {
    const output = outputs[String(s.step_number)]
    const lines = [output?.stdout_tail, output?.stderr_tail].filter(Boolean).join('\n').trimEnd().split(/\r?\n/).slice(-linesShown)
    return { name: s.name, lines: lines.join('') === '' ? [] : lines }
  })
  return all.length === 1 ? all[0]!.lines : all.flatMap((s) => (s.lines.length > 0 ? [`$ ${s.name}`, ...s.lines] : []))
}

/** A list knows neither hosts nor output, so each run is read by itself: once, when it has ended. */
function Run({ listed, isLatest }: { listed: Session; isLatest: boolean }) {
  const id = listed.session_id
  const run = useRun(id)
  const canCancel = useMe().can('operator')
  // Reading rows is audited, and each host takes a request, so earlier results load only on request.
  const [showsRows, setShowsRows] = useState(isLatest)
  const hasSeveralHosts = run?.steps.some((s) => (s.hosts?.length ?? 0) > 1)
  const showsHosts = hasSeveralHosts && showsRows
  const lines = run && !showsHosts ? shownOf(run) : []
  const look = outcomeLook(listed) ?? (listed.state === 'completed' ? undefined : sessionLooks[(run ?? listed).state])
  return (
    <div className="stack tight">
      <div className="row wrap">
        {[...new Set(run?.steps.flatMap((s) => s.hosts?.map((h) => h.host) ?? []))].map((host) => (
          <span key={host} className="mono small muted">
            {host}
          </span>
        ))}
        <span className="grow">{['command', 'undo'].includes(listed.runbook_id) ? <Command command={listed.title ?? ''} inline /> : <span className="mono">{listed.runbook_id}</span>}</span>
        {canCancel && run && <CancelButton run={run} />}
        <Link to="/executions/$id" params={{ id: String(id) }} className="small" title={`Open run ${id}`}>
          {look ? <Mark look={look} /> : <span className="tone-ok">ok</span>}
        </Link>
        <span className="small muted">
          <PersonName subject={listed.requested_by} />
        </span>
      </div>
      {lines.length > 0 && (
        <pre className="done-output small" tabIndex={0} aria-label="Output">
          <Visible>{lines.join('\n')}</Visible>
        </pre>
      )}
      {run && showsHosts && <RunOutput run={run} />}
      {run && showsRows && <StepRows run={run} />}
      {!showsRows && (hasSeveralHosts || run?.steps.some(isDatabaseStep)) && (
        <div>
          <button type="button" className="button small" onClick={() => setShowsRows(true)}>
            {hasSeveralHosts ? 'Show by host' : 'Show result'}
          </button>
        </div>
      )}
    </div>
  )
}
