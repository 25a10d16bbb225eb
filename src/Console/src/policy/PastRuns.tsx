import { Link } from '@tanstack/react-router'
import type { PolicyTrialChange } from '../api/wire'
import { Chip, Note } from '../design/Mark'
import { count } from '../design/text'
import { formatRunName } from '../executions/profiles'
import { UserText } from '../workspace/UserText'
import { useTrial } from './usePolicy'
import { doubtOf, effectOf, tones } from './words'

/** What a text would have done to the runs of the last ninety days, by rule. */
export function PastRuns({ text, isReady }: { text: string; isReady: boolean }) {
  const trial = useTrial(text, isReady)
  const report = trial.data
  if (!isReady) return <p className="muted small">Edit the policy to see its impact on past runs. The policy must be valid.</p>
  if (trial.error) return <Note tone="wait">{trial.error.message}</Note>
  if (!report) return <p className="muted small">Evaluating runs from the last 90 days…</p>
  return (
    <div className="stack">
      <p className="small muted">
        Evaluated {count(report.runs, 'run')} from the last 90 days{!report.complete && ' (only the oldest runs that you can view were evaluated)'}
        {report.unknown > 0 && `; ${count(report.unknown, 'run')} could not be evaluated because data is missing`}
      </p>
      {report.changes.length === 0 && (
        <Note tone="ok" icon="completed">
          This change would not have affected any of these runs.
        </Note>
      )}
      <ul className="policy-effects">
        {report.changes.map((c) => (
          <Effect key={`${c.effect} ${c.people} ${c.rule}`} change={c} />
        ))}
      </ul>
      {report.doubtful.map((d) => (
        <Note key={d.requirement} tone="wait" icon="waiting">
          {doubtOf(d)} Check that this is intended.
        </Note>
      ))}
    </div>
  )
}

const Effect = ({ change }: { change: PolicyTrialChange }) => (
  <li>
    <div className="row wrap">
      <Chip tone={tones[change.effect]}>{change.runs}</Chip>
      <strong>{effectOf(change)}</strong>
    </div>
    <div className="mono small muted">{change.rule}</div>
    <div className="row wrap small">
      {change.examples.map((run) => (
        <Link key={run.session_id} to="/executions/$id" params={{ id: String(run.session_id) }} title={`run ${run.session_id}`}>
          <UserText>{formatRunName(run)}</UserText>
        </Link>
      ))}
      {change.runs > change.examples.length && <span className="faint">and {change.runs - change.examples.length} more</span>}
    </div>
  </li>
)
