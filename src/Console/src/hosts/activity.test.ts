import { expect, test } from 'vitest'
import type { HostStep } from '../api/wire'
import { foldPreviews } from './activity'

const step = { session_id: 1, step_number: 2, step_name: 'Edit (web-1)', state: 'succeeded' } as HostStep
const preview = { ...step, step_number: 1, is_generated: true }

test('keeps a preview only if it failed or its step has not run', () => {
  const kept: HostStep[] = [step, { ...preview, state: 'failed' }, { ...preview, session_id: 2 }, { ...preview, step_number: 3 }]
  expect(foldPreviews([...kept, preview])).toEqual(kept)
})
