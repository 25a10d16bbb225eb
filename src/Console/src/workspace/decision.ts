import type { Rule } from '../api/request'
import type { SessionEvent } from '../api/shapes'
import { quorumText } from '../approvals/quorum'

/** What policy said of a step before it ran. */
export interface Decision {
  verdict: string
  rules: readonly Rule[]
}

/** The last decision about a step itself; one about its rollback is another. */
export function decisionOf(events: readonly SessionEvent[], step: number): Decision | undefined {
  const event = events.findLast((e) => e.event === 'policy.decided' && e.step_number === step && !e.payload['is_rollback'])
  return event && { verdict: String(event.payload['verdict']), rules: (event.payload['rules'] ?? []) as Rule[] }
}

/** Who would have been asked about a step that somebody on call ran alone, in words; undefined for any other step. */
export function passedOver(events: readonly SessionEvent[], step: number): string | undefined {
  const event = events.findLast(({ event, payload }) => event === 'approval.resolved' && (payload['step_numbers'] as number[] | undefined)?.includes(step))
  const isAlone = (event?.payload['rules'] as Rule[] | undefined)?.some((r) => r.id === 'emergency.alone')
  return isAlone ? `Emergency change: bypassed the required approval (${quorumText(String(event!.payload['quorum']))})` : undefined
}
