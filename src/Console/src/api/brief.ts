import { get } from './request'
import type { Session } from './shapes'

/** Query parameters for a list of runs or approvals whose size does not depend on the number of steps. */
export const briefList = { steps: false, view: 'brief' } as const

/** Fetches the brief form of a run, which is complete unless the run is large. */
export const getBriefRun = (id: number, signal?: AbortSignal, at?: number): Promise<Session> =>
  get('/api/v1/executions/{id}', { params: { path: { id }, query: { at, view: 'brief' } }, ...(signal && { signal }) })

/** Whether the response lists only some of the run's steps or hosts. The totals are then in `summary`. */
export const isExcerpt = (session: Pick<Session, 'summary'>): boolean => session.summary?.complete === false

/** Counts the run's steps, or those in one state, including steps that the response omits. */
export function countSteps({ summary, steps }: Pick<Session, 'summary' | 'steps'>, state?: string): number {
  if (!summary) return steps.filter((s) => state === undefined || s.state === state).length
  return state === undefined ? summary.step_count : (summary.step_states.find((s) => s.state === state)?.count ?? 0)
}
