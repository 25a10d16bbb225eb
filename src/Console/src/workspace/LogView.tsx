import { useImperativeHandle, useLayoutEffect, useRef, useState, type Ref } from 'react'
import { timeOfDay } from '../design/Time'
import { spans } from './ansi'
import type { FilteredLog } from './filter'
import { Kind, type Line } from './log'
import { endOf, topOf, windowOf } from './window'
import { type FoldedLog, type FoldedRow } from './folding'

export interface LogHandle {
  /** Brings a row into the middle. */
  show: (row: number) => void
}

interface Props {
  ref: Ref<LogHandle>
  rows: FilteredLog
  folded: FoldedLog
  renderHeading: (row: FoldedRow) => React.ReactNode
  /** Rises when lines came. */
  version: number
  times: boolean
  follow: boolean
  onFollow: (follow: boolean) => void
  /** The permalink's line in the log. */
  marked: number
  found: string
  /** The row of the match that is looked at. */
  current: number | undefined
  onLine: (number: number, step: number) => void
  /** Says why there is nothing. */
  empty: string
}

const kinds = { [Kind.Stdout]: '', [Kind.Stderr]: 'stderr', [Kind.Status]: 'status', [Kind.Mark]: 'step-mark' }

/** A log of any length: only the rows in sight are in the document. */
export function LogView({ ref, rows, folded, renderHeading, version, times, follow, onFollow, marked, found, current, onLine, empty }: Props) {
  const box = useRef<HTMLDivElement>(null)
  // Where the page itself has scrolled to. Only a person's scrolling says something about following: a linked line may stand at the end of what is there so far.
  const own = useRef(-1)
  const [place, setPlace] = useState({ top: 0, height: 400 })
  const length = folded.length
  // Who follows stands at the end before the browser has scrolled there: no empty frame while lines pour in.
  const seen = windowOf(length, follow ? endOf(length, place.height) : place.top, place.height)

  useLayoutEffect(() => {
    const element = box.current!
    const measure = () => setPlace((p) => ({ ...p, height: element.clientHeight }))
    const observer = new ResizeObserver(measure)
    observer.observe(element)
    measure()
    return () => observer.disconnect()
  }, [])
  useLayoutEffect(() => {
    if (follow) box.current!.scrollTop = box.current!.scrollHeight
  }, [follow, length, version, place.height])
  useImperativeHandle(
    ref,
    () => ({
      show: (row) => {
        const element = box.current
        if (!element || row < 0) return
        element.scrollTop = topOf(folded.findRow(row), folded.length, element.clientHeight)
        own.current = element.scrollTop
      },
    }),
    [folded],
  )

  const scrolled = () => {
    const { scrollTop, scrollHeight, clientHeight } = box.current!
    if (scrollTop !== own.current) {
      own.current = -1
      // Scrolled up, the log stands still for reading; at its end it follows.
      const end = scrollHeight - scrollTop - clientHeight < 4
      if (follow && !end && scrollTop < place.top) onFollow(false)
      else if (!follow && end && scrollTop > place.top) onFollow(true)
    }
    setPlace({ top: scrollTop, height: clientHeight })
  }

  return (
    <div className="log" ref={box} onScroll={scrolled} tabIndex={0} role="log" aria-live="off" aria-label="Output">
      {length === 0 && <p className="log-empty">{empty}</p>}
      <div style={{ height: seen.total }} className="log-height">
        <div className="log-rows" style={{ transform: `translateY(${seen.offset}px)` }}>
          {Array.from({ length: seen.last - seen.first }, (_, n) => {
            const row = seen.first + n
            const shown = folded.getRow(row)
            if (shown.position === undefined) return <div key={`heading ${shown.section.start}`}>{renderHeading(shown)}</div>
            const index = rows.line(shown.position)
            return <Row key={row} line={rows.log.at(index)} times={times} marked={index === marked} found={found} current={shown.position === current} onLine={onLine} />
          })}
        </div>
      </div>
    </div>
  )
}

function Row({ line, times, marked, found, current, onLine }: { line: Line; times: boolean; marked: boolean; found: string; current: boolean; onLine: Props['onLine'] }) {
  return (
    <div className={`log-row ${kinds[line.kind]} ${marked ? 'marked' : ''} ${current ? 'current' : ''}`}>
      {times && <span className="log-time">{timeOfDay(line.at)}</span>}
      {line.number > 0 ? (
        <a
          className="log-number"
          href={`?step=${line.step}&line=${line.number}`}
          aria-label={`Line ${line.number} of step ${line.step}`}
          tabIndex={-1}
          onClick={(e) => {
            if (e.ctrlKey || e.metaKey || e.shiftKey) return
            e.preventDefault()
            onLine(line.number, line.step)
          }}
        >
          {line.number}
        </a>
      ) : (
        <span className="log-number" />
      )}
      <span className="log-text">
        {line.kind === Kind.Stderr && <span className="unseen">stderr: </span>}
        {line.host && <span className="log-host">{found ? <Found text={line.host} wanted={found} /> : line.host} </span>}
        {spans(line.text).map((span, n) => (
          <span key={n} className={span.className || undefined}>
            {found ? <Found text={span.text} wanted={found} /> : span.text}
          </span>
        ))}
      </span>
    </div>
  )
}

function Found({ text, wanted }: { text: string; wanted: string }) {
  const parts: React.ReactNode[] = []
  const [all, one] = [text.toLowerCase(), wanted.toLowerCase()]
  let from = 0
  for (let at = all.indexOf(one); at >= 0; at = all.indexOf(one, from)) {
    parts.push(text.slice(from, at), <mark key={at}>{text.slice(at, at + one.length)}</mark>)
    from = at + one.length
  }
  parts.push(text.slice(from))
  return <>{parts}</>
}
