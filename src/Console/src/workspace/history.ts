import { byExample, get } from '../api/request'
import type { Session, SessionEvent } from '../api/shapes'

const recentEventCount = 100

/** The event after which a large run is followed. A run with no started step has no output, so none of its earlier events are needed. */
export const recentStartOf = (session: Pick<Session, 'steps' | 'last_event_seq'>): number =>
  session.steps.some((s) => s.started_at || s.attempt > 1) ? Math.max(0, session.last_event_seq - recentEventCount) : session.last_event_seq

/** Fetches one step's events up to and including `lastEventId`. */
export async function getStepEvents(id: number, step: number, lastEventId: number, signal: AbortSignal): Promise<SessionEvent[]> {
  const events: SessionEvent[] = []
  for (let since = 0; since < lastEventId; ) {
    const params = { path: { id }, query: { step, since, limit: 1000 } }
    const page = await byExample<{ events: SessionEvent[]; next: number }>(get('/api/v1/executions/{id}/events', { params, signal }))
    if (page.events.length === 0) break
    events.push(...page.events.filter((e) => e.event_id <= lastEventId))
    since = page.next
  }
  return events
}
