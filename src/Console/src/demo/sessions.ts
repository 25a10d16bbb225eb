import type { Approval, Directive, Session, SessionEvent, Step } from '../api/shapes'
import { type RunbookParts, undoOf } from '../runbooks/steps'
import { describeEffect } from './effects'
import { runbooks, stepsOf } from './runbooks'
import { ago, digestOf, minute, seeded } from './seed'

const random = seeded(2026)
const pick = <T>(from: readonly T[]): T => from[Math.floor(random() * from.length)]!
const people = ['olga', 'omar', 'mei', 'jonas', 'priyanka-raghunathan', 'svetlana', 'tomasz', 'aiko', 'lucia', 'kwame'] as const
const profiles = { dev: 'dev-flex', staging: 'staging-standard', prod: 'prod-standard' } as const

type Environment = keyof typeof profiles

/** How a run of the demo stands: ended somehow, or waiting, or at work. A blocked one waits for hosts that another run has; a halted one for a person, after a failure. */
export type Fate = 'completed' | 'failed' | 'cancelled' | 'waiting_for_approval' | 'executing' | 'paused' | 'halted' | 'blocked' | 'queued'

const states: Partial<Record<Fate, Session['state']>> = { halted: 'paused', blocked: 'executing' }

/** What is chosen for a run; chance decides the rest. */
export interface Chosen {
  environment?: Environment
  by?: string
  ticket?: string
  /** What the failed step says. */
  trouble?: string
  /** Why it was started, in its starter's words. */
  reason?: string
  /** What the step that it stands at asks people. */
  ask?: Step['ask']
  /** The step that it stands at, from 0. */
  at?: number
}

const iso = (at: number) => new Date(at).toISOString()

const trouble = 'error: the request timed out after 30s'

const allowed = { verdict: 'allow', rules: [{ id: 'scope.allowed', reason: 'Allowed: no deny rule in this environment matched.' }] }
const gated = { verdict: 'require_approval', rules: [{ id: 'approval.critical', reason: 'Critical steps require approval.' }] }

export interface Made {
  session: Session
  events: SessionEvent[]
}

export function make(id: number, runbook: (typeof runbooks)[number], created: number, fate: Fate, chosen: Chosen = {}): Made {
  const environment = chosen.environment ?? (pick(runbook.environments ?? ['dev']) as Environment)
  const planned = stepsOf(runbook)
  const worker = environment === 'prod' ? 'worker-prod-1' : pick(['worker-a', 'worker-b'])
  const by = chosen.by ?? pick(people)
  const ticket = chosen.ticket ?? `${runbook.runbook_id === 'rb-cert-renewal' ? 'CHG' : 'INC'}-${1000 + id}`
  const fails = fate === 'failed' || fate === 'halted'
  const end = chosen.at ?? (fate === 'completed' ? planned.length : fails ? runbook.weakest : Math.max(0, planned.findIndex((s) => s.critical || s.approval)))
  const words = chosen.trouble ?? trouble
  const events: SessionEvent[] = []
  const approvals: Approval[] = []
  let at = created
  const tell = (event: string, payload: Record<string, unknown> = {}, step: number | null = null, actor = 'system') =>
    events.push({ event, event_id: events.length + 1, session_id: id, step_number: step, timestamp: iso(at), payload, meta: { worker_id: worker, environment, actor } })
  tell('session.created', { ticket_id: ticket, runbook_id: runbook.runbook_id, to: 'queued' }, null, by)
  at += 120 + random() * 800
  if (fate !== 'queued') tell('session.assigned', { worker_id: worker, to: 'executing' })

  const steps = planned.map((step, index): Step => {
    const number = index + 1
    const isReached = index < end || (index === end && !['cancelled', 'paused', 'blocked'].includes(fate))
    const base = stepOf(step, number, runbook)
    if (fate === 'blocked' && index === end) return { ...base, state: 'approved' }
    if (!isReached || fate === 'queued') return index === end && chosen.ask ? { ...base, ask: chosen.ask } : base
    const isGated = !!(step.critical || step.approval)
    tell('policy.decided', isGated ? gated : allowed, number)
    if (isGated) {
      const waits = fate === 'waiting_for_approval' && index === end
      const asked = at
      tell('approval.requested', { step_numbers: [number], to: 'waiting_for_approval' }, number)
      if (!waits) {
        at += minute + random() * 6 * minute
        tell('approval.vote', { by: 'anna', approved: true }, number, 'anna')
        tell('approval.resolved', { to: 'executing' }, number)
      }
      approvals.push(approvalOf(id, number, asked, waits ? null : at, step.approval?.quorum ?? '1 of approver'))
      if (waits) return { ...base, state: 'awaiting_approval' }
    }
    const began = at
    tell('execution.step.started', { attempt: 1 }, number)
    const last = fate === 'executing' && index === end
    const failed = fails && index === end
    at += 300 + number * 700 * (0.8 + random() / 2) + (index === runbook.weakest ? random() ** 6 * 60_000 : 0)
    const text = failed ? words : runbook.output[index]!
    tell('execution.step.output', { chunk_type: failed ? 'stderr' : 'stdout', data: `${text}\n`, stream_seq: 1, attempt: 1 }, number)
    if (last) return { ...base, state: 'running', attempt: 1, started_at: iso(began) }
    const execution_ms = Math.round(at - began)
    const result = { attempt: 1, started_at: iso(began), completed_at: iso(at), execution_ms, exit_code: failed ? 1 : 0 }
    if (failed) {
      tell('execution.step.failed', { reason: 'exit_code', exit_code: 1, execution_ms, attempt: 1 }, number)
      return { ...base, ...result, state: 'failed', outcome: 'failed', reason: 'exit_code' }
    }
    tell('execution.step.completed', { execution_ms, exit_code: 0, attempt: 1 }, number)
    return { ...base, ...result, state: 'succeeded', outcome: 'succeeded', hosts: base.hosts?.map((h) => ({ ...h, state: 'succeeded', outcome: 'succeeded', exit_code: 0, execution_ms: Math.round(execution_ms / 3) })) ?? base.hosts }
  })

  const isOver = fate === 'completed' || fate === 'failed' || fate === 'cancelled'
  if (isOver) tell(`session.${fate}`, { to: fate, ...(fate === 'failed' ? { reason: 'step_failed' } : {}) })
  if (fate === 'paused') tell('session.paused', { to: 'paused', detail: chosen.reason ?? null }, null, by)
  if (fate === 'halted') tell('session.paused', { to: 'paused', reason: 'step_failed' })
  return {
    events,
    session: {
      session_id: id,
      tenant_id: 'demo',
      ticket_id: ticket,
      runbook_id: runbook.runbook_id,
      runbook_version: runbook.versions,
      runbook_digest: digestOf(runbook.runbook_id + runbook.versions),
      state: states[fate] ?? (fate as Session['state']),
      reason: fails ? 'step_failed' : fate === 'cancelled' ? 'cancelled_by_operator' : null,
      validation_mode: 'critical_only',
      environment,
      environment_profile: profiles[environment],
      sandbox_profile: profiles[environment],
      transport_channel: 'websocket',
      worker_id: fate === 'queued' ? null : worker,
      current_step: isOver ? null : end + 1,
      last_event_seq: events.length,
      assignment_retry_count: 0,
      idempotency_key: null,
      requested_by: by,
      created_at: iso(created),
      started_at: events[1]?.timestamp ?? null,
      completed_at: isOver ? iso(at) : null,
      steps,
      approvals,
      outputs: Object.fromEntries(
        steps.filter((s) => s.completed_at).map((s) => [s.step_number, { stdout_tail: runbook.output[s.step_number - 1]!, stderr_tail: '', bytes: runbook.output[s.step_number - 1]!.length, truncated: false }]),
      ),
      title: runbook.title,
      detail: fate === 'paused' ? (chosen.reason ?? null) : null,
      ...(fate === 'paused' && { stopped_by: by, directives: [goOn(end + 1, []), toEnd] }),
      ...(fate === 'halted' && { directives: [{ directive: 'retry', effect: `retry step ${end + 1}`, steps: [end + 1] }, goOn(end + 2, [end + 1]), toEnd] }),
      break_glass: null,
      origin: originOf(by, chosen.reason),
      inputs: inputsOf(runbook),
      failure: fails ? { step_number: end + 1, name: planned[end]!.name, detail: words, reason: 'exit_code', exit_code: 1 } : null,
      recap: fails ? { cause: { heading: `Failed at step ${end + 1} (${planned[end]!.name}), exit 1`, detail: words } } : null,
      progress: progressOf(steps),
    },
  }
}

/** As the API says what a paused run accepts. */
const goOn = (step: number, without: number[]): Directive => ({ directive: 'resume', effect: `continue with step ${step}${without.map((n) => `, skipping step ${n}`).join('')}`, steps: without })
const toEnd: Directive = { directive: 'cancel', effect: 'end the run without rolling back', steps: [] }

const inputsOf = ({ inputs = [] }: RunbookParts) => (inputs.length > 0 ? Object.fromEntries(inputs.map((i) => [i.name, i.default])) : null)

function originOf(by: string, reason: string | undefined): Session['origin'] {
  const [source, name] = by.includes(':') ? (by.split(':') as ['schedule' | 'hook', string]) : (['person', by] as const)
  return source === 'person' && !reason ? null : { source, name, reason: reason ?? null, alert: null }
}

/** As the API counts it. */
function progressOf(steps: readonly Step[]): NonNullable<Session['progress']> {
  const parts: NonNullable<Session['progress']>['parts'] = []
  for (const { state } of steps) {
    const last = parts.at(-1)
    if (last?.state === state) last.count++
    else parts.push({ state, count: 1 })
  }
  return { steps: steps.length, done: steps.filter((s) => s.state === 'succeeded').length, parts, began_at: steps.find((s) => s.started_at)?.started_at ?? null }
}

function stepOf(step: ReturnType<typeof stepsOf>[number], number: number, runbook: (typeof runbooks)[number]): Step {
  const before = runbook.prechecks?.length ?? 0
  const main = before + (runbook.steps?.length ?? 0)
  return {
    step_number: number,
    name: step.name,
    phase: number <= before ? 'precheck' : number <= main ? 'main' : 'postcheck',
    state: 'pending',
    reason: null,
    outcome: null,
    command: step.command,
    args: { timeout: 300, cwd: '/work', shell: false },
    attempt: 0,
    blast_radius: step.blast_radius,
    critical: step.critical ?? false,
    destructive: false,
    effect: describeEffect(step),
    irreversible: step.irreversible ?? false,
    approval_policy: step.critical ? 'critical' : 'automatic',
    sandbox_profile: 'dev-flex',
    credentials_used: [],
    exit_code: null,
    execution_ms: null,
    started_at: null,
    completed_at: null,
    rollback: step.rollback ? { command: undoOf(step.rollback), conditions: ['failure'], state: null, outcome: null, exit_code: null, digest: null, become: null } : null,
    targets: [],
    action_budget: null,
    digest: digestOf(step.name),
    detail: null,
    connector: step.connector ?? null,
    hosts: (step.hosts ?? []).map((host) => ({ host, state: 'pending', outcome: null, reason: null, exit_code: null, execution_ms: null, detail: null, outputs: [], kept_files: [] })),
    rollout: step.hosts ? { at_once: 1, stop_after: 1, canary: 0 } : null,
    step_id: null,
    outputs: [],
    when: null,
    files: [],
    fields: [],
    kept_files: [],
    ask: null,
  }
}

const approvalOf = (session: number, step: number, asked: number, decided: number | null, quorum: string): Approval => ({
  approval_id: `appr-${session}-${step}`,
  step_numbers: [step],
  state: decided ? 'approved' : 'notified',
  reason: null,
  digest: digestOf(`${session}/${step}`),
  quorum,
  votes: decided ? [{ by: 'anna', role: 'approver', approved: true, notes: null, at: iso(decided), held: ['approver', 'sre'], owner: null, break_glass: null, mark: null }] : [],
  requested_at: iso(asked),
  expires_at: decided ? null : ago(-(8 + (session % 7) * 5) * minute),
  escalated_from: null,
})
