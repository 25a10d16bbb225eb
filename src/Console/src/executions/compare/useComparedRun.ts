import { useQuery } from '@tanstack/react-query'
import { getBriefRun, isExcerpt } from '../../api/brief'
import { get } from '../../api/request'
import type { Session } from '../../api/shapes'

/** The number of steps compared by default. It equals the step limit of a small run on the server. */
export const initialStepCount = 200

async function getRunWithFirstSteps(id: number, signal: AbortSignal): Promise<Session> {
  const run = await getBriefRun(id, signal)
  if (!isExcerpt(run)) return run
  const page = await get('/api/v1/executions/{id}/steps', { params: { path: { id }, query: { limit: initialStepCount } }, signal })
  return { ...run, steps: page.items }
}

/** Fetches a run whose `steps` are consecutive from step 1. Unless `wantsAllSteps` is set, a large run has only its first steps. */
export const useComparedRun = (id: number | undefined, wantsAllSteps: boolean) =>
  useQuery({
    queryKey: ['session', id, wantsAllSteps ? 'full' : 'first-steps'],
    queryFn: ({ signal }) => (wantsAllSteps ? get('/api/v1/executions/{id}', { params: { path: { id: id! } }, signal }) : getRunWithFirstSteps(id!, signal)),
    enabled: id !== undefined,
    placeholderData: (previous) => (previous?.session_id === id ? previous : undefined),
  })
