import { countSteps } from '../api/brief'
import { get } from '../api/request'
import type { Session } from '../api/shapes'
import { findFixedSteps, findRerunHosts, type StepTarget } from './hosts'

/** Fetches the hosts on which a large run is not complete. The result equals that of `findRerunHosts` for the full run. */
export async function fetchRemainingHosts(run: Pick<Session, 'session_id' | 'steps' | 'summary'>, runbookSteps: readonly StepTarget[]): Promise<string[]> {
  const path = { id: run.session_id }
  // The list of hosts counts every step, so it cannot be used if some steps must be ignored.
  if (countSteps(run, 'skipped') > 0 || findFixedSteps(runbookSteps).length > 0)
    return findRerunHosts(await get('/api/v1/executions/{id}', { params: { path } }), runbookSteps).remaining
  const remaining: string[] = []
  let cursor: string | undefined
  do {
    const page = await get('/api/v1/executions/{id}/hosts', { params: { path, query: { limit: 200, cursor } } })
    remaining.push(...page.items.filter((h) => h.steps_done < h.step_count).map((h) => h.host))
    cursor = page.next_cursor ?? undefined
  } while (cursor)
  return remaining
}
