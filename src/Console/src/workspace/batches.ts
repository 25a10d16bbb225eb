import { splitBatchName } from '../api/phraseFallback'
import type { Step } from '../api/shapes'
import { hasFailed } from '../design/states'

/** A step of the runbook. A rolling update repeats it for each batch of hosts. */
export interface BatchedStep {
  name: string
  batches: Step[]
}

/** Groups the repetitions of each step. The server names them `NAME (HOSTS)`. */
export function groupBatches(steps: readonly Step[]): BatchedStep[] {
  const hosts = new Set(steps.flatMap((step) => step.hosts ?? []).map(({ host }) => host))
  const occurrences = new Map<string, number>()
  const groups = new Map<string | number, BatchedStep>()
  for (const step of steps) {
    const { baseName, firstHost } = splitBatchName(step.name)
    const isBatch = hosts.has(firstHost)
    const occurrence = (occurrences.get(step.name) ?? 0) + 1
    occurrences.set(step.name, occurrence)
    const key = isBatch ? `${step.phase}/${occurrence}/${baseName}` : step.step_number
    const group = groups.get(key)
    groups.set(key, group ? { name: baseName, batches: [...group.batches, step] } : { name: step.name, batches: [step] })
  }
  return [...groups.values()]
}

/** Returns the batch that represents a step: the first that needs attention, and a successful one only if all are. */
export const pickBatch = (batches: readonly Step[]): Step =>
  batches.find((step) => step.rollback?.state === 'failed') ??
  batches.find(hasFailed) ??
  batches.find((step) => step.state === 'running') ??
  batches.find((step) => step.state !== 'succeeded' && step.state !== 'skipped') ??
  batches.find((step) => step.state === 'succeeded') ??
  batches[0]!

/** Combines the batches into one step for the list. */
export function mergeBatches({ name, batches }: BatchedStep): Step {
  if (batches.length === 1) return batches[0]!
  const shown = pickBatch(batches)
  const hosts = new Map([...batches, shown].flatMap((step) => step.hosts ?? []).map((result) => [result.host, result]))
  return { ...shown, name, hosts: [...hosts.values()], execution_ms: batches.reduce((sum, step) => sum + (step.execution_ms ?? 0), 0) || null }
}
