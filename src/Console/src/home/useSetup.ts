import { useQueries } from '@tanstack/react-query'
import { briefList } from '../api/brief'
import { get } from '../api/request'
import { useMe } from '../api/session'
import type { Target, TargetKind } from '../targets/kind'
import { targetKinds } from '../targets/kinds'

export type SetupTask = 'preset' | 'target' | 'channel' | 'command' | 'colleague'

type SetupCheck = [task: SetupTask, key: string, check: (subject: string) => Promise<boolean>]

const hasItems = async (page: Promise<{ items: unknown[] }>) => (await page).items.length > 0

const checkTargets = (kind: TargetKind<Target>): SetupCheck => ['target', kind.listKey, async () => (await kind.list(1)).length > 0]

async function hasOtherApprover(subject: string): Promise<boolean> {
  const { items } = await get('/api/v1/people', { params: { query: { text: 'approver', limit: 200 } } })
  return items.some(({ name, roles }) => name !== subject && roles.some(({ role }) => role === 'approver'))
}

/** Each check has the query key of the list that it reads, so that it is refreshed with that list. */
const checks: SetupCheck[] = [
  ['preset', 'policy', async () => (await get('/api/v1/policy')).kept !== 'shipped'],
  ...targetKinds.map(checkTargets),
  ['channel', 'notifications', () => hasItems(get('/api/v1/notification-channels'))],
  ['command', 'sessions', () => hasItems(get('/api/v1/executions', { params: { query: { limit: 1, ...briefList } } }))],
  ['colleague', 'people', hasOtherApprover],
]

/** Returns the tasks that are done, or undefined until all are known. A check that has passed is not repeated. */
export function useSetup(): Set<SetupTask> | undefined {
  const { subject } = useMe()
  const results = useQueries({
    queries: checks.map(([, key, check]) => ({
      queryKey: [key, { isSetupCheck: true }],
      queryFn: () => check(subject),
      enabled: (query: { state: { data: unknown } }) => query.state.data !== true,
    })),
  })
  if (results.some((result) => result.data === undefined)) return undefined
  return new Set(checks.filter((_, index) => results[index]!.data).map(([task]) => task))
}
