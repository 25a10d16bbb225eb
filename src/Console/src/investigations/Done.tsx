import type { Session } from '../api/shapes'
import type { RunComment } from '../api/wire'
import { Visible } from '../design/Command'
import { timeOfDay, useNow } from '../design/Time'
import { PersonName } from '../people/names'
import { getEventTime } from '../workspace/runSummary'
import { DoneRun } from './DoneRun'
import { useCommandsBelow, useTold } from './useInvestigation'
import { useRuns } from './useNotebook'

const toDay = (at: string | number) => new Date(at).toLocaleDateString('en-GB', { dateStyle: 'medium' })

/** The activity of an investigation. */
export function Done({ id }: { id: number }) {
  return <Activity runs={useCommandsBelow(id).data ?? []} told={useTold(id).data} />
}

/** What was done and said, in the order in which it happened. */
export function Activity({ runs, told = [] }: { runs: readonly Session[]; told?: readonly RunComment[] | undefined }) {
  // A list has neither hosts, times nor output, so each run is read by itself: once, when it has ended.
  const loaded = useRuns(runs.map((run) => run.session_id))
  const now = useNow(60_000)
  const entries = [
    ...runs.map((listed, index) => ({
      at: loaded[index] ? getEventTime(loaded[index]) : listed.created_at,
      key: `run-${listed.session_id}`,
      entry: <DoneRun listed={listed} run={loaded[index]} isLatest={index === 0} />,
    })),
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
        {entries.map(({ at, key, entry }, index) => (
          <li key={key}>
            {toDay(at) !== toDay(entries[index - 1]?.at ?? now) && <span className="done-day muted small">{toDay(at)}</span>}
            <span className="faint mono small">{timeOfDay(at).slice(0, 5)}</span>
            {entry}
          </li>
        ))}
      </ol>
    </section>
  )
}
