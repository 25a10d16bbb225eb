import type { ApprovalItem } from '../api/shapes'
import { Visible } from '../design/Command'
import { Ago } from '../design/Time'
import { UserText } from '../workspace/UserText'

type Finding = NonNullable<ApprovalItem['findings']>['steps'][number]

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

/** What the steps in question would change, where they have a preview. If that is something else when one is to begin, it does not begin. */
export function Differences({ item }: { item: ApprovalItem }) {
  const previews = (item.findings?.steps ?? []).filter((s) => s.is_preview).toReversed()
  if (previews.length === 0) return null
  return (
    <div className="findings" role="group" aria-label="Planned changes">
      <p className="small muted">
        Planned changes, previewed <Ago at={previews[0]!.ended_at} />. Your approval covers only these changes. If the changes for a host differ from this preview when
        the step runs, that host is left unchanged.
      </p>
      {previews.map((s) => (
        <Difference key={s.step_number} step={s} isNamed={previews.length > 1} />
      ))}
      {item.findings?.has_more_previews && (
        <p className="small tone-wait">
          Your approval also covers additional changes that are not shown here. See the output of the earlier steps for the full list.
        </p>
      )}
    </div>
  )
}

function Difference({ step, isNamed }: { step: Finding; isNamed: boolean }) {
  return (
    <>
      {isNamed && (
        <p className="small">
          <strong>
            <UserText>{step.name.replace(/^What would change: /, '')}</UserText>
          </strong>
        </p>
      )}
      {step.has_more && <p className="small tone-wait">This preview is truncated. See the output of step {step.step_number} for the rest.</p>}
      <pre className="difference" dir="auto" tabIndex={0} aria-label="Planned changes">
        {step.output.split('\n').map((line, at) => (
          <span key={at} className={toneOf(line)}>
            <Visible>{line}</Visible>
            {'\n'}
          </span>
        ))}
      </pre>
    </>
  )
}

function toneOf(line: string): string | undefined {
  const text = line.trimStart()
  if (text.startsWith('+++') || text.startsWith('---')) return 'muted'
  return text.startsWith('+') ? 'tone-ok' : text.startsWith('-') ? 'tone-bad' : undefined
}
