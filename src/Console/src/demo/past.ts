import type { Approval, Session, SessionEvent, Step } from '../api/shapes'

const nothingYet = { state: 'pending', reason: null, outcome: null, attempt: 0, exit_code: null, execution_ms: null, started_at: null, completed_at: null, detail: null } as const

/** A run as it was after one of its events, as the API tells it; undefined for an event that it never had. */
export function sessionAt(session: Session, all: readonly SessionEvent[], at: number): Session | undefined {
  if (!(at >= 1 && at <= all.length)) return undefined
  if (at === all.length) return session
  const events = all.slice(0, at)
  const has = (name: string, step?: number) => events.some((e) => e.event === name && (step === undefined || e.step_number === step))
  const approvals = session.approvals.filter((a) => has('approval.requested', a.step_numbers[0])).map((a) => approvalAt(a, has('approval.resolved', a.step_numbers[0])))
  const steps = session.steps.map((s) => stepAt(s, has))
  return {
    ...session,
    state: events.findLast((e) => typeof e.payload['to'] === 'string')!.payload['to'] as Session['state'],
    reason: null,
    detail: null,
    failure: null,
    recap: null,
    worker_id: has('session.assigned') ? session.worker_id : null,
    started_at: has('session.assigned') ? session.started_at : null,
    completed_at: null,
    current_step: steps.find((s) => s.state !== 'succeeded')?.step_number ?? null,
    last_event_seq: at,
    steps,
    approvals,
    outputs: Object.fromEntries(Object.entries(session.outputs).filter(([step]) => has('execution.step.output', Number(step)))),
  }
}

const approvalAt = (approval: Approval, isDecided: boolean): Approval => (isDecided ? approval : { ...approval, state: 'notified', votes: [] })

function stepAt(step: Step, has: (name: string, step: number) => boolean): Step {
  const number = step.step_number
  if (has('execution.step.completed', number) || has('execution.step.failed', number)) return step
  const hosts = (step.hosts ?? []).map((h) => ({ ...h, state: 'pending' as const, outcome: null, exit_code: null, execution_ms: null }))
  if (has('execution.step.started', number)) return { ...step, ...nothingYet, hosts, state: 'running', attempt: 1, started_at: step.started_at }
  const waits = has('approval.requested', number) && !has('approval.resolved', number)
  return { ...step, ...nothingYet, hosts, state: waits ? 'awaiting_approval' : 'pending' }
}
