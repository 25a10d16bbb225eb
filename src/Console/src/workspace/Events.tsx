import { getRouteApi } from '@tanstack/react-router'
import { useVirtualizer } from '@tanstack/react-virtual'
import { useEffect, useMemo, useRef, useState } from 'react'
import type { Session, SessionEvent, StepHost } from '../api/shapes'
import { voteRight } from '../approvals/right'
import { Copy } from '../design/Copy'
import { Icon } from '../design/Icon'
import { lookOf, plain, sessionLooks } from '../design/states'
import { timeOfDay } from '../design/Time'
import { matches } from '../shell/Palette'

const route = getRouteApi('/executions/$id')

/** Every event but the output's chunks, as stored. One can be linked to, and the session looked at as it was after it. */
export function Events({ events, session }: { events: readonly SessionEvent[]; session: Session }) {
  const { event: chosen } = route.useSearch()
  const navigate = route.useNavigate()
  const [query, setQuery] = useState('')
  const shown = useMemo(() => events.filter((e) => matches(`${e.event_id} ${e.event} ${summary(e)} ${e.meta.actor ?? ''}`, query)), [events, events.length, query])
  const box = useRef<HTMLDivElement>(null)
  const rows = useVirtualizer({ count: shown.length, getScrollElement: () => box.current, estimateSize: () => 33, getItemKey: (n) => shown[n]!.event_id, overscan: 10 })
  const at = chosen === undefined ? -1 : shown.findIndex((e) => e.event_id === chosen)
  useEffect(() => {
    if (at >= 0) rows.scrollToIndex(at, { align: 'center' })
  }, [at >= 0, chosen])
  return (
    <div className="events">
      <div className="output-bar">
        <div className="search grow">
          <Icon name="search" size={14} />
          <input className="input" type="search" data-search placeholder="Search events" aria-label="Search events" value={query} onChange={(e) => setQuery(e.target.value)} />
        </div>
        <span className="small muted nowrap">
          {shown.length} of {session.last_event_seq} events (output events are hidden)
        </span>
      </div>
      <div ref={box} className="events-box" tabIndex={0} role="region" aria-label="Events">
        <ol style={{ height: rows.getTotalSize() }}>
          {rows.getVirtualItems().map((item) => {
            const event = shown[item.index]!
            const open = event.event_id === chosen
            return (
              <li key={item.key} data-index={item.index} ref={rows.measureElement} style={{ transform: `translateY(${item.start}px)` }}>
                <button type="button" aria-expanded={open} data-row className="event" onClick={() => void navigate({ search: (s) => ({ ...s, tab: 'events', event: open ? undefined : event.event_id }), replace: true })}>
                  <span className="faint mono event-number">{event.event_id}</span>
                  <span className="faint mono">{timeOfDay(event.timestamp)}</span>
                  <span className="mono event-name">{event.event}</span>
                  <span className="muted clip grow">{summary(event)}</span>
                </button>
                {open && (
                  <div className="event-body stack tight">
                    <div className="row">
                      <button type="button" className="button small" onClick={() => void navigate({ search: (s) => ({ ...s, at: event.event_id }) })}>
                        <Icon name="clock" size={14} /> View the run at this event
                      </button>
                      <Copy text={location.href} label="Copy a link to this event" icon="link" />
                    </div>
                    <pre className="command">{JSON.stringify(event, null, 2)}</pre>
                  </div>
                )}
              </li>
            )
          })}
        </ol>
      </div>
    </div>
  )
}

/** What is not a host's progress (the hosts of a plan, say) stays in the event's body. */
const hostsSaid = (hosts: StepHost[]) => hosts.length <= 3 && hosts.every((h) => h.host && h.state) && hosts.map((h) => `${h.host} ${plain(h.state)}`).join(', ')

function summary(event: SessionEvent): string {
  const p = event.payload
  const parts = [
    event.step_number && `step ${event.step_number}`,
    p['from'] !== p['to'] && p['to'] && `now ${lookOf(sessionLooks, String(p['to'])).word.toLowerCase()}`,
    p['reason'] && plain(String(p['reason'])),
    p['verdict'] && plain(String(p['verdict'])),
    event.event === 'approval.vote' && `${String(p['by'])} ${p['approved'] ? 'approved' : 'rejected'}${voteRight(String(p['quorum'] ?? ''), p as { held?: string[] })}`,
    Array.isArray(p['hosts']) && hostsSaid(p['hosts'] as StepHost[]),
    event.event === 'execution.step.filled' && Array.isArray(p['values']) && (p['values'] as { name: string }[]).map((v) => v.name).join(', '),
    p['worker_id'] && String(p['worker_id']),
    p['exit_code'] != null && `exit code ${String(p['exit_code'])}`,
    p['detail'] && String(p['detail']),
  ]
  return parts.filter(Boolean).join(' · ')
}
