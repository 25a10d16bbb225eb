import { expect, it, vi } from 'vitest'
import { get } from '../api/request'
import type { Session } from '../api/shapes'
import { fetchRemainingHosts } from './remainingHosts'

vi.mock('../api/request', () => ({ get: vi.fn() }))

const createRun = (state: string) => ({ session_id: 7, steps: [], summary: { complete: false, step_states: [{ state, count: 1 }] } }) as unknown as Session
const createHost = (host: string, done: number) => ({ host, steps_done: done, step_count: 2 })

it('finds the unfinished hosts on every page of the host list', async () => {
  vi.mocked(get)
    .mockResolvedValueOnce({ items: [createHost('web-1', 2), createHost('web-2', 1)], next_cursor: '3' })
    .mockResolvedValueOnce({ items: [createHost('web-3', 0)], next_cursor: null })

  expect(await fetchRemainingHosts(createRun('failed'), [{ name: 'Update', hosts: '{{inputs.hosts}}' }])).toEqual(['web-2', 'web-3'])
  expect(get).toHaveBeenLastCalledWith('/api/v1/executions/{id}/hosts', { params: { path: { id: 7 }, query: { limit: 200, cursor: '3' } } })
})

it.each([
  ['skipped', []],
  ['failed', [{ name: 'Drain', hosts: 'lb-1' }]],
])('ignores a %s step by reading the full run', async (state, runbookSteps) => {
  const steps = [
    { name: 'Drain', state, hosts: [{ host: 'lb-1', state: 'pending' }] },
    { name: 'Update', state: 'failed', hosts: [{ host: 'web-1', state: 'failed' }] },
  ]
  vi.mocked(get).mockResolvedValueOnce({ steps })

  expect(await fetchRemainingHosts(createRun(state), runbookSteps)).toEqual(['web-1'])
})
