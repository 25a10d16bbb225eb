import { useQuery } from '@tanstack/react-query'
import { previewOf } from '../api/queries'
import type { Preview } from '../api/shapes'
import { usePause } from '../design/usePause'

export const lacksTargets = (plan: Preview): boolean =>
  plan.problems.some(({ code }) => ['hosts_invalid', 'kube_cluster_invalid', 'database_invalid'].includes(code))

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
