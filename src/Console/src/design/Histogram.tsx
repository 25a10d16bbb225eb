import { useRef, useState } from 'react'
import { count } from './text'
import './histogram.css'

/** How many things began within a stretch of time, by what became of them. */
export interface Bar {
  /** Milliseconds since 1970; where the next bar begins. */
  from: number
  to: number
  completed: number
  failed: number
  cancelled: number
  live: number
}

interface Props {
  /** What is counted, and over which time: the name of the control. */
  label: string
  bars: readonly Bar[]
  /** When a bar, or those from one to another, are, in words. */
  when: (from: number, to: number) => string
  /** What stands below the bars, at most so many that it fits a telephone. */
  ticks: readonly { at: number; text: string }[]
  /** A range was chosen: dragged, pressed, or by the keyboard. */
  onRange: (from: number, to: number) => void
}

// From the ground up. Each differs in its pattern too, not in colour alone.
const parts = [
  { part: 'failed', name: 'Failed' },
  { part: 'cancelled', name: 'Cancelled' },
  { part: 'completed', name: 'Completed' },
  { part: 'live', name: 'In progress' },
] as const

const allOf = (bar: Bar) => bar.completed + bar.failed + bar.cancelled + bar.live

/** The numbers of some bars, in words. */
function told(bars: readonly Bar[]): string {
  const sum = (of: (bar: Bar) => number) => bars.reduce((all, bar) => all + of(bar), 0)
  const [all, failed] = [sum(allOf), sum((b) => b.failed)]
  return failed > 0 ? `${count(all, 'run')}, ${failed.toLocaleString('en')} failed` : count(all, 'run')
}

/**
 * Bars over time, from which a range is taken: by dragging with a mouse or a finger, by pressing one bar, or with the keyboard (arrows, with Shift for several, then
 * Enter).
 */
export function Histogram({ label, bars, when, ticks, onRange }: Props) {
  const lane = useRef<HTMLDivElement>(null)
  // Where a choice began and where it is now; a pointer that only rests is in `over`.
  const [choice, setChoice] = useState<{ first: number; last: number } | null>(null)
  const [over, setOver] = useState<number | null>(null)
  const dragging = useRef(false)
  const end = bars.length - 1
  const most = Math.max(1, ...bars.map(allOf))
  const chosen = choice && { from: Math.min(choice.first, choice.last), to: Math.min(end, Math.max(choice.first, choice.last)) }
  const shown = chosen ?? (over === null ? null : { from: over, to: over })
  const words = (of: { from: number; to: number }) => {
    const some = bars.slice(of.from, of.to + 1)
    return some.length === 0 ? '' : `${when(some[0]!.from, some.at(-1)!.to)}: ${told(some)}`
  }
  const barAt = (x: number) => {
    const { left, width } = lane.current!.getBoundingClientRect()
    return Math.min(end, Math.max(0, Math.floor(((x - left) / width) * bars.length)))
  }
  const take = () => {
    if (chosen) onRange(bars[chosen.from]!.from, bars[chosen.to]!.to)
    setChoice(null)
    setOver(null)
  }
  const press = (e: React.KeyboardEvent) => {
    const at = choice?.last ?? bars.length
    const steps: Record<string, number> = { ArrowLeft: at - 1, ArrowRight: choice ? at + 1 : 0, Home: 0, End: end }
    const next = steps[e.key]
    if (next !== undefined) {
      const last = Math.min(end, Math.max(0, next))
      setChoice({ first: e.shiftKey && choice ? choice.first : last, last })
    } else if (e.key === 'Enter' || e.key === ' ') take()
    else if (e.key === 'Escape' && choice) setChoice(null)
    else return
    e.preventDefault()
  }
  return (
    <div className="histogram">
      <div className="row wrap small histogram-legend">
        {parts
          .filter(({ part }) => bars.some((b) => b[part] > 0))
          .map(({ part, name }) => (
            <span key={part} className="row">
              <span className={`sample part-${part}`} /> {name}
            </span>
          ))}
        <span className="muted histogram-read">{shown && words(shown)}</span>
      </div>
      <div
        ref={lane}
        className="histogram-lane"
        role="slider"
        tabIndex={0}
        aria-label={label}
        aria-valuemin={1}
        aria-valuemax={bars.length}
        aria-valuenow={(choice?.last ?? end) + 1}
        aria-valuetext={chosen ? words(chosen) : `${told(bars)}. Use the arrow keys to select a period, hold Shift to extend the selection, and press Enter to show its runs.`}
        onKeyDown={press}
        onBlur={() => setChoice(null)}
        onPointerDown={(e) => {
          if (e.button !== 0) return
          dragging.current = true
          e.currentTarget.setPointerCapture(e.pointerId)
          const at = barAt(e.clientX)
          setChoice({ first: at, last: at })
        }}
        onPointerMove={(e) => {
          const at = barAt(e.clientX)
          if (dragging.current) setChoice((c) => c && { ...c, last: at })
          else setOver(at)
        }}
        onPointerUp={() => {
          if (dragging.current) take()
          dragging.current = false
        }}
        onPointerCancel={() => {
          dragging.current = false
          setChoice(null)
        }}
        onPointerLeave={() => setOver(null)}
      >
        <span className="histogram-most faint" aria-hidden="true">
          {most.toLocaleString('en')}
        </span>
        {bars.map((bar, n) => (
          <span key={bar.from} className={`histogram-bar ${shown && n >= shown.from && n <= shown.to ? 'chosen' : ''}`}>
            {parts.map(({ part }) => bar[part] > 0 && <span key={part} className={`part-${part}`} style={{ height: `${(bar[part] * 100) / most}%` }} />)}
          </span>
        ))}
      </div>
      <div className="histogram-ticks faint" aria-hidden="true">
        {ticks.map((t) => (
          <span key={t.at} style={{ left: `${((t.at - bars[0]!.from) * 100) / (bars.at(-1)!.to - bars[0]!.from)}%` }}>
            {t.text}
          </span>
        ))}
      </div>
    </div>
  )
}
