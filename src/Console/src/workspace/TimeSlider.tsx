import { getRouteApi } from '@tanstack/react-router'
import { useEffect, useMemo, useState } from 'react'
import type { Session } from '../api/shapes'
import { timeOfDay } from '../design/Time'
import { landmarks } from './landmarks'
import { momentOf } from './moment'
import type { SessionStream } from './stream'

const route = getRouteApi('/executions/$id')

// Fewer events have no past worth a slider.
const fewest = 3

/** Moves the whole page to an earlier moment: header, steps, output and timeline. Its right end is the present. */
export function TimeSlider({ now, stream, at }: { now: Session; stream: SessionStream; at: number | undefined }) {
  const navigate = route.useNavigate()
  const last = now.last_event_seq
  // Where the thumb is while it is dragged; the page follows as soon as it rests for a moment.
  const [held, setHeld] = useState<number>()
  const value = Math.min(last, held ?? at ?? last)
  // The stream can be ahead of the run that was last fetched. Those events would be drawn past the end of the track.
  const marks = useMemo(() => landmarks(stream.events, now.steps).filter((m) => m.event <= last), [stream, stream.version, last, now.steps])
  useEffect(() => {
    if (held === undefined) return
    const timer = setTimeout(() => {
      void navigate({ search: (s) => ({ ...s, at: held >= last ? undefined : held, line: undefined }), replace: true }).then(() => setHeld(undefined))
    }, 60)
    return () => clearTimeout(timer)
  }, [held, last])
  if (last < fewest) return null
  const time = momentOf(stream, value).time
  const near = marks.findLast((m) => m.event <= value)
  const text = [time && timeOfDay(time).slice(0, 8), near?.name].filter(Boolean).join(', ')
  return (
    <div className="time-slider">
      <span className="small muted clip">{value >= last ? 'Now (drag to rewind)' : text}</span>
      <span className="time-track">
        <input
          type="range"
          min={1}
          max={last}
          value={value}
          aria-label="Run history position"
          aria-valuetext={value >= last ? 'now' : `${text}, event ${value} of ${last}`}
          onChange={(e) => setHeld(Number(e.target.value))}
        />
        {marks.map((m) => (
          <span key={m.event} className={`landmark landmark-${m.kind}`} title={m.name} style={{ left: `${((m.event - 1) * 100) / (last - 1)}%` }} />
        ))}
      </span>
    </div>
  )
}
