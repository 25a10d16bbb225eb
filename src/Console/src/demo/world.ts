import type { ApprovalItem, AuditEntry, BreakGlass, Flag, Hook, Host, Session, Worker } from '../api/shapes'
import type { CapacityHistory, RunbookStatistics, Schedule, ServiceAccount } from '../api/wire'
import { summaries } from './runbooks'
import { ago, day, digestOf, hour, minute, now, seeded } from './seed'
import { sessions } from './history'

const isLive = (s: Session) => !['completed', 'failed', 'cancelled'].includes(s.state)

const worker = (worker_id: string, environments: Worker['environments'], max_concurrency: number, more: Partial<Worker> = {}): Worker => {
  const held = sessions.filter((s) => s.worker_id === worker_id && isLive(s))
  const waiting = held.filter((s) => s.state !== 'executing').length
  return {
    worker_id,
    state: held.some((s) => s.state === 'executing') ? 'executing' : held.length > 0 ? 'assigned' : 'idle',
    reason: null,
    capabilities: ['bash', 'ssh', 'openssl'],
    environments,
    network_segment: environments.includes('prod') ? 'production' : 'office',
    max_concurrency,
    current_load: held.length,
    sessions: held.map((s) => s.session_id),
    last_heartbeat_at: ago(4000),
    registered_at: ago(41 * day),
    version: '1.3.0',
    transport: 'websocket',
    sandbox: ['bubblewrap', 'seccomp'],
    assignments: held.map((s) => ({ assignment_id: `a-${s.session_id}`, session_id: s.session_id, running: s.state === 'executing' })),
    labels: {},
    round_trip_ms: 3,
    waiting,
    ...more,
  }
}

export const workers: readonly Worker[] = [
  worker('worker-a', ['dev', 'staging'], 20),
  worker('worker-b', ['dev', 'staging'], 20),
  worker('worker-c', ['dev'], 2, { state: 'draining', reason: 'kernel update' }),
  worker('worker-prod-1', ['prod'], 24),
]

/** Busy by day, quiet at night, with a queue when all slots are taken. */
export function workerHistory(): CapacityHistory {
  const random = seeded(7)
  const samples = Array.from({ length: 288 }, (_, n) => {
    const at = Math.floor(now / (5 * minute)) * 5 * minute - (287 - n) * 5 * minute
    const daylight = Math.max(0, Math.sin(((new Date(at).getHours() - 6) / 14) * Math.PI))
    const wanted = Math.round(daylight * 55 * (0.6 + random() * 0.6) + random() * 5)
    return { at: new Date(at).toISOString(), slots: 64, used: Math.min(64, wanted), queued: Math.max(0, wanted - 62) * 2 }
  })
  const failed = sessions.find((s) => s.worker_id === 'worker-b')
  const failures = failed ? [{ worker_id: 'worker-b', session_id: failed.session_id, at: ago(5 * hour), reason: 'ack_timeout' }] : []
  return { since: ago(day), samples, failures }
}

export const approvals = (isOpen: boolean): ApprovalItem[] =>
  sessions.flatMap((s) =>
    s.approvals
      .filter((a) => (a.state === 'notified') === isOpen)
      .map((a): ApprovalItem => {
        const steps = s.steps.filter((step) => a.step_numbers.includes(step.step_number))
        return {
          ...a,
          session_id: s.session_id,
          ticket_id: s.ticket_id,
          runbook_id: s.runbook_id,
          title: s.title ?? '',
          commands: steps.map((step) => step.command),
          blast_radius: steps[0]!.blast_radius,
          environment: s.environment,
          requested_by: s.requested_by,
          seconds_left: 480,
          eligible: s.requested_by !== 'olga',
          ineligible_reason: s.requested_by === 'olga' ? 'self_approval' : null,
          successor: null,
          requested_by_owner: null,
          steps: steps.map((step) => ({
            ...step,
            rollback: step.rollback ? { ...step.rollback, timeout_seconds: 300 } : null,
            credentials: [],
            writable: [],
            network: [],
            hosts: (step.hosts ?? []).map((h) => h.host),
            logins: (step.hosts ?? []).map((h) => `deploy@${h.host}.example.com`),
            host_count: null,
          })),
          rules: [{ id: 'critical-step', reason: 'the step is marked as critical' }],
          may_decide: ['anna', 'olga'],
          recap: { effect_label: steps.some((step) => step.rollback) ? 'can be undone' : 'no automatic undo', request_parts: [{ text: `${s.requested_by} ${isOpen ? 'wants' : 'asked'} to run ${s.title} in ${s.environment}.`, kind: 'text' }] },
          origin: s.origin,
          requester_problem: null,
          findings: {
            about: null,
            steps: s.steps
              .filter((step) => step.step_number < a.step_numbers[0]! && step.completed_at)
              .map(({ step_number, name, state, exit_code, completed_at }) => ({
                step_number,
                name,
                state,
                exit_code,
                ended_at: completed_at!,
                output: s.outputs[step_number]?.stdout_tail ?? '',
                has_more: false,
              })),
          },
        }
      }),
  )

export const hosts: readonly Host[] = ['web-1', 'web-2', 'web-3', 'db-1', 'db-2'].map((name, n) => ({
  name,
  address: `192.0.2.${n + 11}`,
  port: 22,
  user: 'deploy',
  jump_host: null,
  key_credential: 'cred-ssh-deploy',
  certificate: false,
  login_from: null,
  key_exchange: null,
  login_profile: false,
  become_method: 'sudo',
  become_credential: null,
  host_keys: [],
  host_key_fingerprints: [`SHA256:${digestOf(name).slice(0, 43)}`],
  labels: { role: name.slice(0, -2), site: n % 2 === 0 ? 'fra' : 'ams' },
  environment: n < 3 ? 'staging' : 'prod',
  source: null,
  missing_since: null,
  version: 1,
  updated_at: ago(20 * day),
  updated_by: 'ada',
}))

const nightly = new Date(now)
nightly.setUTCHours(27, 0, 0, 0)

export const schedules: readonly Schedule[] = [
  {
    name: 'nightly-health',
    runbook_id: 'rb-service-health',
    ticket_id: 'SCHEDULE-nightly-health',
    environment_profile: 'prod-standard',
    validation_mode: null,
    inputs: {},
    reason: 'Nightly health check before the backup',
    cron: '0 3 * * *',
    every: null,
    anchor: null,
    time_zone: 'UTC',
    quiet: [],
    jitter: null,
    catch_up: 'skip',
    max_lateness: null,
    overlap: 'skip',
    paused: null,
    owner: 'olga',
    version: 2,
    updated_at: ago(12 * day),
    updated_by: 'olga',
    refused_in_a_row: 0,
    last_run: null,
    next: [0, 1, 2].map((n) => ({ at: new Date(nightly.getTime() + n * day).toISOString(), local: new Date(nightly.getTime() + n * day).toISOString() })),
    cron_days: null,
  },
]

export const hooks: readonly Hook[] = [
  {
    hook_id: 'hook-demo',
    name: 'alertmanager',
    kind: 'alertmanager',
    path: null,
    rules: [
      {
        name: 'disk',
        when: [{ pointer: '/labels/alertname', equals: 'DiskFull', one_of: null, pattern: null, exists: null }],
        ticket: 'INC-{{/labels/instance}}',
        runbook: 'rb-disk-pressure',
        environment_profile: 'staging-standard',
        inputs: {},
        on_resolved: 'note',
      },
    ],
    starts_per_minute: 10,
    live_runs: 20,
    owner: 'ada',
    version: 1,
    updated_at: ago(30 * day),
    updated_by: 'ada',
    waiting: 0,
  },
]

export const accounts: readonly ServiceAccount[] = [
  {
    name: 'deploy-pipeline',
    kind: 'account',
    owner: 'mei',
    team: 'web',
    description: 'Restarts the web servers after a release',
    roles: ['operator'],
    runbooks: ['rb-rolling-restart'],
    environments: ['staging'],
    expires_at: null,
    enabled: true,
    disabled_reason: null,
    starts_per_day: 40,
    starts_per_host_per_day: null,
    starts_in_last_day: 6,
    tokens: [{ id: 'demo-token', created_at: ago(20 * day), created_by: 'ada', expires_at: ago(-70 * day), revoked_at: null, revoked_by: null, last_used_at: ago(2 * hour) }],
    created_at: ago(60 * day),
    created_by: 'ada',
    updated_at: ago(20 * day),
    updated_by: 'ada',
    version: 3,
  },
]

export const flags: readonly Flag[] = ['worker_orchestration.enabled', 'ui.task_workspace.enabled'].map((name) => ({
  name,
  enabled: true,
  scope: 'global',
  updated_by: 'ada',
  updated_at: ago(50 * day),
  note: null,
}))

export const breakGlass: readonly BreakGlass[] = []

/** What the sessions and the runbooks left in the audit log, newest first. */
export const audit: readonly AuditEntry[] = [
  ...sessions.flatMap((s) => {
    const entry = (at: string, actor: string, action: string, outcome = 'ok'): AuditEntry => ({
      at,
      actor,
      tenant: 'demo',
      action,
      object: `session:${s.session_id}`,
      outcome,
      ip: '192.0.2.40',
      trace_id: digestOf(at).slice(0, 32),
      detail: s.ticket_id,
    })
    const votes = s.approvals.flatMap((a) => a.votes.map((v) => entry(v.at, v.by, 'approval.vote')))
    const refused = s.session_id % 17 === 0 ? [entry(s.created_at, s.requested_by, 'approval.vote', 'self_approval')] : []
    return [entry(s.created_at, s.requested_by, 'session.create'), ...votes, ...refused]
  }),
  ...summaries().map(
    (r): AuditEntry => ({
      at: r.updated_at,
      actor: r.updated_by,
      tenant: 'demo',
      action: 'runbook.put',
      object: `runbook:${r.runbook_id}`,
      outcome: 'ok',
      ip: '192.0.2.41',
      trace_id: null,
      detail: `version ${r.version}`,
    }),
  ),
].sort((a, b) => b.at.localeCompare(a.at))

const quantile = (values: number[], part: number) => [...values].sort((a, b) => a - b)[Math.floor(Math.max(0, values.length - 1) * part)] ?? null

const tookOf = (s: Session) => Date.parse(s.completed_at ?? s.created_at) - Date.parse(s.created_at)

function numbersOf(runs: readonly Session[]): RunbookStatistics['total'] {
  const of = (state: string) => runs.filter((r) => r.state === state)
  const took = of('completed').map(tookOf)
  return { runs: runs.length, completed: of('completed').length, failed: of('failed').length, cancelled: of('cancelled').length, median_ms: quantile(took, 0.5), p95_ms: quantile(took, 0.95) }
}

/** The same numbers as the API works out, of the demo's runs. */
export function statisticsOf(runbook_id: string): RunbookStatistics {
  const runs = sessions.filter((s) => s.runbook_id === runbook_id).reverse()
  const days = [...new Set(runs.map((r) => r.created_at.slice(0, 10)))]
  const steps = runs[0]?.steps ?? []
  return {
    runbook_id,
    since: ago(30 * day),
    complete: true,
    total: numbersOf(runs),
    days: days.map((d) => ({ day: d, numbers: numbersOf(runs.filter((r) => r.created_at.startsWith(d))) })),
    newest: runs
      .filter((r) => r.completed_at)
      .map((r) => ({
        session_id: r.session_id,
        runbook_version: r.runbook_version,
        state: r.state,
        created_at: r.created_at,
        duration_ms: tookOf(r),
        execution_ms: r.steps.reduce((sum, s) => sum + (s.execution_ms ?? 0), 0),
      })),
    steps: steps.map(({ step_number, name }, n) => {
      const ran = runs.map((r) => r.steps[n]!).filter((s) => s.started_at)
      const took = ran.flatMap((s) => s.execution_ms ?? [])
      return { step_number, name, runs: ran.length, failed: ran.filter((s) => s.outcome === 'failed').length, retried: 0, median_ms: quantile(took, 0.5), p95_ms: quantile(took, 0.95) }
    }),
  }
}

