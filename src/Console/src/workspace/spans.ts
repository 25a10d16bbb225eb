import type { SessionEvent } from '../api/shapes'
import { isStopped } from './failure'

export type Track = 'queue' | 'wait' | 'run' | 'failed' | 'rollback' | 'pause'

/** A stretch of the session's time and what it went into. */
export interface TimeSpan {
  track: Track
  /** The step, or null for the session itself. */
  step: number | null
  from: number
  /** Null while it goes on. */
  to: number | null
  name: string
}

const opening: Record<string, { track: Track; name: string }> = {
  'session.created': { track: 'queue', name: 'Queued' },
  'session.queued': { track: 'queue', name: 'Queued' },
  'approval.requested': { track: 'wait', name: 'Waiting for approval' },
  'execution.step.started': { track: 'run', name: 'Running' },
  'execution.rollback.started': { track: 'rollback', name: 'Rolling back' },
  'session.paused': { track: 'pause', name: 'Paused' },
}

const closing: Record<string, Track[]> = {
  'session.assigned': ['queue'],
  'approval.resolved': ['wait'],
  'approval.expired': ['wait'],
  'execution.step.completed': ['run'],
  'execution.step.failed': ['run'],
  'execution.rollback.completed': ['rollback'],
  'session.resumed': ['pause'],
  'session.directive': ['pause'],
  'session.completed': ['queue', 'wait', 'run', 'rollback', 'pause'],
  'session.failed': ['queue', 'wait', 'run', 'rollback', 'pause'],
  'session.cancelled': ['queue', 'wait', 'run', 'rollback', 'pause'],
}

/** Where the time went, from the events alone: waits count as much as work. */
export function timeSpans(events: readonly SessionEvent[]): TimeSpan[] {
  const spans: TimeSpan[] = []
  const open: TimeSpan[] = []
  for (const event of events) {
    // A run stays paused when it gives up its locks.
    if (event.payload['directive'] === 'yield_locks') continue
    const at = Date.parse(event.timestamp)
    const whole = event.event.startsWith('session.')
    for (const track of closing[event.event] ?? []) {
      for (const span of open.filter((s) => s.track === track && (whole || track === 'queue' || s.step === stepOf(event)))) {
        span.to = at
        if (event.event === 'execution.step.failed' && !isStopped(event)) span.track = 'failed'
        open.splice(open.indexOf(span), 1)
      }
    }
    const begun = opening[event.event]
    if (!begun || open.some((s) => s.track === begun.track && s.step === stepOf(event))) continue
    const span = { ...begun, step: stepOf(event), from: at, to: null }
    spans.push(span)
    open.push(span)
  }
  return spans
}

// A gate names its steps in the payload; it is drawn at the first of them.
function stepOf(event: SessionEvent): number | null {
  if (event.event.startsWith('session.')) return null
  const steps = event.payload['step_numbers']
  return event.step_number ?? (Array.isArray(steps) ? Number(steps[0]) : null)
}
