import { expect, it } from 'vitest'
import type { Session } from '../api/shapes'
import { newsOf } from './news'

const run = (state: Session['state']) => ({ session_id: 7, ticket_id: 'INC-1', title: 'Clean up', runbook_id: 'rb', state })

it('tells when a run waits for people, fails or ends, once', () => {
  expect(newsOf(run('paused'), 'executing')?.title).toBe('INC-1 is paused and needs attention')
  expect(newsOf(run('failed'), 'paused')?.title).toBe('INC-1 failed')
  expect(newsOf(run('failed'), 'failed')).toBeUndefined()
  expect(newsOf(run('executing'), 'queued')).toBeUndefined()
})

it('does not tell what was so when somebody began to follow', () => {
  expect(newsOf(run('failed'), undefined)).toBeUndefined()
})
