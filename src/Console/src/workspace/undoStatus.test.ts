import { expect, test } from 'vitest'
import type { Session } from '../api/shapes'
import { undoLook } from './undoStatus'

const run = (undo: object) => ({ recap: { undo }, undoable_until: '2026-03-11T12:00:00Z' }) as Session

test('shows the server’s words, also for a status that it does not know', () => {
  expect(undoLook(run({ status: 'frozen', label: 'Frozen', detail: 'by policy' }))).toMatchObject({ word: 'Frozen', detail: 'by policy' })
})

test('adds the deadline of a possible undo', () => {
  expect(undoLook(run({ status: 'possible', label: 'Can be undone' }))?.detail).toMatch(/^until .*2026/)
})
