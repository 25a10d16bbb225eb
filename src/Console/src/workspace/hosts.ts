import type { Session, SessionEvent, Step, StepHost } from '../api/shapes'
import type { HostCounts, RunHost as ListedHost } from '../api/wire'
import { hasFailed, hostResultLook, type StateLook } from '../design/states'

/** More than these are not listed one by one: their numbers come first, and the list shows what is in sight. */
export const mostListed = 20

/** An event that only says what has become of hosts. With a thousand of them there are as many, so the session is not asked for after each: `withHosts` adds them. */
export const tellsHosts = (event: SessionEvent): boolean => event.event === 'execution.step.hosts'

/** The session with what its newer events say of hosts; the same object when they say nothing. */
export function withHosts(session: Session, events: readonly SessionEvent[]): Session {
  const told = new Map<number, Map<string, StepHost>>()
  let first = events.length
  while (first > 0 && events[first - 1]!.event_id > session.last_event_seq) first--
  for (const event of events.slice(first)) {
    if (!tellsHosts(event) || event.step_number === null) continue
    const step = session.steps.find((s) => s.step_number === event.step_number)
    if (!step) continue
    let hosts = told.get(event.step_number)
    if (!hosts) told.set(event.step_number, (hosts = new Map((step.hosts ?? []).map((h) => [h.host, h]))))
    for (const host of event.payload['hosts'] as StepHost[]) hosts.set(host.host, event.payload['is_rollback'] ? undone(hosts.get(host.host) ?? host, host) : host)
  }
  if (told.size === 0) return session
  return { ...session, steps: session.steps.map((s) => (told.has(s.step_number) ? { ...s, hosts: [...told.get(s.step_number)!.values()] } : s)) }
}

/** A rollback changes a host's state only when it went well, as the API has it too. */
function undone(before: StepHost, told: StepHost): StepHost {
  const explainsFailure = before.state === 'failed' && !before.rollback_failed
  if (told.state === 'succeeded') return { ...before, state: 'rolled_back', rollback_failed: false, detail: explainsFailure ? before.detail : null }
  return told.state === 'failed' ? { ...before, rollback_failed: true, detail: `its rollback failed: ${told.detail ?? 'see its output'}` } : before
}

export type HostGroup = 'failed' | 'running' | 'rolled_back' | 'open' | 'succeeded'

/** In the order in which one wants to see them. */
export const hostGroups: Record<HostGroup, { word: string; look: string }> = {
  failed: { word: 'failed', look: 'failed' },
  running: { word: 'running', look: 'running' },
  rolled_back: { word: 'rolled back', look: 'rolled_back' },
  open: { word: 'pending', look: 'pending' },
  succeeded: { word: 'succeeded', look: 'succeeded' },
}

export const groupOf = (host: StepHost): HostGroup =>
  hasFailed(host) ? 'failed' : host.state === 'running' || host.state === 'rolled_back' || host.state === 'succeeded' ? host.state : 'open'

export function countHosts(hosts: readonly StepHost[]): Record<HostGroup, number> {
  const counts = { failed: 0, running: 0, rolled_back: 0, open: 0, succeeded: 0 }
  for (const host of hosts) counts[groupOf(host)]++
  return counts
}

export type GroupCounts = Record<HostGroup, number>

const toGroupCounts = ({ failed, running, rolled_back, pending, succeeded }: HostCounts): GroupCounts => ({ failed, running, rolled_back, open: pending, succeeded })

/** Counts a step's hosts, including those that the response omits. */
export const countStepHosts = (step: Partial<Pick<Step, 'hosts' | 'host_counts'>>): GroupCounts => (step.host_counts ? toGroupCounts(step.host_counts) : countHosts(step.hosts ?? []))

export const totalOf = (counts: GroupCounts): number => Object.values(counts).reduce((sum, n) => sum + n, 0)

/** As hosts go through them. */
export const inOrder: readonly HostGroup[] = ['succeeded', 'failed', 'rolled_back', 'running', 'open']

/** `37 succeeded, 2 failed, 961 pending`; once the step is over, what it did not come to is "not run". */
export function countsText(counts: GroupCounts, over: boolean): string {
  return inOrder
    .filter((g) => counts[g] > 0)
    .map((g) => `${counts[g].toLocaleString('en')} ${wordOf(g, over)}`)
    .join(', ')
}

export const wordOf = (group: HostGroup, over: boolean): string => (group === 'open' && over ? 'not run' : hostGroups[group].word)

/** The hosts that fit what was typed and chosen, those that failed first. */
export function sorted(hosts: readonly StepHost[], text: string, group: HostGroup | null): StepHost[] {
  const wanted = text.trim().toLowerCase()
  const order = Object.keys(hostGroups)
  return hosts
    .filter((h) => (group === null || groupOf(h) === group) && (wanted === '' || `${h.host} ${h.reason?.replaceAll('_', ' ') ?? ''} ${h.detail ?? ''}`.toLowerCase().includes(wanted)))
    .map((host, n) => ({ host, n, rank: order.indexOf(groupOf(host)) }))
    .sort((a, b) => a.rank - b.rank || a.n - b.n)
    .map((h) => h.host)
}

export const hostLook = (host: StepHost, over: boolean): StateLook => (groupOf(host) === 'open' ? { word: over ? 'Not run' : 'Pending', icon: 'pending', tone: 'calm' } : hostResultLook(host))

/** A host of a run, over all steps that act on it. */
export interface RunHost {
  host: string
  group: HostGroup
  /** How many steps have succeeded there, and how many there are. */
  done: number
  steps: number
  /** The step at which it stands. */
  at: number
  /** How that step ended there, if it failed. */
  failure?: StepHost | undefined
}

/**
 * The hosts of a run in the order in which they are taken, by the steps that have begun anywhere: those after them say nothing of a host. A step that
 * waits to run again has begun.
 */
export function hostsOfRun(session: Pick<Session, 'steps'>): RunHost[] {
  const found = new Map<string, RunHost>()
  const withSuccess = new Set<string>()
  const last = session.steps.findLast((s) => s.hosts?.some((h) => groupOf(h) !== 'open' || s.attempt > 1))?.step_number ?? 0
  for (const step of session.steps)
    for (const one of step.hosts ?? []) {
      const known = found.get(one.host) ?? { host: one.host, group: 'succeeded', done: 0, steps: 0, at: step.step_number }
      const group = groupOf(one)
      found.set(one.host, known)
      if (!step.serves_step) known.steps++
      if (!step.serves_step && group === 'succeeded') known.done++
      if (group === 'succeeded') withSuccess.add(one.host)
      if (group === 'succeeded' || (group === 'open' && (step.step_number > last || known.group !== 'succeeded'))) continue
      if (group === 'rolled_back' && known.group === 'failed') continue
      Object.assign(known, { group, at: step.step_number, failure: group === 'failed' ? one : undefined })
    }
  for (const host of found.values()) if (!withSuccess.has(host.host) && host.group === 'succeeded') host.group = 'open'
  return [...found.values()]
}

export const toRunHost = (host: ListedHost): RunHost => ({
  host: host.host,
  group: host.state === 'pending' ? 'open' : (host.state as HostGroup),
  done: host.steps_done - (host.previews_done ?? 0),
  steps: host.step_count - (host.preview_count ?? 0),
  at: host.step_number,
  failure: host.failure ?? undefined,
})

export interface HostOverview {
  counts: GroupCounts
  /** All hosts or, for a large run, the first that failed, are running or are pending. */
  hosts: RunHost[]
}

export function hostOverviewOf(session: Pick<Session, 'steps' | 'summary'>): HostOverview {
  if (session.summary?.complete === false) return { counts: toGroupCounts(session.summary.host_counts), hosts: session.summary.hosts.map(toRunHost) }
  const hosts = hostsOfRun(session)
  const counts = countHosts([])
  for (const host of hosts) counts[host.group]++
  return { counts, hosts }
}

/** Names the first hosts of a group and counts the rest. */
export const groupNames = ({ counts, hosts }: HostOverview, group: HostGroup): string => hostNames(hosts.filter((h) => h.group === group), counts[group])

/** The part of a runbook's step that says where it acts. */
export interface StepTarget {
  name?: string
  hosts?: unknown
  steps?: readonly StepTarget[]
}

/** Names of the steps that act on hosts which the runbook names itself, such as a load balancer. */
export const findFixedSteps = (steps: readonly StepTarget[]): string[] =>
  steps.flatMap((s) => [...(s.name && s.hosts && !JSON.stringify(s.hosts).includes('{{') ? [s.name] : []), ...findFixedSteps(s.steps ?? [])])

/**
 * The hosts for a rerun. `remaining` are all on which the run is not complete: failed, rolled back, half done or not begun. Hosts that only fixed
 * steps act on are left out, because they do not belong in the runbook's input.
 */
export function findRerunHosts(session: Pick<Session, 'steps'>, runbookSteps: readonly StepTarget[]): { all: string[]; failed: string[]; remaining: string[] } {
  const fixed = findFixedSteps(runbookSteps)
  const steps = session.steps.filter((s) => !fixed.some((name) => s.name === name || s.name.startsWith(`${name} (`)))
  // A step is also skipped on a host that failed earlier, which then counts through that failure.
  const results = steps.filter((s) => s.state !== 'skipped').flatMap((s) => s.hosts ?? [])
  const all = [...new Set(results.map((h) => h.host))]
  const select = (test: (host: StepHost) => boolean) => {
    const found = new Set(results.filter(test).map((h) => h.host))
    return all.filter((host) => found.has(host))
  }
  return { all, failed: select(hasFailed), remaining: select((h) => h.state !== 'succeeded') }
}

const mostNamed = 4

/** `web-1, web-2 and 7 more`. */
export function hostNames(hosts: readonly { host: string }[], total = hosts.length): string {
  const names = hosts.slice(0, total > mostNamed ? mostNamed - 1 : mostNamed).map((h) => h.host)
  const rest = total - names.length
  return rest > 0 ? `${names.join(', ')} and ${rest.toLocaleString('en')} more` : names.length > 1 ? `${names.slice(0, -1).join(', ')} and ${names.at(-1)}` : (names[0] ?? '')
}
