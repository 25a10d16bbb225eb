import type { ApprovalStep } from '../api/wire'
import { count } from '../design/text'

/** Returns the name of a step's only host or the number of its hosts, or undefined if it has none. */
export function describeHosts(step: ApprovalStep): string | undefined {
  const hostCount = step.host_count ?? step.hosts?.length ?? 0
  if (hostCount > 1) return count(hostCount, 'host')
  return step.hosts?.[0]
}

/** Does the same for several steps. Hosts that they share count once. */
export function describeAllHosts(steps: readonly ApprovalStep[]): string | undefined {
  const hosts = [...new Set(steps.flatMap((step) => step.hosts ?? []))]
  const shortened = steps.filter((step) => (step.host_count ?? 0) > (step.hosts?.length ?? 0))
  const total = Math.max(hosts.length, ...shortened.map((step) => step.host_count!))
  if (total <= 1) return hosts[0]
  const isLowerBound = shortened.length > 0 && steps.filter((step) => step.hosts?.length).length > 1
  if (isLowerBound) return `at least ${count(total, 'host')}`
  return count(total, 'host')
}
