import { useMemo } from 'react'
import { live } from '../api/queries'
import type { Session, SessionEvent, Step } from '../api/shapes'
import { duration } from '../design/text'
import { timeOfDay, useNow } from '../design/Time'
import type { Comment } from './useComments'
import { timeSpans, type TimeSpan, type Track } from './spans'
import { findPreviews, formatHeading, withoutPreviews } from './previews'
import { StepPages } from './StepPages'
import { UserText } from './UserText'

const legend: Record<Track, string> = { queue: 'Queued', wait: 'Waiting for approval', run: 'Running', failed: 'Failed', rollback: 'Rolling back', pause: 'Paused' }
const ticks = 5

interface Props {
  session: Session
  /** The event at which the run is shown; undefined for the present. */
  at: number | undefined
  events: readonly SessionEvent[]
  version: number
  /** Where a past moment ends; undefined for the present. */
  then: string | undefined
  comments: readonly Comment[]
}

/** A Gantt chart of the session, waits included: at a glance, whether machines or people took the time. */
export function Timeline(props: Props) {
  return (
    <StepPages session={props.session} at={props.at}>
      {(steps) => <Chart {...props} steps={steps} />}
    </StepPages>
  )
}

function Chart({ session, steps, events, version, then, comments }: Props & { steps: readonly Step[] }) {
  const now = useNow()
  const spans = useMemo(() => timeSpans(events), [events, version])
  const from = Date.parse(session.created_at)
  const to = Math.max(from + 1000, then ? Date.parse(then) : live(session) ? now : Date.parse(session.completed_at ?? session.created_at))
  const rows: { name: string; spans: TimeSpan[] }[] = [
    { name: 'Run', spans: spans.filter((s) => s.step === null) },
    ...withoutPreviews(steps).map((step) => {
      const parts = [...findPreviews(steps, [step]), step]
      return { name: formatHeading(step), spans: spans.filter((span) => parts.some((part) => part.step_number === span.step)) }
    }),
  ]
  const used = [...new Set(spans.map((s) => s.track))]
  return (
    <div className="timeline">
      <div className="row wrap legend">
        {used.map((track) => (
          <span key={track} className="row small">
            <span className={`bar bar-${track}`} /> {legend[track]} <span className="faint">{duration(total(spans, track, to))}</span>
          </span>
        ))}
      </div>
      <div className="chart" role="table" aria-label="Run timeline">
        <div className="chart-row axis" aria-hidden="true">
          <span />
          <span className="lane">
            {Array.from({ length: ticks + 1 }, (_, n) => (
              <span key={n} className="tick" style={{ left: `${(n * 100) / ticks}%` }}>
                {n === 0 ? '0' : duration(((to - from) * n) / ticks)}
              </span>
            ))}
          </span>
        </div>
        {rows.map((row) => (
          <div key={row.name} className="chart-row" role="row">
            <span className="clip" role="rowheader" title={row.name}>
              <UserText>{row.name}</UserText>
            </span>
            <span className="lane" role="cell">
              {row.spans.map((s, n) => {
                const text = `${s.name} ${duration((s.to ?? to) - s.from)}`
                return (
                  <span key={n} className={`bar bar-${s.track}`} title={text} style={{ left: `${((s.from - from) * 100) / (to - from)}%`, width: `${(((s.to ?? to) - s.from) * 100) / (to - from)}%` }}>
                    <span className="unseen">{text}</span>
                  </span>
                )
              })}
            </span>
          </div>
        ))}
        {comments.length > 0 && <Remarks comments={comments} from={from} to={to} />}
      </div>
    </div>
  )
}

/** When somebody said something; what was said after the end stands at the end. */
const Remarks = ({ comments, from, to }: { comments: readonly Comment[]; from: number; to: number }) => (
  <div className="chart-row" role="row">
    <span role="rowheader">Comments</span>
    <span className="lane" role="cell">
      {comments.map((c) => (
        <span
          key={c.comment_id}
          className="remark"
          title={`${c.author}, ${timeOfDay(c.created_at).slice(0, 8)}: ${c.text ?? 'withdrawn'}`}
          style={{ left: `${Math.min(100, ((Date.parse(c.created_at) - from) * 100) / (to - from))}%` }}
        >
          <span className="unseen">
            {c.author} at {timeOfDay(c.created_at).slice(0, 8)}
          </span>
        </span>
      ))}
    </span>
  </div>
)

const total = (spans: TimeSpan[], track: Track, to: number) => spans.filter((s) => s.track === track).reduce((sum, s) => sum + (s.to ?? to) - s.from, 0)
