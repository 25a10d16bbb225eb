import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { describe, expect, it } from 'vitest'
import type { Session } from '../api/shapes'
import type { ApprovalStep } from '../api/wire'
import { describePlace, describePlaces } from '../approvals/places'
import { toRequest } from '../commands/stored'
import { Where } from '../design/Where'
import { findEditableRequest } from '../workspace/editableCommand'
import type { TargetedStep } from './kind'
import { findTarget, formatTarget, parseTarget, toCommandFields } from './reference'
import { RunTargets } from './RunTargets'

const queue = { kind: 'queue', name: 'orders' }
const toApprovalStep = (step: TargetedStep) => ({ connector: 'command', ...step }) as ApprovalStep

describe('a target', () => {
  it.each([
    [{ hosts: ['web-1', 'web-2'] }, { hosts: ['web-1', 'web-2'] }],
    [{ hosts: [{ host: 'web-1' }] }, { hosts: ['web-1'] }],
    [{ hosts: [], fields: [{ name: 'cluster', value: 'prod-eu' }] }, { cluster: 'prod-eu' }],
    [{ fields: [{ name: 'database', value: 'shop' }] }, { database: 'shop' }],
    [{ hosts: [], target: queue }, { target: 'queue/orders' }],
  ])('goes from the step %j through the command box to the request %j', (step, fields) => {
    const text = formatTarget(findTarget(step)!)
    expect(toCommandFields(parseTarget(text))).toEqual(fields)
  })

  it('is absent from a step on the worker', () => {
    expect(findTarget({ hosts: [], target: null, fields: [{ name: 'become', value: 'root' }] })).toBeUndefined()
    expect(toCommandFields(parseTarget(' '))).toEqual({ hosts: [] })
  })

  it('is a list of hosts if a selector contains a colon', () => {
    expect(toCommandFields(parseTarget('zone=eu:1, web-1'))).toEqual({ hosts: ['zone=eu:1', 'web-1'] })
  })

  it('is named with the other targets of an approval', () => {
    const steps = [{ hosts: ['web-1', 'web-2'] }, { fields: [{ name: 'database', value: 'shop' }] }, { target: queue }, {}]
    expect(describePlaces(steps.map(toApprovalStep))).toBe('2 hosts, database shop, queue orders and a worker’s sandbox')
  })
})

describe('a target of an unknown kind', () => {
  const step = toApprovalStep({ target: queue })

  it('is shown by kind and name, and not as the worker', () => {
    expect(describePlace(step)).toBe('queue orders')
    expect(renderToStaticMarkup(createElement(Where, { place: step }))).toBe('queue orders')
  })

  it('has no link', () => {
    const run = { targets: [{ kind: 'queue', names: ['orders'], count: 1 }] }
    expect(renderToStaticMarkup(createElement(RunTargets, { run, isLinked: true }))).toBe('queue orders')
  })

  it('stays the target when a rejected command is edited', () => {
    const steps = [{ step_number: 1, command: 'purge', target: queue }]
    const run = { runbook_id: 'command', recap: { outcome: 'rejected' }, ticket_id: 'OPS-1', steps } as unknown as Session
    const { target = '', command = '' } = findEditableRequest(run)?.form ?? {}
    expect(toRequest([{ target, command, rollback: '', no_rollback: '' }], {})).toEqual({ target: 'queue/orders', command: 'purge' })
  })
})
