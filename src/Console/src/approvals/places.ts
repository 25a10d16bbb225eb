import type { ApprovalStep } from '../api/wire'
import { placeText } from '../design/Where'
import { describeAllHosts, describeHosts } from '../hosts/stepHosts'
import { describeTarget, findTarget } from '../targets/reference'

export const findField = (step: Pick<ApprovalStep, 'fields'>, name: string): string | undefined =>
  step.fields?.find((field) => field.name === name)?.value

/** Names where a step runs in a few words. */
export function describePlace(step: ApprovalStep): string {
  const hosts = describeHosts(step)
  if (hosts) return hosts
  const target = findTarget(step)
  if (target) return describeTarget(target)
  const connector = step.connector ?? 'command'
  if (connector === 'command') return 'a worker’s sandbox'
  return placeText(connector)
}

/** Names where all steps run. */
export function describePlaces(steps: readonly ApprovalStep[]): string {
  const others = steps.filter((step) => !step.hosts?.length && !findField(step, 'ask')).map(describePlace)
  const places = [describeAllHosts(steps), ...new Set(others)]
  return new Intl.ListFormat('en-GB').format(places.filter((place) => place !== undefined))
}
