import { useQuery } from '@tanstack/react-query'
import { targetKinds } from './kinds'

/** The environment that the first page of every kind of target shares, for forms that name no target yet. */
export function useOnlyEnvironment(): { environment: string | undefined; isLoading: boolean } {
  const { data, isLoading } = useQuery({
    queryKey: ['target-environments'],
    queryFn: async () => {
      const pages = await Promise.all(targetKinds.map((kind) => kind.list(200)))
      return [...new Set(pages.flat().map((target) => target.environment))]
    },
    gcTime: 0,
  })
  return { environment: data?.length === 1 ? data[0] : undefined, isLoading }
}
