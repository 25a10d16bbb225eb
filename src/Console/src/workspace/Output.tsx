import { getRouteApi } from '@tanstack/react-router'
import { useDeferredValue, useEffect, useMemo, useRef, useState } from 'react'
import { live } from '../api/queries'
import type { Session } from '../api/shapes'
import { Icon } from '../design/Icon'
import { count } from '../design/text'
import { Elapsed } from '../design/Time'
import { useKeys } from '../shell/keys'
import { FilteredLog, search, type Filter } from './filter'
import { LogView, type LogHandle } from './LogView'
import type { SessionStream } from './stream'
import { UserText } from './UserText'
import { formatPosition, mentionStep } from './previews'
import { SectionHeading } from './SectionHeading'
import { useFolding } from './useFolding'

const route = getRouteApi('/executions/$id')
const streams = { all: 'All output', stdout: 'stdout', stderr: 'stderr', lifecycle: 'Output and events' } as const

interface Props {
  session: Session
  stream: SessionStream
  /** The event up to which the output is shown; undefined for all of it. */
  at: number | undefined
  follow: boolean
  onFollow: (follow: boolean) => void
}

export function Output({ session, stream, at, follow, onFollow: setFollow }: Props) {
  const { step, host, line } = route.useSearch()
  const navigate = route.useNavigate()
  const [only, setOnly] = useState<keyof typeof streams>('all')
  const [times, setTimes] = useState(false)
  const filter: Filter = { step, stream: only === 'lifecycle' ? 'all' : only, hidesLifecycle: only !== 'lifecycle', host: step === undefined ? undefined : host, at }
  const rows = useMemo(() => new FilteredLog(stream.log, filter), [stream.log, step, only, host, at])
  const running = at === undefined && live(session) ? session.steps.find((s) => s.state === 'running') : undefined
  const view = useRef<LogHandle>(null)
  const found = useSearch(rows, stream.version)
  const [folded, toggle] = useFolding(session, rows, found.text !== '')
  const target = line !== undefined && step !== undefined ? stream.log.find(step, line) : -1

  useKeys({ f: () => setFollow(!follow) })
  useEffect(() => {
    if (target >= 0) view.current?.show(rows.row(target))
  }, [target, rows])
  useEffect(() => {
    const row = found.rows[found.at]
    if (row === undefined) return
    setFollow(false)
    view.current?.show(row)
  }, [found.at, found.rows])

  return (
    <div className="output">
      <div className="output-bar">
        <div className="search grow">
          <Icon name="search" size={14} />
          <input
            className="input"
            type="search"
            data-search
            placeholder="Search output"
            aria-label="Search output"
            value={found.text}
            onChange={(e) => found.setText(e.target.value)}
            onKeyDown={(e) => {
              if (e.key !== 'Enter') return
              e.preventDefault()
              found.move(e.shiftKey ? -1 : 1)
            }}
          />
        </div>
        {found.text && (
          <span className="small muted nowrap" role="status">
            {found.rows.length === 0 ? 'No matches' : `${found.at + 1} of ${found.rows.length.toLocaleString('en')}`}
            <button type="button" className="button quiet small" aria-label="Previous match" onClick={() => found.move(-1)}>
              <Icon name="up" size={14} />
            </button>
            <button type="button" className="button quiet small" aria-label="Next match" onClick={() => found.move(1)}>
              <Icon name="down" size={14} />
            </button>
          </span>
        )}
        <select className="input narrow" aria-label="Output stream" value={only} onChange={(e) => setOnly(e.target.value as keyof typeof streams)}>
          {Object.entries(streams).map(([id, name]) => (
            <option key={id} value={id}>
              {name}
            </option>
          ))}
        </select>
        <button type="button" className="button small" aria-pressed={times} title="Show a timestamp for each line" onClick={() => setTimes(!times)}>
          <Icon name="clock" size={14} /> Timestamps
        </button>
        <button type="button" className="button small" aria-pressed={follow} title="Scroll to new output (f)" onClick={() => setFollow(!follow)}>
          <Icon name="down" size={14} /> Follow
        </button>
      </div>
      {running && (
        <p className="output-now small">
          <span className="clip">
            <UserText>{formatPosition(session, running)}</UserText>
          </span>
          {running.started_at && <Elapsed from={running.started_at} />}
        </p>
      )}
      <LogView
        ref={view}
        rows={rows}
        folded={folded}
        renderHeading={(row) => (
          <SectionHeading
            row={row}
            steps={session.steps}
            onToggle={() => {
              setFollow(false)
              toggle(row.section)
            }}
          />
        )}
        version={stream.version}
        times={times}
        follow={follow}
        onFollow={setFollow}
        marked={target}
        found={found.text}
        current={found.rows[found.at]}
        empty={`No ${filter.stream === 'all' ? 'output' : `${only} output`}${step === undefined ? '' : ` from ${mentionStep(session, step)}${host ? ` on ${host}` : ''}`}${live(session) ? ' yet' : ''}.`}
        onLine={(number, of) => {
          setFollow(false)
          void navigate({ search: (s) => ({ ...s, step: of, host: s.step === of ? s.host : undefined, line: number, tab: undefined }), replace: true })
        }}
      />
      <div className="output-foot">
        <span>{count(rows.length, 'line')}</span>
        {step !== undefined && (
          <span>
            from <UserText>{mentionStep(session, step)}</UserText>
            {host && ` on ${host}`}{' '}
            <button type="button" className="link" onClick={() => void navigate({ search: (s) => ({ ...s, step: undefined, host: undefined, line: undefined }), replace: true })}>
              show all steps
            </button>
          </span>
        )}
        {at !== undefined && <span>as of event {at}</span>}
        {step !== undefined && session.outputs[step]?.truncated && <span className="tone-wait">Truncated: the step reached its output limit.</span>}
      </div>
    </div>
  )
}

/** The search as it is typed: what was found, and which of it is looked at. New lines are searched as they come. */
function useSearch(rows: FilteredLog, version: number) {
  const [text, setText] = useState('')
  const [found, setFound] = useState<number[]>([])
  const [at, setAt] = useState(0)
  const wanted = useDeferredValue(text)
  const size = useDeferredValue(version)
  useEffect(() => {
    let over = false
    if (wanted === '') setFound([])
    else void search(rows, wanted, () => over).then((all) => over || setFound((old) => (old.length === all.length ? old : all)))
    return () => {
      over = true
    }
  }, [rows, wanted, size])
  useEffect(() => setAt(0), [wanted, rows])
  const move = (by: number) => found.length > 0 && setAt((at + by + found.length) % found.length)
  return { text, setText, rows: found, at: Math.min(at, Math.max(0, found.length - 1)), move }
}
