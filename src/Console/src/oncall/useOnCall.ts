import { useQuery } from '@tanstack/react-query'
import { get } from '../api/request'

/** The on-call schedules. A handover produces no change notification, so they are reloaded every minute. */
export const useOnCall = () => useQuery({ queryKey: ['on-call'], queryFn: async ({ signal }) => (await get('/api/v1/on-call', { signal })).items, refetchInterval: 60_000 })
