import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { byExample, post, Problem, type BodyOf } from '../api/request'
import type { Preview } from '../api/shapes'
import { usePause } from '../design/usePause'

export type CommandRequest = BodyOf<'post', '/api/v1/commands'>

export interface CommandState {
  /** The latest plan. It stays while the next one loads, so that the form does not flicker. */
  plan: Preview | undefined
  /** Whether the plan or the problem is for the request as it is now. */
  isCurrent: boolean
  problem: Problem | undefined
}

/** Checks a command while the user types. Without an investigation, the server picks one. */
export function useCommand(request: CommandRequest, investigation: number | undefined): CommandState {
  const params = { path: { id: String(investigation) } }
  const typed = JSON.stringify({ ...request, diff: true })
  const checked = usePause(typed)
  const body = JSON.parse(checked) as CommandRequest
  const preview = useQuery({
    queryKey: ['plan', 'command', investigation, checked],
    queryFn: ({ signal }) =>
      byExample<Preview>(
        investigation === undefined
          ? post('/api/v1/commands/preview', { body, signal })
          : post('/api/v1/investigations/{id}/commands/preview', { params, body, signal }),
      ),
    enabled: !!body.command,
    placeholderData: keepPreviousData,
    retry: false,
    gcTime: 0,
  })
  return {
    plan: request.command && !preview.error ? preview.data : undefined,
    isCurrent: typed === checked && !preview.isPlaceholderData && !preview.isPending,
    problem: preview.error instanceof Problem ? preview.error : undefined,
  }
}
