import { useQuery } from '@tanstack/react-query'
import { get } from '../api/request'
import type { InventoryDatabase } from '../api/wire'

/** The databases to offer in a picker. */
export const useDatabases = (enabled: boolean): InventoryDatabase[] =>
  useQuery({
    queryKey: ['databases', 'suggested'],
    queryFn: ({ signal }) => get('/api/v1/databases', { params: { query: { limit: 200 } }, signal }),
    enabled,
  }).data?.items ?? []
