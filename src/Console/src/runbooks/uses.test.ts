import { expect, it } from 'vitest'
import type { RunbookUse } from '../api/shapes'
import { newerOf, withArguments } from './uses'

const use = (change: Partial<RunbookUse>): RunbookUse => ({ runbook_id: 'rb-a', version: 2, newest_version: 2, through: [], ...change })

it('finds newer versions, and those that another runbook has to take first', () => {
  const [newer, between] = [use({ newest_version: 3 }), use({ newest_version: 3, through: ['rb-b'] })]
  expect(newerOf([use({}), newer, use({ newest_version: null }), between])).toEqual({ direct: [newer], indirect: [between] })
  expect(newerOf(undefined)).toEqual({ direct: [], indirect: [] })
})

it('shows what a used runbook is given in place of its inputs', () => {
  const runbook = {
    arguments: [
      { name: 'use1_server', value: 'web-1' },
      { name: 'use1_mode', value: '{{inputs.how}}' },
      { name: 'use1_use1_host', value: '{{inputs.use1_server}}' },
      { name: 'use1_files', default: ['a', 'b'] },
    ],
    steps: [{ command: ['ping', '{{inputs.use1_use1_host}}', '{{inputs.use1_files}}', '{{inputs.own}}'], when: "inputs.use1_mode == 'hard' && inputs.use1_server != 'a'" }],
  }
  expect(withArguments(runbook).steps).toEqual([{ command: ['ping', 'web-1', 'a b', '{{inputs.own}}'], when: "inputs.how == 'hard' && 'web-1' != 'a'" }])
  const found = { arguments: [{ name: 'use1_pid', value: '{{steps.find.pid}}' }], steps: [{ command: ['kill', '{{inputs.use1_pid}}'], when: "inputs.use1_pid != ''" }] }
  expect(withArguments(found).steps).toEqual([{ command: ['kill', '{{steps.find.pid}}'], when: "steps.find.pid != ''" }])
  expect(withArguments({ arguments: [], title: '{{inputs.a}}' }).title).toBe('{{inputs.a}}')
})
