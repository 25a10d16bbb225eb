import type { ApprovalItem } from '../api/shapes'
import type { ApprovalStep } from '../api/wire'

export interface AskedStep {
  number: number
  command: string | string[]
  /** What the API knows beside the command; approvals from before it did have none. */
  about: ApprovalStep | undefined
}

/** The steps of an approval, each with its own command; what is repeated for other hosts is there once, with all of them. */
export const stepsOf = (item: Pick<ApprovalItem, 'step_numbers' | 'commands' | 'steps'>): AskedStep[] =>
  item.step_numbers
    .map((number, n) => ({ number, command: item.commands[n] ?? '', about: item.steps.find((s) => s.step_number === number) }))
    .filter((s) => s.about || item.steps.length === 0)

/** `1 to 5000`, `3, 5`: numbers of steps, long rows of them as a range. */
export function stepNumbers(numbers: readonly number[]): string {
  const rows: number[][] = []
  for (const n of numbers) {
    const row = rows.at(-1)
    if (row && row.at(-1) === n - 1) row.push(n)
    else rows.push([n])
  }
  return rows.map((row) => (row.length < 5 ? row.join(', ') : `${row[0]} to ${row.at(-1)}`)).join(', ')
}

/** Groups the steps that have the same key, in the order of their first step. */
export function groupSteps(steps: readonly ApprovalStep[], keyOf: (step: ApprovalStep) => string): ApprovalStep[][] {
  const groups = new Map<string, ApprovalStep[]>()
  for (const step of steps) {
    const key = keyOf(step)
    if (!groups.get(key)?.push(step)) groups.set(key, [step])
  }
  return [...groups.values()]
}

/** Identifies where a step runs. Shortened host lists never match, because their remaining hosts can differ. */
export function placeKey({ step_number, connector, hosts, logins, rollout, host_count }: ApprovalStep): string {
  if (!hosts?.length) return connector ?? 'command'
  return JSON.stringify([hosts, logins, rollout, (host_count ?? 0) > hosts.length && step_number])
}
