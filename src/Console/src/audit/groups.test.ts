import { expect, it } from 'vitest'
import { groupActions } from './groups'

const summarize = (...oldestFirst: string[]) => {
  const entries = oldestFirst.map((line) => line.split(' ')).map(([action = '', object = '', outcome = 'ok']) => ({ action, object, outcome }))
  return groupActions(entries.reverse()).map(({ entry, rows }) => `${entry.action} ${entry.object} +${rows.length}`)
}

it('shows a read as one line, although two runs interleave', () => {
  const lines = summarize(
    'session.create session:1',
    'session.create session:2',
    'session.assigned session:1',
    'session.assigned session:2',
    'execution.completed 1/1',
  )
  expect(lines).toEqual(['session.create session:2 +1', 'session.create session:1 +2'])
})

it('keeps votes, denials and exports as lines of their own', () => {
  const lines = summarize(
    'session.create session:1',
    'session.approve session:1 self_approval',
    'session.approve session:1',
    'session.completed session:1',
    'evidence.read session:1',
  )
  expect(lines).toEqual(['evidence.read session:1 +0', 'session.approve session:1 +1', 'session.approve session:1 +0', 'session.create session:1 +0'])
})

it('shows rows whose request is on an older page', () => {
  expect(summarize('session.assigned session:1', 'session.completed session:1')).toEqual(['session.assigned session:1 +1'])
})

it('folds an assignment that is listed before the creation of its run', () => {
  expect(summarize('session.assigned session:1', 'session.create session:1')).toEqual(['session.create session:1 +1'])
})
