import type { ApprovalStep } from '../api/wire'
import { count } from '../design/text'
import { placeText } from '../design/Where'

export const findField = (step: Pick<ApprovalStep, 'fields'>, name: string): string | undefined =>
  step.fields?.find((field) => field.name === name)?.value

/** Names where a step runs in a few words. */
export function describePlace(step: ApprovalStep): string {
  const hostCount = step.host_count ?? step.hosts?.length ?? 0
  if (hostCount > 0) return hostCount === 1 ? step.hosts![0]! : count(hostCount, 'host')
  for (const kind of ['database', 'cluster']) {
    const name = findField(step, kind)?.split(/\s/)[0]
    if (name) return `${kind} ${name}`
  }
  return (step.connector ?? 'command') === 'command' ? 'a worker’s sandbox' : placeText(step.connector)
}

/** Names where all steps run. Hosts that several steps share count once. */
export function describePlaces(steps: readonly ApprovalStep[]): string {
  const hosts = [...new Set(steps.flatMap((step) => step.hosts ?? []))]
  const shortened = steps.filter((step) => (step.host_count ?? 0) > (step.hosts?.length ?? 0))
  const total = Math.max(hosts.length, ...shortened.map((step) => step.host_count!))
  const isLowerBound = shortened.length > 0 && steps.filter((step) => step.hosts?.length).length > 1
  const hostPlaces = total > 1 ? [`${isLowerBound ? 'at least ' : ''}${count(total, 'host')}`] : hosts
  const others = steps.filter((step) => !step.hosts?.length && !findField(step, 'ask')).map(describePlace)
  return new Intl.ListFormat('en-GB').format([...hostPlaces, ...new Set(others)])
}
