import type { UseQueryOptions } from '@tanstack/react-query'
import type { Target, TargetKind } from './kind'

/** The query for the targets of one kind that a picker offers. */
export const suggestionsQuery = (kind: TargetKind<Target>, enabled: boolean): UseQueryOptions<Target[]> => ({
  queryKey: [kind.listKey, 'suggested'],
  queryFn: ({ signal }) => kind.list(200, signal),
  enabled,
})
