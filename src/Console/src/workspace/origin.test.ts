import { expect, it } from 'vitest'
import { askerOf } from './origin'

it('tells people from what asks in their place', () => {
  expect(askerOf({ origin: null, requested_by: 'olga' })).toEqual({ source: 'person', name: 'olga' })
  expect(askerOf({ origin: null, requested_by: 'schedule:nightly' })).toEqual({ source: 'schedule', name: 'nightly' })
  const origin = { source: 'agent', name: 'account:ops', reason: null, alert: null } as const
  expect(askerOf({ origin, requested_by: 'account:ops' })).toEqual({ source: 'agent', name: 'ops' })
  expect(askerOf({ origin: { ...origin, source: 'hook', name: 'alerts' }, requested_by: 'greta' })).toEqual({ source: 'hook', name: 'alerts' })
})
