import type { SessionEvent, Step } from '../api/shapes'
import { isStopped } from './failure'

/** An event that people look for when they look back. */
export interface Landmark {
  event: number
  kind: 'step' | 'wait' | 'failed' | 'rollback'
  name: string
}

const kinds: Record<string, { kind: Landmark['kind']; name: (step: string) => string }> = {
  'execution.step.started': { kind: 'step', name: (step) => `${step} started` },
  'execution.step.failed': { kind: 'failed', name: (step) => `${step} failed` },
  'execution.rollback.started': { kind: 'rollback', name: (step) => `rollback of ${step} started` },
  'approval.requested': { kind: 'wait', name: () => 'approval requested' },
  'session.paused': { kind: 'wait', name: () => 'paused' },
}

const stopped: (typeof kinds)[string] = { kind: 'wait', name: (step) => `${step} stopped` }

const most = 60

/** The landmarks of a run: steps, waits for people, failures and rollbacks. Of very many only the failures and waits. */
export function landmarks(events: readonly SessionEvent[], steps: readonly Pick<Step, 'step_number' | 'label'>[] = []): Landmark[] {
  const labels = new Map<number | null, string | null | undefined>(steps.map((step) => [step.step_number, step.label]))
  const all = events.flatMap((e) => {
    const found = isStopped(e) ? stopped : kinds[e.event]
    return found ? [{ event: e.event_id, kind: found.kind, name: found.name(labels.get(e.step_number) ?? `step ${e.step_number}`) }] : []
  })
  return all.length <= most ? all : all.filter((m) => m.kind !== 'step').slice(0, most)
}
