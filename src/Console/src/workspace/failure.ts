import type { Session, SessionEvent, Step, StepHost } from '../api/shapes'
import { hasFailed } from '../design/states'
import { spans } from './ansi'
import type { Log } from './log'

const unfinished = ['pending', 'awaiting_approval', 'approved']

/**
 * The step at which a session failed, was rejected or was stopped; undefined when there is none, or when the session went on after it. A rollback
 * does not hide it: the step keeps its reason.
 */
export function failedStep(session: Session): Step | undefined {
  if (!['failed', 'paused', 'rollback', 'cancelled'].includes(session.state)) return undefined
  const last = session.steps.findLast((s) => !unfinished.includes(s.state))
  return last?.reason ? last : undefined
}

/** Whether a rollback would take the step back: one that ran, or one that a person did. */
export const mayUndo = (s: Step): boolean =>
  !!s.rollback && !s.is_unchanged && (s.rollback.ask ? s.state === 'succeeded' : !!s.started_at && ['succeeded', 'failed'].includes(s.state))

/** Whether a step ended because somebody asked for it, as by a pause, and not by a fault. */
export const isStopped = ({ event, payload }: SessionEvent): boolean => event === 'execution.step.failed' && payload['reason'] === 'cancelled' && payload['outcome'] !== 'unknown'

/** Hosts on which a step went wrong, also those that were rolled back since. */
export const failedHosts = (step: Pick<Step, 'hosts'>): StepHost[] => (step.hosts ?? []).filter(hasFailed)

/** The server's account of a failure, as one line. */
export function formatCause({ recap, detail }: Pick<Session, 'recap' | 'detail'>): string {
  const parts = recap?.cause ? [recap.cause.heading, recap.cause.detail] : [detail]
  return plainLine(parts.filter(Boolean).join(': '))
}

/** The line of the output that says why a step failed; -1 when none does. */
export const errorLine = (log: Log, step: Step): number => log.findError(step.step_number, step.attempt, failedHosts(step).map((h) => h.host))

/** A line without its colours. */
export const plainLine = (line: string): string =>
  spans(line)
    .map((s) => s.text)
    .join('')
    .trim()

export interface Order {
  by: string
  words: string
}

/** Whether the output of a step may say why it failed: one that was rejected or stopped did not fail by itself. */
export const hasError = (step: Step | undefined): boolean => !!step && step.reason !== 'rejected' && step.reason !== 'cancelled'

/** The order of a person that a rollback or a cancellation followed: who gave it, and why. */
export function orderOf(session: Session, events: readonly SessionEvent[]): Order | undefined {
  const event =
    session.state === 'cancelled'
      ? events.findLast((e) => e.event === 'session.cancelled')
      : events.findLast((e) => e.event === 'session.resumed' || (e.event === 'session.directive' && e.payload['directive'] === 'rollback'))
  if (!event || event.event === 'session.resumed') return undefined
  // The reason of a state is a name; the person's words stand beside it.
  const words = event.payload[event.event === 'session.directive' ? 'reason' : 'detail']
  return { by: String(event.meta.actor ?? ''), words: String(words ?? '') }
}
