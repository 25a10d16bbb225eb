import type { Session, Step } from '../../api/shapes'
import { lookOf, plain, sessionLooks, stepLook } from '../../design/states'
import { duration } from '../../design/text'
import { inputsOf } from '../../workspace/GivenInputs'
import { formatRunbook } from '../runbookName'

/** One thing of two runs. */
export interface Pair {
  name: string
  a: string
  b: string
}

const isSame = (pair: Pair) => pair.a === pair.b

/** What is different first; what is equal is folded. */
export const split = (pairs: readonly Pair[]) => ({ different: pairs.filter((p) => !isSame(p)), equal: pairs.filter(isSame) })

export function factsOf(a: Session, b: Session): Pair[] {
  const pair = (name: string, of: (run: Session) => string | null | undefined): Pair => ({ name, a: of(a) ?? '', b: of(b) ?? '' })
  return [
    pair('State', (s) => lookOf(sessionLooks, s.state).word),
    pair('Reason', (s) => s.reason && plain(s.reason)),
    pair('Runbook', formatRunbook),
    pair('Profile', (s) => s.environment_profile),
    pair('Started by', (s) => s.requested_by),
    pair('Worker', (s) => s.worker_id),
  ]
}

const textOf = (value: unknown) => (value === undefined ? '' : typeof value === 'string' ? value : JSON.stringify(value))

export function inputPairs(a: Session, b: Session): Pair[] {
  const [one, other] = [inputsOf(a), inputsOf(b)]
  return [...new Set([...Object.keys(one), ...Object.keys(other)])].map((name) => ({ name, a: textOf(one[name]), b: textOf(other[name]) }))
}

export interface StepPair {
  number: number
  a: Step | undefined
  b: Step | undefined
  different: boolean
}

/** A rolling update repeats a step for each batch of hosts, so its number can differ between runs. */
const keyOf = (step: Step) => JSON.stringify([step.name, step.hosts?.map(({ host }) => host) ?? []])

/** Pairs the steps that have the same name and hosts, and then those whose name is unique in both runs. */
function matchSteps(a: readonly Step[], b: readonly Step[]): Map<number, number> {
  const unused = new Map<string, number[]>()
  a.forEach((step, index) => unused.set(keyOf(step), [...(unused.get(keyOf(step)) ?? []), index]))
  const findOnly = (steps: readonly Step[], name: string) => {
    const index = steps.findIndex((step) => step.name === name)
    return index >= 0 && index === steps.findLastIndex((step) => step.name === name) ? index : undefined
  }
  const matches = new Map<number, number>()
  b.forEach((step, index) => {
    const match = unused.get(keyOf(step))?.shift() ?? (findOnly(b, step.name) === undefined ? undefined : findOnly(a, step.name))
    if (match !== undefined) matches.set(index, match)
  })
  return matches
}

/** Lists the second run's steps, and then those that only the first has. */
export function stepPairs(a: Session, b: Session): StepPair[] {
  const matches = matchSteps(a.steps, b.steps)
  const matched = new Set(matches.values())
  const pair = (number: number, one: Step | undefined, other: Step | undefined): StepPair => {
    const same = one && other && one.state === other.state && one.exit_code === other.exit_code
    return { number, a: one, b: other, different: !same || isSlower(one.execution_ms, other.execution_ms) }
  }
  return [
    ...b.steps.map((step, index) => pair(index + 1, a.steps[matches.get(index) ?? -1], step)),
    ...a.steps.flatMap((step, index) => (matched.has(index) ? [] : [pair(index + 1, step, undefined)])),
  ]
}

/** Whether two durations are worth a look: by a quarter, and by more than a second. */
const isSlower = (a: number | null | undefined, b: number | null | undefined) =>
  a != null && b != null && Math.abs(a - b) >= Math.max(1000, Math.max(a, b) / 4)

export function stepText(step: Step | undefined): string {
  if (!step) return 'not in this run'
  if (step.state === 'approved') return 'not run'
  const took = step.execution_ms != null && duration(step.execution_ms)
  return [stepLook(step).word.toLowerCase(), step.exit_code && `exit ${step.exit_code}`, took].filter(Boolean).join(', ')
}
