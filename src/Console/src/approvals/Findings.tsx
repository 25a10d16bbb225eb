import type { ApprovalItem } from '../api/shapes'
import { Visible } from '../design/Command'
import { Ago } from '../design/Time'
import { UserText } from '../workspace/UserText'

/** What the last steps before this one printed, for approvers. It is always shown as text. */
export function Findings({ item }: { item: ApprovalItem }) {
  const steps = (item.findings?.steps ?? []).filter((s) => !s.is_preview)
  if (steps.length === 0) return null
  return (
    <div className="findings" role="group" aria-label="Output of earlier steps">
      <p className="small muted">Output of earlier steps, for context. It is not part of this approval.</p>
      {steps.map((s) => (
        <div key={s.step_number} className="stack tight">
          <p className="small">
            <span className="faint">Step {s.step_number}</span>{' '}
            <strong>
              <bdi>
                <UserText>{s.name}</UserText>
              </bdi>
            </strong>{' '}
            <span className={s.state === 'failed' ? 'tone-bad' : 'muted'}>
              {s.state}
              {s.exit_code !== null && `, exit code ${s.exit_code}`}, <Ago at={s.ended_at} />
            </span>
          </p>
          {s.output && (
            <pre className="found" dir="auto" tabIndex={0} aria-label={`${s.has_more ? 'End of the output' : 'Output'} of step ${s.step_number}`}>
              <Visible>{s.output}</Visible>
            </pre>
          )}
        </div>
      ))}
    </div>
  )
}
