import { expect, it } from 'vitest'
import { latestRetries, openRoutes, runResult, withoutRetry } from './routes'
import type { EvidenceRow } from './shapes'

const row = (created_at: string, fields: object): EvidenceRow => ({ session_id: 'x', created_at, metadata_kind: 'k', ...fields })

it('lists each notified route once, until it is answered after the notification', () => {
  const plans = [row('2026-01-02', { schedule_id: 'weekly', selected_providers: ['slack', 'jira'] }), row('2026-01-01', { schedule_id: 'weekly', selected_providers: ['slack'] })]
  expect(openRoutes(plans, []).map((r) => r.provider)).toEqual(['slack', 'jira'])
  expect(openRoutes(plans, [row('2026-01-03', { schedule_id: 'weekly', provider: 'slack' })]).map((r) => r.provider)).toEqual(['jira'])
  expect(openRoutes(plans, [row('2025-12-31', { schedule_id: 'weekly', provider: 'slack' })])).toHaveLength(2)
})

it('takes the retries of the newest plan only', () => {
  const plans = [row('2026-01-02', { retry_plan_id: 'p2', acknowledgement_audit_delivery_retry_plan: { retry_decisions: [{ action: 'retry' }, { action: 'wait' }] } }), row('2026-01-01', { retry_plan_id: 'p1' })]
  expect(latestRetries(plans)).toEqual(['p2', [{ action: 'retry' }]])
  expect(latestRetries([])).toEqual(['', []])
})

it('says why there is no retry to decide about, and advises a plan only when one helps', () => {
  const now = Date.parse('2026-01-02T10:00:00Z')
  const plan = (...retry_decisions: object[]) => [row('2026-01-02', { acknowledgement_audit_delivery_retry_plan: { retry_decisions } })]
  const waiting = plan({ action: 'wait', next_retry_at: '2026-01-02T10:15:00Z' }, { action: 'wait', next_retry_at: '2026-01-02T11:00:00Z' })
  expect(withoutRetry(waiting, 1, now)).toMatchObject({ reason: expect.stringMatching(/due at \d\d:15/), plan: false })
  expect(withoutRetry(waiting, 1, now + 16 * 60_000).plan).toBe(true)
  expect(withoutRetry([], 1, now).plan).toBe(true)
  expect(withoutRetry(waiting, 0, now)).toEqual({ reason: 'No deliveries need a retry', plan: false })
  expect(withoutRetry(plan({ action: 'suppress' }), 1, now).plan).toBe(false)
})

it('claims a run only when one was recorded', () => {
  const schedule = { window_end: '2026-01-02T11:00:00Z' }
  const run = { generated_at: '2026-01-02T10:05:00Z', status: 'completed', dry_run: true, schedule, summary: { selected_retry_count: 1 } }
  expect(runResult({ run }, false)).toEqual({ tone: 'ok', text: 'Dry run recorded: 1 retry would be sent.' })
  expect(runResult({ run }, true).text).toMatch(/^The retry worker was not started, .* \d\d:05\. The result of that run is valid until \d\d:00/)
  expect(runResult({ run: { ...run, status: 'failed' } }, false).tone).toBe('bad')
  const live = (success: boolean) => runResult({ run: { ...run, dry_run: false }, retry_results: [{ delivery: { success }, skipped: null }] }, false)
  expect([live(true).tone, live(false).tone]).toEqual(['ok', 'bad'])
})
