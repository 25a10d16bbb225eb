import { expect, it } from 'vitest'
import { queryOf, type RunFilters, withFilters } from './filters'

const now = new Date(2026, 2, 1, 15, 30)
const midnight = (month: number, day: number) => new Date(2026, month - 1, day).toISOString()

it('asks for the days of the viewer, from midnight to midnight', () => {
  expect(queryOf({ when: 'today' }, 'olga', now)).toMatchObject({ since: midnight(3, 1) })
  expect(queryOf({ when: 'yesterday' }, 'olga', now)).toMatchObject({ since: midnight(2, 28), until: midnight(3, 1) })
  expect(queryOf({ when: '7d' }, 'olga', now)).toMatchObject({ since: midnight(2, 23) })
  const range = queryOf({ when: 'range', from: '2026-02-03', to: '2026-02-04' }, 'olga', now)
  expect(range).toMatchObject({ since: midnight(2, 3), until: midnight(2, 5) })
  const minutes = queryOf({ when: 'range', from: '2026-02-03T14:30', to: '2026-02-04T00:00' }, 'olga', now)
  expect(minutes).toMatchObject({ since: new Date(2026, 1, 3, 14, 30).toISOString(), until: midnight(2, 4) })
})

it('leaves out what is no date, and knows who "me" is', () => {
  const query = queryOf({ when: 'range', from: 'yesterday', by: 'me', runbook: 'rb-disk', text: 'disk' }, 'olga', now)
  expect(query).toMatchObject({ requested_by: 'olga', runbook_id: 'rb-disk', text: 'disk' })
  expect([query.since, query.until]).toEqual([undefined, undefined])
})

it('lists only changes by default, until the person searches or follows a link to particular runs', () => {
  expect(queryOf({}, 'ada').changes).toBe(true)
  expect(queryOf({ ticket: 'INC-1' }, 'ada').changes).toBeUndefined()
  expect(queryOf({ show: 'all' }, 'ada').changes).toBeUndefined()
  expect(queryOf(withFilters<RunFilters>({}, { environment: 'prod' }), 'ada').changes).toBe(true)
  expect(queryOf(withFilters<RunFilters>({}, { text: 'uptime' }), 'ada').changes).toBeUndefined()
})
