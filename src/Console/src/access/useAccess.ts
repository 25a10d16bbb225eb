import { useQuery } from '@tanstack/react-query'
import { get } from '../api/request'
import { useMe } from '../api/session'
import type { AccessEntry } from '../api/wire'

export type Permission = AccessEntry['can'][number]

export const permissionNames: Record<Permission, string> = {
  view: 'View',
  run_runbooks: 'Run runbooks',
  run_commands: 'Run commands',
  approve: 'Approve',
  edit_runbooks: 'Edit runbooks',
}

export const useAccessList = (enabled = true) => useQuery({ enabled, queryKey: ['policy', 'access'], queryFn: ({ signal }) => get('/api/v1/access', { signal }) })

const matchesPattern = (pattern: string, id: string): boolean => (pattern.endsWith('*') ? id.startsWith(pattern.slice(0, -1)) : id === pattern)

/** Whether the user may edit the runbook. Without an ID, whether they may edit any runbook. */
export function useCanEditRunbook(id?: string): boolean {
  const isAdmin = useMe().can('admin')
  const items = useAccessList(!isAdmin).data?.items ?? []
  const patterns = items.filter((item) => item.is_member && item.entry.can.includes('edit_runbooks')).flatMap((item) => item.entry.runbooks)
  return isAdmin || patterns.some((pattern) => id === undefined || matchesPattern(pattern, id))
}
