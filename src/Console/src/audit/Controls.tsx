import { useMutation } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { get, Problem } from '../api/request'
import type { ControlSummary } from '../api/wire'
import { Mark, WrongNote } from '../design/Mark'
import type { StateLook } from '../design/states'
import { count } from '../design/text'
import { useNames } from '../people/names'
import { UserText } from '../workspace/UserText'
import { stamp, zone } from './entries'

interface Props {
  range: { since: string; until: string | undefined; environment: string | undefined }
}

const looks = {
  passed: { word: 'Yes', icon: 'completed', tone: 'ok' },
  failed: { word: 'No', icon: 'failed', tone: 'bad' },
  empty: { word: 'Nothing to check', icon: 'pending', tone: 'calm' },
} satisfies Record<string, StateLook>

/** Answers standard audit questions for a date range. The check starts on request, because it reads the evidence of every run. */
export function Controls({ range }: Props) {
  const check = useMutation({ mutationFn: () => get('/api/v1/evidence/controls', { params: { query: range } }) })
  return (
    <>
      <p className="muted">
        Checks the signed evidence in this date range against audit controls, such as two-person approval. To repeat a check without trusting this server, download the evidence and run <code>cavra evidence control</code>.
      </p>
      <div className="row">
        <button type="button" className="button primary" disabled={check.isPending} onClick={() => check.mutate()}>
          {check.isPending ? 'Checking…' : 'Check controls'}
        </button>
      </div>
      <WrongNote>{check.error instanceof Problem ? check.error.words : check.error?.message}</WrongNote>
      {check.data && check.data.controls.length === 0 && <WrongNote>The evidence failed verification, so no controls were checked. {check.data.problems.join(' ')}</WrongNote>}
      {check.data && (
        <p role="status">
          Checked the runs requested from {stamp(range.since)} to {stamp(range.until ?? new Date(check.submittedAt).toISOString())} ({zone}),{' '}
          {range.environment ?? 'all environments'}.
        </p>
      )}
      {!!check.data?.controls.length && (
        <ul className="panel item-list" aria-label="Control results">
          {check.data.controls.map((control) => (
            <Control key={control.name} control={control} />
          ))}
        </ul>
      )}
    </>
  )
}

function Control({ control }: { control: ControlSummary }) {
  const nameOf = useNames()
  const { exceptions, exception_count: total } = control
  return (
    <li data-control={control.name}>
      <div className="item-text stack tight">
        <div className="row wrap">
          <strong className="grow">{control.question}</strong>
          <Mark look={!control.passed ? looks.failed : control.checked === 0 ? looks.empty : looks.passed} chip />
        </div>
        <span className="small muted">
          {count(control.checked, 'item')} checked in {count(control.runs, 'run')}, {count(total, 'exception')}
        </span>
        {total > 0 && (
          <details open={total <= 5}>
            <summary>{total > exceptions.length ? `First ${exceptions.length} exceptions` : 'Exceptions'}</summary>
            <ul>
              {exceptions.map((item, n) => (
                <li key={n}>
                  <span className="faint">{stamp(item.at)}</span> {item.session_id !== null && <Link to="/executions/$id" params={{ id: String(item.session_id) }}>Run {item.session_id}</Link>}{' '}
                  <UserText>{`${item.ticket_id} by ${nameOf(item.requested_by)}: ${item.reason}`}</UserText>
                </li>
              ))}
            </ul>
          </details>
        )}
        {control.notes.map((note) => (
          <span key={note} className="small faint">
            {note}
          </span>
        ))}
      </div>
    </li>
  )
}
