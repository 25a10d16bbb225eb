import { useQuery } from '@tanstack/react-query'
import { get } from '../api/request'
import { useMe } from '../api/session'
import type { Credential } from '../api/wire'
import { groupById } from './credentials'

const maxPages = 25

export const useCanListCredentials = (): boolean => ['operator', 'admin', 'auditor'].some(useMe().can)

async function fetchCredentials(signal: AbortSignal) {
  const rows: Credential[] = []
  let cursor: string | undefined
  for (let pages = 0; pages < maxPages; pages++) {
    const page = await get('/api/v1/credentials', { params: { query: { limit: 200, cursor } }, signal })
    rows.push(...page.items)
    cursor = page.next_cursor ?? undefined
    if (!cursor) break
  }
  return groupById(rows)
}

/** All credentials of the tenant, without their values. */
export const useCredentials = () => useQuery({ queryKey: ['credentials'], queryFn: ({ signal }) => fetchCredentials(signal), enabled: useCanListCredentials() })
