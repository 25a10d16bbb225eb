import type { Choice } from '../design/Dialog'
import type { Tone } from '../design/states'
import { count } from '../design/text'
import type { EvidenceRow } from './shapes'

export interface Route {
  schedule_id: string
  provider: string
}

export interface Retry {
  delivery_id: string
  audit_id: string
  provider: string
  /** `retry`, `wait` or `suppress`. */
  action: string
  next_retry_at?: string
}

/** What can be decided about a retry; the API knows the same five. */
export const retryChoices: readonly Choice[] = [
  { value: 'accepted', verb: 'Accept', effect: 'The delivery will be retried the next time the retry worker runs in live mode (not as a dry run).' },
  { value: 'deferred', verb: 'Defer', effect: 'The retry is postponed until someone accepts it.' },
  { value: 'escalated', verb: 'Escalate', effect: 'The delivery is escalated for review and is not retried.' },
  { value: 'resolved', verb: 'Resolve', effect: 'Marks the cause of the failure as fixed. The delivery will be retried the next time the retry worker runs in live mode (not as a dry run).' },
  { value: 'dismissed', verb: 'Dismiss', effect: 'The delivery is not retried.' },
]

/** What was notified and nobody has answered for since: one route per schedule and provider. */
export function openRoutes(plans: readonly EvidenceRow[], acknowledgements: readonly EvidenceRow[]): Route[] {
  const open = new Map<string, Route>()
  for (const plan of plans) {
    const schedule = String(plan['schedule_id'] ?? '')
    for (const provider of listOf(plan['selected_providers'])) {
      const answered = acknowledgements.some((a) => a['schedule_id'] === schedule && a['provider'] === provider && a.created_at >= plan.created_at)
      if (schedule && !answered) open.set(`${schedule}/${provider}`, { schedule_id: schedule, provider })
    }
  }
  return [...open.values()]
}

/** The newest retry plan and what it would retry. */
export const latestRetries = (plans: readonly EvidenceRow[]): [string, Retry[]] => [
  plans[0] ? String(plans[0]['retry_plan_id'] ?? plans[0].session_id) : '',
  decisionsOf(plans).filter((d) => d.action === 'retry'),
]

export const countWaitingRetries = (plans: readonly EvidenceRow[]): number => decisionsOf(plans).filter((d) => d.action === 'wait').length

/** Why there is no retry to decide about, and whether a new plan would bring one. */
export function withoutRetry(plans: readonly EvidenceRow[], failing: number, now: number): { reason: string; plan: boolean } {
  const decisions = decisionsOf(plans)
  const due = decisions.flatMap((d) => (d.action === 'wait' && d.next_retry_at ? [Date.parse(d.next_retry_at)] : [])).sort((a, b) => a - b)[0]
  if (failing === 0) return { reason: 'No deliveries need a retry', plan: false }
  if (due !== undefined && due > now) return { reason: `Nothing to review until the next retry is due at ${minute(due)}`, plan: false }
  if (due !== undefined) return { reason: 'The retry plan is out of date because a retry is now due', plan: true }
  if (decisions.length > 0) return { reason: 'The failed deliveries have reached the retry limit', plan: false }
  return { reason: 'A delivery failed and has no retry plan yet', plan: true }
}

export interface RunAnswer {
  run: { generated_at: string; status: string; dry_run: boolean; schedule: { window_end: string }; summary: { selected_retry_count: number } }
  retry_results?: { delivery: { success: boolean } | null; skipped: string | null }[]
}

/** What came of running the worker by hand. In each window of its schedule the same decisions make one run: the API answers with that one again. */
export function runResult({ run, retry_results: results = [] }: RunAnswer, isRepeated: boolean): { tone: Tone; text: string } {
  if (isRepeated) {
    const [from, until] = [run.generated_at, run.schedule.window_end].map((at) => minute(Date.parse(at)))
    return { tone: 'wait', text: `The retry worker was not started, because nothing has changed since it last ran at ${from}. The result of that run is valid until ${until}.` }
  }
  if (run.status === 'failed') return { tone: 'bad', text: 'The retry worker failed. The error has been logged.' }
  const selected = run.summary.selected_retry_count
  const retries = (n: number) => count(n, 'retry', 'retries')
  if (run.dry_run) return { tone: 'ok', text: `Dry run recorded: ${retries(selected)} would be sent.` }
  if (selected === 0) return { tone: 'calm', text: 'Nothing was sent, because no accepted retry is waiting.' }
  const delivered = results.filter((result) => result.delivery?.success).length
  if (delivered === selected) return { tone: 'ok', text: `The retry worker sent ${retries(delivered)}.` }
  const cause = results.some((result) => result.skipped === 'connector_config_not_configured') ? 'A connector is no longer configured.' : 'Review the failed deliveries.'
  return { tone: 'bad', text: `${delivered} of ${retries(selected)} arrived. ${cause}` }
}

const minute = (at: number): string => new Date(at).toLocaleTimeString('en-GB', { hour: '2-digit', minute: '2-digit' })

function decisionsOf(plans: readonly EvidenceRow[]): Retry[] {
  const plan = plans[0]?.['acknowledgement_audit_delivery_retry_plan'] as { retry_decisions?: Retry[] } | undefined
  return plan?.retry_decisions ?? []
}

const listOf = (value: unknown): string[] => (Array.isArray(value) ? value.map(String) : [])
