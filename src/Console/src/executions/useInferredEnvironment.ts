import { useQuery } from '@tanstack/react-query'
import { previewOf } from '../api/queries'
import type { BodyOf } from '../api/request'
import type { Preview } from '../api/shapes'
import { usePause } from '../design/usePause'
import { targetKinds } from '../targets/kinds'
import { toRequestFields } from './profiles'

type PreviewRequest = BodyOf<'post', '/api/v1/executions/preview'>

const targetCodes = [...targetKinds.map((kind) => kind.invalidTargetCode), 'target_invalid']
const misplacedCodes = [...targetCodes, 'credential_scope', 'environment_not_allowed']

export const isMisplaced = (plan: Preview): boolean =>
  plan.problems.some(({ code }) => misplacedCodes.includes(code))

/** The only environment that has the runbook's targets, if there is one. */
export function useInferredEnvironment(runbook: string | undefined, inputs: object): { environment: string | undefined; isLoading: boolean } {
  const values = usePause(JSON.stringify(inputs))
  const { data, isLoading } = useQuery({
    queryKey: ['inferred-environment', runbook, values],
    queryFn: ({ signal }) =>
      previewOf({ runbook_id: runbook, inputs: JSON.parse(values) as Record<string, unknown>, infer_environment: true }, signal).then(
        (plan) => plan.environment,
        // The form's own preview reports the problem.
        () => null,
      ),
    placeholderData: (previous, query) => (query?.queryKey[1] === runbook ? previous : undefined),
    enabled: runbook !== undefined,
    gcTime: 0,
  })
  return { environment: data ?? undefined, isLoading }
}

/** Plans as the CLI does: in the preferred environment, and only if that is impossible, in the one that is left. */
export async function previewWherePossible(request: PreviewRequest, preferred: string, signal: AbortSignal): Promise<Preview> {
  const plan = await previewOf({ ...request, ...toRequestFields(preferred) }, signal)
  return isMisplaced(plan) ? previewOf({ ...request, infer_environment: true }, signal).catch(() => plan) : plan
}

/** The environment to preselect in a form that shows no plan of its own. */
export function useDefaultEnvironment(runbook: string | undefined, inputs: object, preferred: string): { environment: string; isLoading: boolean } {
  const typed = JSON.stringify(inputs)
  const values = usePause(typed)
  const { data, isFetching } = useQuery({
    queryKey: ['default-environment', runbook, values, preferred],
    queryFn: ({ signal }) => previewWherePossible({ runbook_id: runbook, inputs: JSON.parse(values) as Record<string, unknown> }, preferred, signal),
    placeholderData: (previous, query) => (query?.queryKey[1] === runbook ? previous : undefined),
    enabled: runbook !== undefined && typed === values,
    retry: false,
    staleTime: Infinity,
    gcTime: 0,
  })
  return { environment: data?.environment ?? preferred, isLoading: runbook !== undefined && (isFetching || typed !== values) }
}
