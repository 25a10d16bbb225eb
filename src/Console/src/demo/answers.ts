import type { AuditEntry, Preview, Session } from '../api/shapes'
import type { ChainView, HistogramBucket, SessionHistogram, WhyView } from '../api/wire'
import { approvalOf, undoOf } from '../runbooks/steps'
import { buildCatalog, connectors, credentials, listCredentialUses, onCall, retention } from './administration'
import { describeEffect } from './effects'
import { sessionAt } from './past'
import { hostsOf, runbooks, runbookText, stepsOf, summaries } from './runbooks'
import { ago, digestOf } from './seed'
import { eventsOf, sessions } from './history'
import { policy, presets } from './policy'
import { accounts, approvals, audit, breakGlass, flags, hooks, hosts, schedules, statisticsOf, workerHistory, workers } from './world'

type Query = URLSearchParams

/** An answer of the demo: a value as JSON, text as it is, or a refusal. */
export type Answer = { json: unknown } | { text: string; type: string } | { status: number; code: string; detail: string }

const missing: Answer = { status: 404, code: 'not_found', detail: 'This item does not exist in the demo.' }
const refused = { status: 403, code: 'demo', detail: 'This is a demo with sample data. You cannot make changes.' }

const one = (value: unknown): Answer => (value === undefined ? missing : { json: value })

function page(all: readonly unknown[], query: Query): Answer {
  const [from, limit] = [Number(query.get('cursor') ?? 0), Number(query.get('limit') ?? 50)]
  return { json: { items: all.slice(from, from + limit), next_cursor: from + limit < all.length ? String(from + limit) : null } }
}

const fits = (value: string | null, asked: string | null): boolean => !asked || (asked.endsWith('*') ? (value ?? '').startsWith(asked.slice(0, -1)) : value === asked)
const has = (fields: readonly (string | null)[], text: string | null): boolean => !text || fields.join(' ').toLowerCase().includes(text.toLowerCase())
const within = (at: string, query: Query): boolean => at >= (query.get('since') ?? '') && at < (query.get('until') ?? '9')

const found = (query: Query, ignored?: string): Session[] =>
  sessions.filter(
    (s) =>
      (['state', 'environment', 'ticket_id', 'requested_by', 'worker_id', 'runbook_id'] as const).every((name) => name === ignored || fits(s[name], query.get(name))) &&
      fits(s.origin?.source ?? 'person', query.get('source')) &&
      has([s.ticket_id, s.runbook_id, s.requested_by], query.get('text')) &&
      !['host', 'cluster', 'database', 'target'].some((kind) => query.has(kind)) &&
      within(s.created_at, query),
  )

function counts(query: Query): Answer {
  const all = found(query, 'state')
  const states = [...new Set(all.map((s) => s.state))]
  return { json: { items: states.map((state) => ({ state, count: all.filter((s) => s.state === state).length })), complete: true } }
}

/** Counted as the API does, by the query's own intervals. */
function histogram(query: Query): Answer {
  const [since, until] = [query.get('since')!, query.get('until')!]
  const width = Number(query.get('interval') ?? 3600) * 1000
  const buckets = new Map<number, HistogramBucket>()
  for (const { created_at, state } of found(query)) {
    const at = Date.parse(since) + Math.floor((Date.parse(created_at) - Date.parse(since)) / width) * width
    const bucket = buckets.get(at) ?? { at: new Date(at).toISOString(), completed: 0, failed: 0, cancelled: 0, live: 0 }
    bucket[state === 'completed' || state === 'failed' || state === 'cancelled' ? state : 'live']++
    buckets.set(at, bucket)
  }
  return { json: { since, until, interval_seconds: width / 1000, items: [...buckets.values()], complete_since: since } satisfies SessionHistogram }
}

const entries = (query: Query): AuditEntry[] =>
  audit.filter(
    (e) =>
      fits(e.actor, query.get('actor')) &&
      fits(e.action, query.get('action')) &&
      fits(e.object, query.get('object')) &&
      (!query.get('outcome') || (e.outcome === 'ok') === (query.get('outcome') === 'ok')) &&
      has([e.actor, e.action, e.object, e.outcome, e.detail], query.get('text')) &&
      within(e.at, query),
  )

const chainOf = (s: Session): ChainView => ({ intact: true, events: s.last_event_seq, head: digestOf(`head ${s.session_id}`), break: null, archive: null })

/** A run that is under way without a running step waits for the hosts of another one, which is paused. */
function why(s: Session): WhyView {
  const holder = s.state === 'executing' && s.steps.every((step) => step.state !== 'running') ? sessions.find((other) => other.state === 'paused' && other.runbook_id === s.runbook_id) : undefined
  const waits = { waiting_for_approval: 'an approval', queued: 'a matching worker' }[s.state as string]
  return {
    tenant_id: s.tenant_id,
    state: s.state,
    waiting_for: holder ? `target host:web-2, locked by run ${holder.session_id}` : (waits ?? 'nothing'),
    queue_position: s.state === 'queued' ? 1 : null,
    next_try_at: null,
    workers: s.state === 'queued' ? workers.map(({ worker_id, state }) => ({ worker_id, state, fits: false, rule: 'full', detail: 'has no free slots' })) : [],
    locks: holder ? [{ target: 'host:web-2', held_by_session: holder.session_id }] : [],
    approvals: s.approvals.filter((a) => a.state === 'notified').map((a) => a.approval_id),
  }
}

/** What would run, by the same rules of thumb as the runbook's page: the demo has no policy of its own. */
function preview(body: Record<string, unknown>): Answer {
  const id = body['runbook_id'] ?? /^runbook_id: (\S+)/m.exec(String(body['draft']))?.[1]
  const runbook = runbooks.find((r) => r.runbook_id === id)
  if (!runbook) return { ...refused, detail: 'In this demo, you can preview plans only for the sample runbooks.' }
  const asked = String(body['environment'] ?? 'dev')
  const profile = String(body['environment_profile'] ?? (asked === 'dev' ? 'dev-flex' : `${asked}-standard`))
  const environment = profile.split('-')[0]!
  const isAllowed = runbook.environments?.includes(environment) ?? true
  const plan: Preview = {
    runbook_id: runbook.runbook_id,
    runbook_version: runbook.versions,
    runbook_digest: digestOf(runbook.runbook_id + runbook.versions),
    title: runbook.title,
    environment_profile: profile,
    environment,
    validation_mode: 'critical_only',
    startable: isAllowed,
    problems: isAllowed ? [] : [{ code: 'environment_not_allowed', detail: `This runbook cannot run in ${environment}.`, rules: [] }],
    rollback_plan: [],
    point_of_no_return: null,
    steps: stepsOf(runbook).map((step, n) => {
      const asked = approvalOf(step)
      const quorum = step.approval?.quorum ?? `${asked?.split(' ')[0] ?? 1} of approver`
      return {
        step_number: n + 1,
        name: step.name,
        phase: 'main',
        command: step.command,
        verdict: asked ? 'require_approval' : 'allow',
        rules: [],
        reason: '',
        gate: asked ? { quorum, automatic: false, eligible: ['anna'], rules: [] } : null,
        blast_radius: step.blast_radius,
        sandbox_profile: profile,
        controls: [],
        credentials: [],
        writable: [],
        network: [],
        targets: [],
        connector: step.connector ?? 'command',
        hosts: step.hosts ?? [],
        rollout: null,
        rollback: step.rollback ? { command: undoOf(step.rollback), conditions: ['failure'] } : null,
        effect: describeEffect(step),
        irreversible: step.irreversible ?? false,
        digest: digestOf(step.name),
      }
    }),
  }
  return { json: plan }
}

const people = ['olga', 'omar', 'anna', 'ben'].map((name, n) => ({ name, groups: ['sre'], roles: [{ role: n < 2 ? 'operator' : 'approver', through: ['sre'] }] }))

function findRunbooks(query: Query) {
  const ids = query.getAll('id')
  const words = (query.get('text') ?? '').toLowerCase().split(/\s+/)
  const fitting = summaries().filter((r) => (ids.length > 0 ? ids.includes(r.runbook_id) : words.every((w) => has([r.title, r.runbook_id, r.owner, ...hostsOf(r.runbook_id)], w))))
  return query.get('retired') === 'true' ? [] : fitting
}

const lists: Record<string, (query: Query) => Answer> = {
  executions: (q) => page(found(q), q),
  approvals: (q) => page(approvals(q.get('state') !== 'decided'), q),
  workers: (q) => page(workers, q),
  'worker-history': () => ({ json: workerHistory() }),
  hosts: (q) => page(hosts.filter((h) => fits(h.environment, q.get('environment')) && has([h.name, h.address], q.get('text'))), q),
  people: (q) => page(people.filter((p) => has([p.name, ...p.roles.map((r) => r.role)], q.get('text'))), q),
  databases: (q) => page([], q),
  clouds: (q) => page([], q),
  'slack-link': () => ({ json: { available: false, slack_user: null, expires_at: null } }),
  'kube-clusters': (q) => page([], q),
  'account-requests': (q) => page([], q),
  schedules: (q) => page(schedules, q),
  hooks: (q) => page(hooks, q),
  sources: (q) => page([], q),
  accounts: (q) => page(accounts, q),
  runbooks: (q) => page(findRunbooks(q), q),
  'runbook-catalog': (q) => ({ json: buildCatalog(findRunbooks(q).filter((r) => fits(r.owner, q.get('owner')))) }),
  credentials: (q) => page(credentials, q),
  'host-results': (q) => page([], q),
  'notification-channels': (q) => page(connectors, q),
  notifications: (q) => page([], q),
  'on-call': (q) => page(onCall, q),
  retention: () => ({ json: retention }),
  me: () => ({ json: me }),
  'runbook-proposals': (q) => page([], q),
  policy: () => ({ json: policy }),
  access: () => ({ json: { items: [] } }),
  grants: (q) => page([], q),
  'target-proposals': (q) => page([], q),
  'user-proposals': (q) => page([], q),
  users: () => ({ json: { items: [], is_enabled: false, provider_issuer: null } }),
  investigations: (q) => page([], q),
  'break-glass': (q) => page(breakGlass, q),
  'feature-flags': (q) => page(flags, q),
  audit: (q) => page(entries(q), q),
  evidence: (q) => page(found(q).map((session) => ({ session, chain: chainOf(session) })), q),
}

function ofSession(id: string, rest: string[], query: Query): Answer {
  if (id === 'counts') return counts(query)
  if (id === 'histogram') return histogram(query)
  const session = sessions.find((s) => String(s.session_id) === id)
  if (!session) return missing
  switch (rest[0]) {
    case undefined:
      return query.has('at') ? one(sessionAt(session, eventsOf(session.session_id), Number(query.get('at')))) : { json: session }
    case 'why':
      return { json: why(session) }
    case 'chain':
      return { json: chainOf(session) }
    case 'events':
      return { json: { events: eventsOf(session.session_id).filter((e) => e.event_id > Number(query.get('since') ?? 0)), next: session.last_event_seq } }
    default:
      return missing
  }
}

function table(query: Query): Answer {
  const columns = ['at', 'actor', 'action', 'object', 'outcome', 'detail'] as const
  return { type: 'text/csv', text: [columns.join(), ...entries(query).map((e) => columns.map((c) => `"${e[c] ?? ''}"`).join())].join('\r\n') }
}

function read(parts: string[], query: Query): Answer {
  const [kind, id, ...rest] = parts as [string, ...string[]]
  if (id === undefined) return lists[kind]?.(query) ?? missing
  if (rest[0] === 'removal') return missing
  if (kind === 'executions') return ofSession(id, rest, query)
  if (kind === 'runbooks') return rest[0] === 'statistics' ? { json: statisticsOf(id) } : one(runbookText(id, query.has('version') ? Number(query.get('version')) : undefined))
  if (kind === 'policy' && id === 'proposals') return page([], query)
  if (kind === 'policy' && id === 'preset') return { json: presets }
  if (kind === 'credentials') return page(rest[0] === 'usage' ? listCredentialUses(id) : [], query)
  if (kind === 'retention') return page([], query)
  if (kind === 'evidence') return { ...refused, detail: 'This demo has no signed evidence to check.' }
  if (kind === 'workers') return one(workers.find((w) => w.worker_id === id))
  if (kind === 'hosts' && rest[0] === 'access') return { json: { groups: [], items: [{ user: me.subject, can: ['run_commands', 'run_runbooks', 'approve'] }] } }
  if (kind === 'tickets' && id === 'runs') return page(sessions.filter((s) => s.ticket_id === query.get('ticket_id')), query)
  if (kind === 'hosts') return rest[0] === 'history' ? page([], query) : one(hosts.find((h) => h.name === id))
  if (kind === 'schedules') return rest[0] === 'runs' ? { json: { items: [] } } : one(schedules.find((s) => s.name === id))
  if (kind === 'hooks') return rest[0] === 'deliveries' || rest[0] === 'waiting' ? page([], query) : one(hooks.find((h) => h.name === id))
  if (kind === 'accounts' && rest[0] === 'owner') return { json: { name: accounts.find((a) => a.name === id)?.owner, warning: null } }
  if (kind === 'accounts') return id === 'agents' ? { json: { stopped: false, reason: null, by: null, at: null } } : one(accounts.find((a) => a.name === id))
  return kind === 'audit' && id === 'csv' ? table(query) : missing
}

const me = { token: 'demo', expires_in: 86_400, subject: 'olga', tenant: 'demo', roles: ['viewer', 'operator', 'approver', 'admin', 'auditor'] }

/** Answers a request of the console, as the API would where nothing is changed. */
export function answer(method: string, address: URL, body: string): Answer {
  const parts = address.pathname.split('/').filter(Boolean).map(decodeURIComponent)
  if (parts[0] === 'auth') return { json: { session: { ...me, expires_at: ago(-86_400_000) }, ways: { issuer: null, development: [], why_not: null }, issuer_away: false, issuer_sign_out: null } }
  if (parts[0] !== 'api') return missing
  const path = parts.slice(2)
  if (method === 'GET') return read(path, address.searchParams)
  if (path.join('/') === 'executions/preview') return preview(JSON.parse(body || '{}') as Record<string, unknown>)
  if (path.join('/') === 'runbooks/validate') return { json: { valid: true, problems: [], warnings: [], lines: [] } }
  if (path.join('/') === 'policy/check') return { json: { problems: [], doubts: [] } }
  if (path.join('/') === 'schedules/preview') return { json: { next: schedules[0]!.next, quiet: 0, problems: [] } }
  return refused
}
