import { expect, it } from 'vitest'
import type { StepHost } from '../api/shapes'
import { hostsByState } from './ReportRun'

const host = (name: string, state: StepHost['state']) => ({ host: name, state }) as StepHost

it('names the hosts of a step by what became of it there', () => {
  expect(hostsByState({})).toEqual([])
  expect(hostsByState({ hosts: [host('web-1', 'succeeded'), host('web-2', 'failed'), host('web-3', 'succeeded'), host('web-4', 'pending')] })).toEqual([
    ['Succeeded', ['web-1', 'web-3']],
    ['Failed', ['web-2']],
    ['Not run', ['web-4']],
  ])
})

it('shows on which host a step failed after it was rolled back', () => {
  const hosts = [host('web-1', 'rolled_back'), { ...host('web-2', 'rolled_back'), outcome: 'failed' as const }]
  expect(hostsByState({ hosts })).toEqual([
    ['Rolled back', ['web-1']],
    ['Failed, rolled back', ['web-2']],
  ])
})
