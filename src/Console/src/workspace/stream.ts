import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useEffect, useState, useSyncExternalStore } from 'react'
import { isExcerpt } from '../api/brief'
import { renewed, token } from '../api/session'
import type { Session, SessionEvent } from '../api/shapes'
import { browserHost, SessionFeed, type FeedState } from './feed'
import { getStepEvents, recentStartOf } from './history'
import { tellsHosts } from './hosts'
import { Log } from './log'
import { oneAtATime } from './refresh'

/** All that the session's events have said so far: its output as lines, the rest as a list. Pages are told once a frame, however many events came. */
export class SessionStream {
  readonly session: number
  /** The event after which the stream starts; 0 if it has the whole history. */
  readonly after: number
  log = new Log()
  events: SessionEvent[] = []
  state: FeedState = 'connecting'
  /** The number of the last event. */
  last = 0
  version = 0
  private readonly feed: SessionFeed
  private readonly watchers = new Set<() => void>()
  /** Every event received, including output. Kept only without the whole history, so that earlier events can be put in front. */
  private readonly received: SessionEvent[] = []
  private due = false
  private sent: string | null = null

  constructor(session: number, after: number, onChange: (event: SessionEvent) => void) {
    this.session = session
    this.after = this.last = after
    this.feed = new SessionFeed(
      browserHost(session, () => (this.sent = token())),
      (events) => {
        for (const event of events) this.take(event, onChange)
      },
      (state) => {
        this.state = state
        if (state === 'refused') void renewed(this.sent).then((again) => again && this.feed.resume())
        this.changed()
      },
      after,
    )
  }

  readonly watch = (changed: () => void) => {
    this.watchers.add(changed)
    return () => this.watchers.delete(changed)
  }

  readonly hurry = () => this.feed.hurry()

  stop(): void {
    this.feed.stop()
  }

  /** Puts events from before the start of the stream in front of the received ones, replacing any that were put there before. */
  setEarlierEvents(earlier: readonly SessionEvent[]): void {
    this.log = new Log()
    this.events = []
    for (const event of [...earlier, ...this.received]) this.record(event)
    this.changed()
  }

  private take(event: SessionEvent, onChange: (event: SessionEvent) => void) {
    this.last = event.event_id
    if (this.after > 0) this.received.push(event)
    this.record(event)
    if (event.event !== 'execution.step.output') onChange(event)
    this.changed()
  }

  private record(event: SessionEvent) {
    this.log.add(event)
    if (event.event !== 'execution.step.output') this.events.push(event)
  }

  private changed() {
    if (this.due) return
    this.due = true
    const tell = () => {
      this.due = false
      this.version++
      for (const one of this.watchers) one()
    }
    // A hidden page draws no frames, but its title and toasts go on.
    if (document.hidden) setTimeout(tell, 100)
    else requestAnimationFrame(tell)
  }
}

const refreshEvery = 80
const refreshLargeRunEvery = 1000

/**
 * Follows a run while the page is shown, and refetches the run and the approvals after each event that may change them.
 * @param run The run, once it has been fetched.
 * @param wantsAll Whether to load the whole history of a large run. Otherwise, the stream has its latest events and those of `step`.
 */
export function useStream(run: Session | undefined, wantsAll: boolean, step: number | undefined): SessionStream | null {
  const session = run?.session_id
  const isLarge = !!run && isExcerpt(run)
  const isPartial = isLarge && !wantsAll
  const queries = useQueryClient()
  const [stream, setStream] = useState<SessionStream | null>(null)
  useEffect(() => {
    if (session === undefined) return
    const known = queries.getQueryData<Session>(['session', session])
    let over = false
    let approvals = false
    const refresh = oneAtATime(
      () => {
        if (over) return Promise.resolve()
        const asked = [queries.invalidateQueries({ queryKey: ['session', session] })]
        if (approvals) asked.push(queries.invalidateQueries({ queryKey: ['approvals'] }))
        approvals = false
        return Promise.all(asked)
      },
      () => new Promise((resolve) => setTimeout(resolve, isLarge ? refreshLargeRunEvery : refreshEvery)),
    )
    const made = new SessionStream(session, isPartial && known ? recentStartOf(known) : 0, (event) => {
      // The host counts of a large run come from the server, so host events refetch it too.
      if (isLarge ? event.event_id <= (known?.last_event_seq ?? 0) : tellsHosts(event)) return
      approvals ||= event.event.startsWith('approval.')
      refresh()
    })
    setStream(made)
    window.addEventListener('online', made.hurry)
    return () => {
      window.removeEventListener('online', made.hurry)
      over = true
      made.stop()
    }
  }, [session, isLarge, isPartial, queries])
  useEarlierStepEvents(stream, step)
  useSyncExternalStore(stream?.watch ?? noWatch, () => stream?.version ?? 0)
  return stream?.session === session ? stream : null
}

/** Adds the events that the selected step had before the start of a partial stream. */
function useEarlierStepEvents(stream: SessionStream | null, step: number | undefined): void {
  const earlier = useQuery({
    queryKey: ['step-events', stream?.session, step, stream?.after],
    queryFn: ({ signal }) => getStepEvents(stream!.session, step!, stream!.after, signal),
    enabled: !!stream?.after && step !== undefined,
    staleTime: Infinity,
  }).data
  useEffect(() => {
    if (stream?.after) stream.setEarlierEvents(earlier ?? [])
  }, [stream, earlier])
}

const noWatch = () => () => undefined
